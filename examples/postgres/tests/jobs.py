"""The metered application of the disaster test. `jobs.py FIRST END` runs these jobs, and may be repeated."""

import os
import sys
from datetime import UTC, date, datetime, timedelta

from raftbank import Bank

import metering
from database import connect

WALLETS = [f"user-{number}:wallet" for number in range(5)]
FIRST_DAY = date(2025, 3, 1)
LAST_DAY = date(2025, 3, 31)  # of the grants
EXPIRES_AT = datetime(2099, 1, 1, tzinfo=UTC)
ESTIMATE = 100


def job(number):
    """Returns the wallet, the cost, which can exceed the estimate, and the day, which can be after the grant."""
    return WALLETS[number % len(WALLETS)], 10 + number * 7 % 113, FIRST_DAY + timedelta(days=number % 41)


if __name__ == "__main__":
    with connect(os.environ["DATABASE_URL"]) as db, Bank(os.environ["BANK"]) as bank:
        for number in range(int(sys.argv[1]), int(sys.argv[2])):
            wallet, cost, day = job(number)
            if metering.reserve(bank, f"job-{number}", wallet, ESTIMATE, expires_at=EXPIRES_AT):
                metering.charge(db, f"job-{number}", wallet, cost, model="small", day=day)
            if number % 10 == 0:
                metering.release_charged(db, bank)
