"""Combining, with a network on which the test answers each request by hand."""

import asyncio
import json
from types import SimpleNamespace

import pytest

from raftbank import AsyncBank, InvalidArgumentError, RefusedError, UnavailableError, UnknownOutcomeError, _combiner
from raftbank._dialer import Dialer
from raftbank._messages import Response

PARTS = [{"from": "a", "to": "b", "amount": 1}]
INVALID = {"status": 400, "title": "", "code": "invalid_request", "applied": "no", "retry": "no"}
NO_FUNDS = {"status": 422, "title": "", "code": "insufficient_funds", "applied": "no", "retry": "new_id"}
UNDECIDED = {"status": 504, "title": "", "code": "outcome_unknown", "applied": "unknown", "retry": "same_id"}
BUSY = {"status": 429, "title": "", "code": "too_many_requests", "applied": "unknown", "retry": "same_id"}


def paid(id):
    return {"id": id, "key": "K", "status": "committed"}


class Network:
    def __init__(self):
        self.bank = AsyncBank("http://localhost", combine_transfers=True)
        self.requests = asyncio.Queue()
        self.now = 0  # of the event loop

    async def advance(self, seconds):
        """Moves the loop's clock, after the calls have done all that they can."""
        for _ in range(20):
            await asyncio.sleep(0)
        self.now += seconds

    async def connect(self, _deadline):
        return SimpleNamespace(address=None, exchange=self._exchange, reset=lambda: False, close=lambda: None)

    async def _exchange(self, _server, request, _deadline):
        body = asyncio.get_running_loop().create_future()
        self.requests.put_nowait((request, body))
        if isinstance(await body, Response):
            return body.result()
        return Response(body.result()["status"] if "code" in body.result() else 200, {}, json.dumps(body.result()))

    def pay(self, ids, **options):
        return [asyncio.create_task(self.bank.with_options(**options).transfer(id, parts=PARTS)) for id in ids]

    async def expect(self, ids):
        """Takes one id for a single request or a list for a batch, and returns the function that answers."""
        request, body = await self.requests.get()
        assert (request.id or request.ids) == ids
        if request.ids:
            transfers = [{"id": id, "parts": [PARTS[0] | {"amount": "1"}]} for id in ids]
            assert json.loads(request.body) == {"transfers": transfers}
        return body.set_result


def on_network(test):
    def run(monkeypatch):
        network = Network()
        monkeypatch.setattr(Dialer, "connect", network.connect)
        monkeypatch.setattr(_combiner, "SLOW_SECONDS", 600)
        asyncio.run(asyncio.wait_for(test(network), 120))
        assert network.requests.empty()

    return run


@on_network
async def test_each_call_gets_its_own_result(network):
    a, b, c = network.pay("abc")
    answer = await network.expect(["a", "b", "c"])
    answer({"results": [paid("a"), paid("b") | {"problem": NO_FUNDS}, paid("c") | {"problem": UNDECIDED}]})
    (await network.expect("c"))(INVALID)
    assert await a == paid("a")
    with pytest.raises(RefusedError, match="transfer b was refused"):
        await b
    with pytest.raises(UnknownOutcomeError):
        await c


@on_network
async def test_rejected_batch_is_no_answer_and_no_copy(network):
    a, b = network.pay("ab")
    (await network.expect(["a", "b"]))(INVALID)
    (await network.expect("a"))(paid("a"))
    (await network.expect("b"))(INVALID)
    assert await a == paid("a")
    with pytest.raises(RefusedError):
        await b


@on_network
async def test_cancellation_leaves_the_others_alone(network):
    a, b = network.pay("ab")
    answer = await network.expect(["a", "b"])
    a.cancel()
    with pytest.raises(asyncio.CancelledError, match="the outcome is unknown"):
        await a
    answer({"results": [paid("a"), paid("b")]})
    assert await b == paid("b")


@on_network
async def test_impatient_call_leaves_its_batch(network):
    a, b = network.pay("a", timeout=0.001) + network.pay("b")
    answer = await network.expect(["a", "b"])
    (await network.expect("a"))(paid("a"))
    assert await a == paid("a")
    answer({"results": [paid("a"), paid("b")]})
    assert await b == paid("b")


@on_network
async def test_calls_pause_after_an_overload_and_are_combined_again(network):
    asyncio.get_running_loop().time = lambda: network.now
    for reply, pause in [
        (Response(429, {"retry-after": "3"}, b"<html>"), 3),
        (Response(503, {}, b"<html>"), 0.1),
        (BUSY, 0.1),
        ({"results": [paid(id) | {"problem": BUSY} for id in "ab"]}, 0.1),
    ]:
        calls = network.pay("ab")
        (await network.expect(["a", "b"]))(reply)
        await network.advance(pause * 0.49)
        await network.advance(0)
        assert network.requests.empty()
        await network.advance(pause * 0.52)
        (await network.expect(["a", "b"]))({"results": [paid("a"), paid("b")]})
        assert await asyncio.gather(*calls) == [paid("a"), paid("b")]


@on_network
async def test_pause_ends_the_calls_that_cannot_wait_and_counts_as_a_copy(network):
    asyncio.get_running_loop().time = lambda: network.now
    a, b, c, d = network.pay("a", deadline=39) + network.pay("bcd")
    (await network.expect(["a", "b", "c", "d"]))(Response(429, {"retry-after": "40"}, b""))
    await network.advance(0)
    assert network.requests.empty()
    with pytest.raises(UnknownOutcomeError, match="429"):
        await a
    b.cancel()
    await network.advance(40)  # more than half of the deadline
    (await network.expect(["c", "d"]))(INVALID)
    (await network.expect("c"))(paid("c"))
    (await network.expect("d"))(INVALID)
    assert await c == paid("c")
    with pytest.raises(UnknownOutcomeError):
        await d


@on_network
async def test_calls_continue_singly_after_the_banks_503(network):
    network.pay("ab")
    (await network.expect(["a", "b"]))(BUSY | {"status": 503, "code": "unavailable"})
    await network.expect("a")
    await network.expect("b")


@on_network
async def test_calls_wait_behind_four_batches(network):
    ids = [str(n) for n in range(803)]
    calls = network.pay(ids)
    answers = [await network.expect(ids[start : start + 200]) for start in range(0, 800, 200)]
    calls[-1].cancel()
    with pytest.raises(asyncio.CancelledError, match="sent nothing"):
        await calls[-1]
    answers[0]({"results": [paid(id) for id in ids[:200]]})
    await network.expect(["800", "801"])


def test_batch_that_was_not_sent_is_no_copy_in_any_loop(script):
    script.replies = [ConnectionRefusedError()]
    bank = AsyncBank("http://localhost", combine_transfers=True)

    async def pay():
        return await asyncio.gather(*(bank.transfer(id, parts=PARTS) for id in "ab"), return_exceptions=True)

    for _ in range(2):
        assert [type(error) for error in asyncio.run(pay())] == [UnavailableError] * 2


def test_option_must_be_a_bool():
    with pytest.raises(InvalidArgumentError, match="combine_transfers"):
        AsyncBank("http://localhost", combine_transfers="no")


@on_network
async def test_single_calls_combine_again_after_an_overload(network):
    asyncio.get_running_loop().time = lambda: network.now
    dated = {"date": "Sun, 06 Nov 1994 08:49:37 GMT", "retry-after": "Sun, 06 Nov 1994 08:49:40 GMT"}
    calls = network.pay("ab")
    (await network.expect(["a", "b"]))(Response(502, {}, b""))
    for id in "ab":
        await network.advance(0.05)
        (await network.expect(id))(Response(429, dated, b""))
    for seconds in (2.9, 0.1, 0):
        await network.advance(seconds)
    assert network.requests.empty()
    await network.advance(0.2)
    (await network.expect(["a", "b"]))({"results": [paid("a"), paid("b")]})
    assert await asyncio.gather(*calls) == [paid("a"), paid("b")]
