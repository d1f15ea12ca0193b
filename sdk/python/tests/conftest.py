"""Runs each test with Bank and with AsyncBank, against a script of responses or a real server."""

import asyncio
import inspect
import json
from contextlib import ExitStack
from types import SimpleNamespace

import pytest

import raftbank
from raftbank._dialer import Dialer, VerificationError
from raftbank._messages import Response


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
    """Replaces the network and the clock. The last reply repeats. A dict is JSON, and an int a status."""

    def __init__(self):
        self.replies = []
        self.requests = []
        self.pauses = []

    async def connect(self, deadline):
        self.requests.append(SimpleNamespace(timeout=deadline.next_wait()))
        self._reply = self.replies.pop(0) if len(self.replies) > 1 else self.replies[0]
        if isinstance(self._reply, ConnectionRefusedError | VerificationError):
            raise self._reply
        return SimpleNamespace(address=None, exchange=self._exchange, reset=lambda: False, close=lambda: None)

    async def _exchange(self, server, request, _deadline):
        self.requests[-1].target = server.prefix + request.target
        self.requests[-1].body = request.body
        reply = self._reply
        if isinstance(reply, BaseException):
            raise reply
        if isinstance(reply, dict):
            return Response(reply["status"] if "applied" in reply else 200, {}, json.dumps(reply).encode())
        return Response(reply, {}, b"") if isinstance(reply, int) else reply

    def now(self):
        return sum(self.pauses)

    async def pause(self, seconds):
        self.pauses.append(seconds)


@pytest.fixture
def script(monkeypatch):
    script = Script()
    monkeypatch.setattr(Dialer, "connect", script.connect)
    for client in raftbank.Bank, raftbank.AsyncBank:
        monkeypatch.setattr(client, "_clock", script.now)
        monkeypatch.setattr(type(client._runtime), "sleep", script.pause)
    return script


@pytest.fixture
def bank(script, connect):
    return connect("http://localhost/prefix/")
