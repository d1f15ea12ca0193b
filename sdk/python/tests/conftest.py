"""Runs each test with Bank and with AsyncBank, against a script of responses or a real server."""

import asyncio
import inspect
from contextlib import ExitStack

import httpx
import pytest

import raftbank


class Blocking:
    """Gives an AsyncBank and its iterators the interface of a Bank."""

    def __init__(self, target, loop):
        self._target = target
        self._loop = loop

    def __getattr__(self, name):
        value = getattr(self._target, name)
        if not callable(value):
            return value
        return lambda *args, **fields: self._resolve(value(*args, **fields))

    def __iter__(self):
        return self

    def __next__(self):
        try:
            return self._resolve(anext(aiter(self._target)))
        except StopAsyncIteration:
            raise StopIteration from None

    def _resolve(self, value):
        if inspect.isawaitable(value):
            return self._loop.run_until_complete(value)
        return Blocking(value, self._loop)


@pytest.fixture(params=["sync", "async"])
def connect(request):
    def open_client(*args, **options):
        if request.param == "sync":
            return stack.enter_context(raftbank.Bank(*args, **options))
        bank = Blocking(raftbank.AsyncBank(*args, **options), runner.get_loop())
        stack.callback(bank.aclose)
        return bank

    with asyncio.Runner() as runner, ExitStack() as stack:
        yield open_client


class Script:
    """Replaces the network and the clock. The last reply repeats, and a dict is a JSON body."""

    def __init__(self):
        self.replies = []
        self.requests = []
        self.pauses = []

    def handle(self, request):
        self.requests.append(request)
        reply = self.replies.pop(0) if len(self.replies) > 1 else self.replies[0]
        if isinstance(reply, BaseException):
            raise reply
        if isinstance(reply, dict):
            return httpx.Response(reply["status"] if "applied" in reply else 200, json=reply)
        return reply

    def now(self):
        return sum(self.pauses)

    async def pause(self, seconds):
        self.pauses.append(seconds)


@pytest.fixture
def script(monkeypatch):
    script = Script()
    for client, sleep in (raftbank.Bank, script.pauses.append), (raftbank.AsyncBank, script.pause):
        monkeypatch.setattr(client, "_new_transport", lambda _, verify: httpx.MockTransport(script.handle))
        monkeypatch.setattr(client, "_clock", script.now)
        monkeypatch.setattr(client, "_sleep", sleep)
    return script


@pytest.fixture
def bank(script, connect):
    return connect("http://localhost/prefix/")
