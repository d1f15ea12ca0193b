"""Measures AsyncBank's CPU time per payment when 100 and 10,000 payments are gathered at once."""

import asyncio
import statistics
import time
import uuid

from raftbank import AsyncBank
from raftbank.testing import temporary_bank
from raftbank.types import TransferPart

PAIRS = 5
PARTS: list[TransferPart] = [{"from": "@world", "to": "shop:eur", "amount": 1}]


async def _pay(bank: AsyncBank, count: int) -> None:
    ids = (uuid.uuid4().hex for _ in range(count))
    await asyncio.gather(*(bank.transfer(id, parts=PARTS) for id in ids))


async def _cpu_microseconds(url: str, earlier: int, count: int) -> float:
    async with AsyncBank(url) as bank:
        await _pay(bank, earlier)
        before = time.process_time()
        await _pay(bank, count)
        return 1e6 * (time.process_time() - before) / count


def _main() -> None:
    with temporary_bank(clusters=1, empty=True) as bank:
        bank.open_account("shop:eur", currency="EUR")
        for earlier in 0, 1, 100:
            ratios = []
            for _ in range(PAIRS):
                few = asyncio.run(_cpu_microseconds(bank.url, earlier, 100))
                many = asyncio.run(_cpu_microseconds(bank.url, earlier, 10_000))
                print(f"{few:.0f} us for each of 100, {many:.0f} us for each of 10,000")
                ratios.append(many / few)
            print(f"after {earlier} calls: ratio {statistics.median(ratios):.2f}")


if __name__ == "__main__":
    _main()
