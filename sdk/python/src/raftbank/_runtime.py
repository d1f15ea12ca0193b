"""The two ways to wait: by blocking a thread or greenlet, and on an asyncio loop.

All other code is written once, as coroutines. With Blocking they never suspend, so run_blocking
completes them without an event loop.

A socket is registered with a loop only while a task waits for it. An idle connection therefore
belongs to no loop, and outlives the one that opened it.

gevent and eventlet may patch socket, threading and time after this import, so never keep a
reference to a function or class of those modules.
"""

import asyncio
import socket
import threading
import time
from collections.abc import Coroutine, Hashable, Sequence
from contextlib import suppress
from typing import Any, Protocol, cast

CHUNK_BYTES = 65536

AddressInfo = tuple[int, int, int, str, Any]


class Waiter(Protocol):
    """Lets one call wait until another wakes it."""

    def wake(self) -> None:
        """Ends the wait, even one that has not begun. It never switches to another greenlet."""

    async def wait(self, seconds: float) -> None: ...


class Runtime(Protocol):
    """The operations that wait. Except for sleep, they raise TimeoutError after their seconds."""

    def scheduler(self) -> Hashable:
        """Identifies the callers that can wake each other."""

    def new_waiter(self) -> Waiter: ...

    async def checkpoint(self) -> None:
        """Lets other tasks run, and delivers a pending cancellation."""

    async def sleep(self, seconds: float) -> None: ...

    async def resolve(self, host: str, port: int, seconds: float) -> Sequence[AddressInfo]: ...

    async def connect(self, sock: socket.socket, address: Any, seconds: float) -> None: ...

    async def send(self, sock: socket.socket, data: memoryview, seconds: float) -> None: ...

    async def receive(self, sock: socket.socket, seconds: float) -> bytes: ...


def run_blocking[Result](coroutine: Coroutine[Any, Any, Result]) -> Result:
    """Runs a coroutine that waits only through Blocking."""
    try:
        coroutine.send(None)
    except StopIteration as finished:
        return cast(Result, finished.value)
    raise AssertionError("a blocking call has suspended")


class Blocking(Runtime):
    """The runtime of Bank."""

    def scheduler(self) -> Hashable:
        return None

    def new_waiter(self) -> Waiter:
        return _ThreadWaiter()

    async def checkpoint(self) -> None:
        pass

    async def sleep(self, seconds: float) -> None:
        time.sleep(seconds)

    async def resolve(self, host: str, port: int, seconds: float) -> Sequence[AddressInfo]:
        # The system's resolver has its own time limit, and cannot be interrupted.
        return socket.getaddrinfo(host, port, type=socket.SOCK_STREAM)

    async def connect(self, sock: socket.socket, address: Any, seconds: float) -> None:
        sock.settimeout(seconds)
        sock.connect(address)

    async def send(self, sock: socket.socket, data: memoryview, seconds: float) -> None:
        sock.settimeout(seconds)
        sock.sendall(data)

    async def receive(self, sock: socket.socket, seconds: float) -> bytes:
        sock.settimeout(seconds)
        return sock.recv(CHUNK_BYTES)


class Asyncio(Runtime):
    """The runtime of AsyncBank, which uses the loop of the calling task."""

    def scheduler(self) -> Hashable:
        return asyncio.get_running_loop()

    def new_waiter(self) -> Waiter:
        return _TaskWaiter()

    async def checkpoint(self) -> None:
        await asyncio.sleep(0)

    async def sleep(self, seconds: float) -> None:
        await asyncio.sleep(seconds)

    async def resolve(self, host: str, port: int, seconds: float) -> Sequence[AddressInfo]:
        try:
            # An IP address need not wait for one of the loop's threads.
            return socket.getaddrinfo(host, port, type=socket.SOCK_STREAM, flags=socket.AI_NUMERICHOST)
        except socket.gaierror:
            pass
        async with asyncio.timeout(seconds):
            return await asyncio.get_running_loop().getaddrinfo(host, port, type=socket.SOCK_STREAM)

    async def connect(self, sock: socket.socket, address: Any, seconds: float) -> None:
        sock.setblocking(False)
        async with asyncio.timeout(seconds):
            await asyncio.get_running_loop().sock_connect(sock, address)

    async def send(self, sock: socket.socket, data: memoryview, seconds: float) -> None:
        # Most requests fit into the socket's buffer, and so need no timer.
        with suppress(BlockingIOError):
            data = data[sock.send(data) :]
        if data:
            async with asyncio.timeout(seconds):
                await asyncio.get_running_loop().sock_sendall(sock, data)

    async def receive(self, sock: socket.socket, seconds: float) -> bytes:
        async with asyncio.timeout(seconds):
            return await asyncio.get_running_loop().sock_recv(sock, CHUNK_BYTES)


class _ThreadWaiter:
    def __init__(self) -> None:
        self._asleep = threading.Lock()
        self._asleep.acquire()

    def wake(self) -> None:
        self._asleep.release()

    async def wait(self, seconds: float) -> None:
        if not self._asleep.acquire(timeout=seconds):
            raise TimeoutError


class _TaskWaiter:
    def __init__(self) -> None:
        self._woken: asyncio.Future[None] = asyncio.get_running_loop().create_future()

    def wake(self) -> None:
        if not self._woken.cancelled() and not self._woken.get_loop().is_closed():
            self._woken.set_result(None)

    async def wait(self, seconds: float) -> None:
        async with asyncio.timeout(seconds):
            await self._woken
