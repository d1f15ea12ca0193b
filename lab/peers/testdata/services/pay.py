"""A service whose tasks make single payments. report_sdks.go describes its input and output."""

import asyncio
import json
import sys
import time
from collections.abc import Awaitable, Callable, Iterator
from typing import Any

import psycopg
import raftbank

Json = dict[str, Any]
Pay = Callable[[list[str]], Awaitable[object]]


def _through_sdk(job: Json) -> Pay:
    bank = raftbank.AsyncBank(job["url"], combine_transfers=job["combine"])

    def pay(fields: list[str]) -> Awaitable[object]:
        key, customer, shop, amount, fee, reference = fields
        parts: list[raftbank.types.TransferPart] = [
            {"from": customer, "to": shop, "amount": int(amount)},
            {"from": customer, "to": "@fees", "amount": int(fee)},
        ]
        return bank.transfer(key, parts=parts, reference=reference)

    return pay


async def _through_driver(job: Json, caller: int) -> Pay:
    connection = await psycopg.AsyncConnection.connect(job["url"], autocommit=True)
    cursor = connection.cursor()

    async def pay(fields: list[str]) -> None:
        query = "SELECT pay(%s, %s, %s, %s, %s, %s, %s)"
        await cursor.execute(query, [*fields, -1 - caller], prepare=True)

    return pay


async def _run(callers: list[Pay], lines: Iterator[str], seconds: float) -> Json:
    latencies = []
    began = time.monotonic()
    cpu = time.process_time()

    async def repeat(pay: Pay) -> None:
        while (sent := time.monotonic()) < began + seconds:
            await pay(next(lines).split("\t"))
            latencies.append(time.monotonic() - sent)

    await asyncio.gather(*map(repeat, callers))
    return {
        "seconds": time.monotonic() - began,
        "cpu": time.process_time() - cpu,
        "latencies": latencies,
    }


async def _main() -> None:
    job = json.load(sys.stdin)
    if job["url"].startswith("http"):
        callers = [_through_sdk(job)] * job["callers"]
    else:
        callers = [await _through_driver(job, n) for n in range(job["callers"])]
    lines = iter(job["payments"])
    warmup = await _run(callers, lines, job["warmup"])
    print(json.dumps([warmup, await _run(callers, lines, job["seconds"])]))


asyncio.run(_main())
