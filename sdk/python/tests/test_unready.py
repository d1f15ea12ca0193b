"""Tests how the client leaves an unready client server, which closes the connection with a 503."""

import asyncio
import json
import socket
import threading
from collections.abc import Callable, Iterator
from contextlib import ExitStack
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from typing import NamedTuple

import pytest

from raftbank import AsyncBank, Bank

URL = "http://bank.invalid"
ACCOUNT = {"account": "1"}
PROBLEM = {
    "type": "about:blank",
    "title": "Unavailable",
    "status": 503,
    "code": "unavailable",
    "applied": "unknown",
    "retry": "same_id",
}


class Answer(NamedTuple):
    status: int
    connection: str = "keep-alive"
    before: Callable[[], object] = lambda: None
    body: object = None
    marked: bool = False  # has the header Raftbank-Unready


OK = Answer(200)
UNREADY = Answer(503, "close")
CLUSTER_DOWN = Answer(503)
PAID = {"results": [{"id": "a", "key": "A", "status": "committed"}]}
UNPAID = {"results": [{"id": "a", "key": "A", "status": "unknown", "problem": PROBLEM}]}


class Host:
    """The servers behind one name. They share a script of answers, and then answer with 200."""

    def __init__(self) -> None:
        self.answers: list[Answer] = []
        self.servers: list[int] = []  # the server that got each request
        self.connections: list[socket.socket] = []  # the connection of each request
        self.names: set[str] = set()
        self.addresses: list[tuple[object, ...]] = []

    def start(self, number: int, stack: ExitStack) -> None:
        host = self

        class Handler(BaseHTTPRequestHandler):
            protocol_version = "HTTP/1.1"

            def do_GET(self) -> None:
                host.servers.append(number)
                host.connections.append(self.connection)
                host.names.add(self.headers["Host"])
                answer = host.answers.pop(0) if host.answers else OK
                answer.before()
                body = json.dumps(answer.body or (ACCOUNT if answer.status == 200 else PROBLEM)).encode()
                self.send_response_only(answer.status)
                self.send_header("Connection", answer.connection)
                if answer.marked:
                    self.send_header("Raftbank-Unready", "true")
                self.send_header("Content-Length", str(len(body)))
                self.end_headers()
                self.wfile.write(body)

            def do_POST(self) -> None:
                self.rfile.read(int(self.headers["Content-Length"]))
                self.do_GET()

        server = stack.enter_context(ThreadingHTTPServer(("127.0.0.1", 0), Handler))
        threading.Thread(target=server.serve_forever, args=[0.01]).start()
        stack.callback(server.shutdown)
        self.addresses.append((socket.AF_INET, socket.SOCK_STREAM, 0, "", server.server_address))


@pytest.fixture
def host(monkeypatch: pytest.MonkeyPatch) -> Iterator[Host]:
    host = Host()
    monkeypatch.setattr(socket, "getaddrinfo", lambda *_, **__: host.addresses)
    monkeypatch.setattr("raftbank._retry.pause_seconds", lambda *_: 0)
    with ExitStack() as stack:
        for number in 1, 2, 3:
            host.start(number, stack)
        yield host


@pytest.mark.parametrize("header", ["close", "TE, Close"])
def test_unready_address_is_left_for_the_next(connect: Callable[..., Bank], host: Host, header: str) -> None:
    host.answers = [Answer(503, header), UNREADY, Answer(200, "close")]
    bank = connect(URL)
    bank.get_account("1")
    assert host.servers == [1, 2, 3]

    # A later connection goes to the address that has worked.
    bank.get_account("1")
    assert host.servers == [1, 2, 3, 3]
    assert host.names == {"bank.invalid"}


def pay_batch(bank: Bank) -> None:
    bank.batch(transfers=[{"id": "a", "parts": [{"from": "1", "to": "2", "amount": 1}]}])


def test_batch_leaves_an_unready_address(connect: Callable[..., Bank], host: Host) -> None:
    host.answers = [Answer(200, "close", body=UNPAID), Answer(200, body=PAID)]
    pay_batch(connect(URL))
    assert host.servers == [1, 2]


def test_batch_stays_at_a_ready_address(connect: Callable[..., Bank], host: Host) -> None:
    # One cluster is down at first, and then a proxy closes the connection.
    host.answers = [Answer(200, body=UNPAID), Answer(200, "close", body=PAID)]
    bank = connect(URL)
    pay_batch(bank)
    bank.get_account("1")
    assert host.servers == [1, 1, 1]


def test_new_connection_to_an_unready_address_is_kept_but_not_repeated(host: Host) -> None:
    host.answers = [Answer(503, marked=True), Answer(200, "close", marked=True)]
    with Bank(URL) as bank:
        bank.get_account("1")
        assert host.connections[1] is host.connections[0]

        bank.get_account("1")
    assert host.servers == [1, 1, 2]


def test_addresses_take_turns_while_all_are_unready(connect: Callable[..., Bank], host: Host) -> None:
    host.answers = [UNREADY] * 4
    connect(URL).get_account("1")
    assert host.servers == [1, 2, 3, 1, 2]


def test_503_for_one_cluster_keeps_the_connection_and_address(connect: Callable[..., Bank], host: Host) -> None:
    host.answers = [CLUSTER_DOWN, Answer(200, "close")]
    bank = connect(URL)
    bank.get_account("1")
    assert host.connections[1] is host.connections[0]

    bank.get_account("1")
    assert host.servers == [1, 1, 1]


def test_retry_behind_a_balancer_uses_no_idle_connection(host: Host) -> None:
    del host.addresses[1:]
    together = threading.Barrier(3)
    host.answers = [Answer(200, before=together.wait)] * 3 + [UNREADY]

    async def run() -> None:
        async with AsyncBank(URL) as bank:
            # Three calls at once leave three idle connections.
            await asyncio.gather(*(bank.get_account("1") for _ in range(3)))
            await bank.get_account("1")

    asyncio.run(run())
    *earlier, retry = host.connections
    assert len(set(earlier)) == 3
    assert retry not in earlier


def test_late_response_does_not_lead_back_to_an_unready_address(host: Host) -> None:
    arrived = threading.Event()
    released = threading.Event()

    def delay() -> None:
        arrived.set()
        released.wait()

    host.answers = [Answer(200, before=delay), UNREADY, Answer(200, "close")]

    async def run() -> None:
        async with AsyncBank(URL) as bank:
            # One call is in progress at server 1 while another finds it unready.
            slow = asyncio.create_task(bank.get_account("1"))
            await asyncio.to_thread(arrived.wait)
            await bank.get_account("1")
            released.set()
            await slow
            await bank.get_account("1")

    asyncio.run(run())
    assert host.servers == [1, 1, 2, 2]
