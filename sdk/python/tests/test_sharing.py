"""Shares one client among processes, threads, event loops and cancelled tasks."""

import asyncio
import cProfile
import gc
import json
import multiprocessing
import pstats
import socket
import threading
from concurrent.futures import ThreadPoolExecutor
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

import pytest

from raftbank import AsyncBank, Bank, UnavailableError
from raftbank._pool import Slots
from raftbank._runtime import Blocking

PARTS = [{"from": "@world", "to": "shop:eur", "amount": 1}]
BOUND = 120


class Handler(BaseHTTPRequestHandler):
    """Commits every transfer. The ids "slow" and "mixed" choose a fault."""

    protocol_version = "HTTP/1.1"

    def do_PUT(self):
        self.rfile.read(int(self.headers["Content-Length"]))
        id = self.path.rpartition("/")[2]
        self.server.requests.append((id, self.connection))
        if id == "slow":
            self.server.stalled.release()
            self.server.resume.wait()
        if id == "mixed" and len(self.server.requests) == 1:
            id = "other"
        body = json.dumps({"id": id, "key": "K", "status": "committed"}).encode()
        self.wfile.write(b"HTTP/1.1 200 OK\r\nContent-Length: %d\r\n\r\n%s" % (len(body), body))


class Server(ThreadingHTTPServer):
    request_queue_size = 1024

    def __init__(self):
        super().__init__(("127.0.0.1", 0), Handler)
        self.url = f"http://127.0.0.1:{self.server_port}"
        self.requests = []
        self.stalled = threading.Semaphore(0)
        self.resume = threading.Event()

    def handle_error(self, *_):
        """Cancelled calls close their connections."""

    def await_stall(self):
        assert self.stalled.acquire(timeout=BOUND)

    def ids(self):
        return [id for id, _ in self.requests]

    def connections(self, *ids):
        return {connection for id, connection in self.requests if id in ids or not ids}


@pytest.fixture
def server(monkeypatch):
    monkeypatch.setattr("raftbank._pool.IDLE_SECONDS", BOUND)
    with Server() as server:
        threading.Thread(target=server.serve_forever, args=[0.01]).start()
        yield server
        server.resume.set()
        server.shutdown()


def pay(bank, id):
    return bank.transfer(id, parts=PARTS)


def in_child(function):
    child = multiprocessing.get_context("fork").Process(target=function, daemon=True)
    child.start()
    child.join(BOUND)
    assert child.exitcode == 0


async def turns(count):
    for _ in range(count):
        await asyncio.sleep(0)


@pytest.mark.parametrize("kind", [Bank, AsyncBank])
def test_child_neither_uses_nor_closes_its_parents_connection(server, kind):
    bank = kind(server.url)
    run = asyncio.run if kind is AsyncBank else lambda result: result
    close = bank.aclose if kind is AsyncBank else bank.close

    def child():
        run(pay(bank.with_options(timeout=BOUND), "child"))
        run(close())

    run(pay(bank, "parent"))
    in_child(child)
    in_child(lambda: run(close()))
    run(pay(bank, "parent"))
    run(close())
    assert server.ids() == ["parent", "child", "parent"]
    assert len(server.connections("parent")) == 1
    assert len(server.connections()) == 2


def test_call_that_waits_for_a_connection_is_not_sent_and_a_child_does_not_wait(server):
    with Bank(server.url, max_connections=1) as bank, ThreadPoolExecutor() as threads:
        slow = threads.submit(pay, bank, "slow")
        server.await_stall()
        with pytest.raises(UnavailableError, match="was not sent"):
            pay(bank.with_options(deadline=0.05), "late")
        in_child(lambda: pay(bank, "child"))
        server.resume.set()
        slow.result()
    assert server.ids() == ["slow", "child"]


def test_threads_stay_within_the_limit(server):
    ids = [str(n) for n in range(300)]
    with Bank(server.url, max_connections=3) as bank, ThreadPoolExecutor(30) as threads:
        assert list(threads.map(lambda id: pay(bank, id)["id"], ids)) == ids
    assert len(server.requests) == len(ids)
    assert len(server.connections()) <= 3


def test_tasks_wait_in_order_and_only_until_their_deadline(server):
    async def main():
        async with AsyncBank(server.url, max_connections=1) as bank:
            calls = asyncio.gather(*(pay(bank, id) for id in ("slow", "a", "b", "c")))
            await asyncio.to_thread(server.await_stall)
            with pytest.raises(UnavailableError, match="was not sent"):
                await pay(bank.with_options(deadline=0.05), "late")
            server.resume.set()
            await calls

    asyncio.run(main())
    assert server.ids() == ["slow", "a", "b", "c"]


def test_loops_share_a_client_in_turn_and_at_once(server):
    bank = AsyncBank(server.url, max_connections=2)

    async def job(number):
        await asyncio.gather(*(pay(bank, f"{number}-{n}") for n in range(5)))

    with ThreadPoolExecutor(4) as threads:
        list(threads.map(lambda number: asyncio.run(job(number)), range(40)))
    asyncio.run(bank.aclose())
    assert len(server.requests) == 200
    assert len(server.connections()) <= 4 * 2


def test_stopped_loop_does_not_block_another(server):
    bank = AsyncBank(server.url, max_connections=1)
    with asyncio.Runner() as stopped:
        abandoned = stopped.get_loop().create_task(pay(bank, "slow"))
        stopped.run(asyncio.to_thread(server.await_stall))
        assert asyncio.run(pay(bank, "x"))["id"] == "x"
        assert not abandoned.done()
    asyncio.run(bank.aclose())


@pytest.mark.filterwarnings("error")  # for a socket that is left to the garbage collector
def test_cancellation_at_any_point_leaks_nothing_and_tells_what_was_sent(server):
    notes = {}

    async def noted(bank, id):
        try:
            await pay(bank, id)
        except asyncio.CancelledError as error:
            [notes[id]] = error.__notes__

    async def main():
        async with AsyncBank(server.url, max_connections=2) as bank:
            for round in range(200):
                tasks = [asyncio.create_task(noted(bank, f"{round}-{n}")) for n in range(4)]
                await turns(1 + round % 20)
                for task in tasks:
                    task.cancel()
                    await turns(round % 3)
                await asyncio.gather(*tasks)
            both = asyncio.gather(pay(bank, "slow"), pay(bank, "slow"))
            for _ in range(2):
                await asyncio.to_thread(server.await_stall)
            server.resume.set()
            await both

    asyncio.run(main())
    gc.collect()
    unsent = {id for id, note in notes.items() if "sent nothing" in note}
    sent = [id for id in server.ids() if id != "slow"]
    assert 0 < len(unsent) < len(notes)
    assert unsent.isdisjoint(sent)
    assert len(sent) == len(set(sent))


def test_expired_timeout_sends_nothing_on_an_idle_connection(server):
    async def main():
        async with AsyncBank(server.url) as bank:
            await pay(bank, "a")
            with pytest.raises(TimeoutError):
                async with asyncio.timeout(0):
                    await pay(bank, "late")
            await pay(bank, "b")

    asyncio.run(main())
    assert server.ids() == ["a", "b"]
    assert len(server.connections()) == 1


def test_slot_of_a_call_that_was_interrupted_in_its_cleanup_comes_back():
    slots = Slots(1)
    assert slots.enter(Blocking().new_waiter())
    assert slots.enter(Blocking().new_waiter())


def test_connection_is_not_reused_after_a_foreign_response(server, connect):
    assert pay(connect(server.url), "mixed")["id"] == "mixed"
    assert len(server.connections()) == 2


def test_idle_connection_that_the_server_has_closed_costs_no_attempt(server, connect, monkeypatch):
    monkeypatch.setattr("raftbank._retry.pause_seconds", lambda *_: 10 * BOUND)  # a retry would fail
    bank = connect(server.url)
    pay(bank, "a")
    server.connections().pop().shutdown(socket.SHUT_RDWR)
    assert pay(bank, "b")["id"] == "b"


@pytest.mark.raftbank(clusters=1, empty=True)
@pytest.mark.parametrize("earlier_calls", [0, 1])
def test_work_per_call_does_not_grow_with_the_number_that_wait(raftbank_bank, earlier_calls):
    async def function_calls_per_payment(count):
        async with AsyncBank(raftbank_bank.url, deadline=BOUND) as bank:
            for _ in range(earlier_calls):
                await pay(bank, "first")
            with cProfile.Profile() as profile:
                await asyncio.gather(*(pay(bank, f"{count}-{n}") for n in range(count)))
        return pstats.Stats(profile).total_calls / count

    raftbank_bank.open_account("shop:eur", currency="EUR")
    few = asyncio.run(function_calls_per_payment(100))
    many = asyncio.run(function_calls_per_payment(1000))
    assert many < 1.5 * few
    assert raftbank_bank.get_account("shop:eur")["balance"] == 1100 + earlier_calls
