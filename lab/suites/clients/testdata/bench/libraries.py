"""Compares HTTP libraries with the Python SDK: 64 callers send single payments to one cluster.

The libraries get a ready body and only parse the JSON; the SDK also converts and checks it.
docs/internals/benchmarks.md has the command and the results.
"""

import asyncio
import json
import statistics
import time
import uuid
from collections.abc import Awaitable, Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from functools import partial
from types import ModuleType

import aiohttp
import httpx
import httpx2
import urllib3
from raftbank import AsyncBank, Bank
from raftbank.testing import temporary_bank
from raftbank.types import TransferPart

CALLERS = 64
PAYMENTS = 1000
ROUNDS = 5
PARTS: list[TransferPart] = [{"from": "@world", "to": "shop:eur", "amount": 1}]
BODY = b'{"parts":[{"from":"@world","to":"shop:eur","amount":"1"}]}'
HEADERS = {"Content-Type": "application/json"}


def _ids() -> Iterator[str]:
    return (uuid.uuid4().hex for _ in range(PAYMENTS))


def _check(body: bytes) -> None:
    if json.loads(body)["status"] != "committed":
        raise RuntimeError(body)


async def _in_tasks(pay: Callable[[str], Awaitable[object]]) -> None:
    ids = _ids()

    async def caller() -> None:
        for id in ids:
            await pay(id)

    await asyncio.gather(*(caller() for _ in range(CALLERS)))


def _in_threads(pay: Callable[[str], object]) -> None:
    with ThreadPoolExecutor(CALLERS) as threads:
        list(threads.map(pay, _ids()))


async def _async_bank(url: str) -> None:
    async with AsyncBank(url) as bank:
        await _in_tasks(partial(bank.transfer, parts=PARTS))


async def _httpx(library: ModuleType, url: str) -> None:
    async def pay(id: str) -> None:
        target = f"{url}/v1/transfers/{id}"
        request = library.Request("PUT", target, content=BODY, headers=HEADERS)
        response = await transport.handle_async_request(request)
        _check(await response.aread())

    async with library.AsyncHTTPTransport() as transport:
        await _in_tasks(pay)


async def _aiohttp(url: str) -> None:
    async def pay(id: str) -> None:
        async with session.put(f"/v1/transfers/{id}", data=BODY) as response:
            _check(await response.read())

    async with aiohttp.ClientSession(url, headers=HEADERS) as session:
        await _in_tasks(pay)


def _bank(url: str) -> None:
    with Bank(url) as bank:
        _in_threads(partial(bank.transfer, parts=PARTS))


def _urllib3(url: str) -> None:
    def pay(id: str) -> None:
        _check(pool.urlopen("PUT", f"/v1/transfers/{id}", BODY, HEADERS).data)

    with urllib3.connection_from_url(url, maxsize=CALLERS) as pool:
        _in_threads(pay)


CLIENTS: dict[str, Callable[[str], None]] = {
    "AsyncBank": lambda url: asyncio.run(_async_bank(url)),
    "httpx": lambda url: asyncio.run(_httpx(httpx, url)),
    "httpx2": lambda url: asyncio.run(_httpx(httpx2, url)),
    "aiohttp": lambda url: asyncio.run(_aiohttp(url)),
    "Bank": _bank,
    "urllib3": _urllib3,
}


def _measure(client: Callable[[str], None], url: str) -> tuple[float, float]:
    """Returns the payments per second, and the CPU time of one in microseconds."""
    began = time.monotonic()
    cpu_before = time.process_time()
    client(url)
    cpu = time.process_time() - cpu_before
    return PAYMENTS / (time.monotonic() - began), 1e6 * cpu / PAYMENTS


def _main() -> None:
    with temporary_bank(clusters=1, empty=True) as bank:
        bank.open_account("shop:eur", currency="EUR")
        rounds = [
            {name: _measure(client, bank.url) for name, client in CLIENTS.items()}
            for _ in range(ROUNDS)
        ]
    for name in CLIENTS:
        rate = statistics.median(results[name][0] for results in rounds)
        cpu = statistics.median(results[name][1] for results in rounds)
        print(f"{name:10} {rate:6.0f} payments/s {cpu:6.0f} us of CPU each")


if __name__ == "__main__":
    _main()
