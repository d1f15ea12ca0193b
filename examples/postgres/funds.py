"""A daily check that a real bank account covers the customers' funds. See recipes.md."""

from dataclasses import dataclass
from datetime import date

from raftbank import Bank

SAFEGUARDED = "@bank:customers"


@dataclass(frozen=True)
class Funds:
    """One currency at the end of a day, in minor units."""

    owed: int  # the customers' positive balances
    shortfall: int  # what the real account lacks to cover them
    unbooked: int  # the real account's balance minus its balance in the books
    known_at: str  # gives the same balance sheet again


def check_funds(bank: Bank, day: date, currency: str, real_balance: int) -> Funds:
    """real_balance is the day's closing balance on the real bank's statement."""
    report = bank.with_options(deadline=900, timeout=600).get_balance_sheet(to=day, gross=True)
    sheet = next((sheet for sheet in report["currencies"] if sheet.get("currency") == currency), None)
    if sheet is None:
        raise ValueError(f"the books have no {currency} on {day}")
    owed = sheet["owed_gross"]
    booked = sum(line["amount"] for line in sheet["assets"]["lines"] if line["name"] == SAFEGUARDED)
    return Funds(owed, max(owed - real_balance, 0), real_balance - booked, report["known_at"])
