"""The shop on AsyncBank. It is an ASGI application, and a script that gathers all orders."""

import asyncio
import json
import os
from collections.abc import Awaitable, Callable

import raftbank

import shop

MAX_CONNECTIONS = 100

bank, impostor = shop.clients(raftbank.AsyncBank)


async def _handle(order: shop.Json) -> None:
    with shop.answering(order) as answer:
        answer["account"] = (await bank.get_account(order["parts"][0]["from"]))["name"]
        client = impostor if order["impostor"] else bank
        async with asyncio.timeout(order.get("timeout")):
            paid = await client.transfer(order["id"], parts=order["parts"])
        answer["about"] = paid["id"]


async def app(
    _scope: shop.Json,
    receive: Callable[[], Awaitable[shop.Json]],
    send: Callable[[shop.Json], Awaitable[None]],
) -> None:
    """Handles the order in a request's body, and cancels that if the caller disconnects."""
    parts = [await receive()]
    while parts[-1].get("more_body"):
        parts.append(await receive())
    work = asyncio.create_task(_handle(json.loads(b"".join(p["body"] for p in parts))))
    disconnect = asyncio.ensure_future(receive())
    disconnect.add_done_callback(lambda _: work.cancel())
    await work
    await send({"type": "http.response.start", "status": 204})
    await send({"type": "http.response.body"})


async def _gather(orders: list[shop.Json], at_once: int) -> None:
    gate = asyncio.Semaphore(at_once)

    async def admit(order: shop.Json) -> None:
        async with gate:
            await _handle(order)

    await asyncio.gather(*map(admit, orders))


def _main() -> None:
    orders = shop.orders()
    files = len(os.listdir("/dev/fd"))
    # Behind a long queue, nearly all calls would be cancelled before they have a connection.
    asyncio.run(_gather([o for o in orders if "timeout" in o], MAX_CONNECTIONS + 10))
    asyncio.run(_gather([o for o in orders if "timeout" not in o], len(orders)))
    sockets = len(os.listdir("/dev/fd")) - files
    print(sockets, "sockets are open")
    assert sockets <= MAX_CONNECTIONS


if __name__ == "__main__":
    _main()
