"""A buy-now-pay-later lender. README.md explains the accounts, and how to run it.

Amounts are in cents. Every id follows from an event, so any step can be repeated after a crash.
"""

import argparse
import os
from collections.abc import Callable
from datetime import date, timedelta
from fractions import Fraction
from pathlib import Path

from raftbank import Bank, RefusedError, to_decimal
from raftbank.types import CompanyAccountType, Condition, Transfer, TransferPart

SHOP = "shop:eur"
SHOP_FEE = Fraction(3, 100)
DAILY_RATE = Fraction(12, 100) / 365
LATE_FEE = 5_00

KINDS = ("fees", "interest", "principal")  # in the order in which they are repaid
COMPANY_ACCOUNTS: dict[str, CompanyAccountType] = {
    "@bank": "asset",
    "@interest": "revenue",
    "@late-fees": "revenue",
    "@bad-debts": "expense",
}

# After these refusals, the event is tried again under a new id.
TRY_AGAIN = ("condition_failed", "timed_out")

type Debts = dict[str, int]  # what is owed, by account


def part(payer: str, payee: str, cents: int) -> TransferPart:
    return {"from": payer, "to": payee, "amount": cents, "currency": "EUR"}


def unchanged(debts: Debts) -> list[Condition]:
    """Requires the balances that were read. A debt is a negative balance."""
    return [{"account": account, "min": -owed, "max": -owed} for account, owed in debts.items()]


def set_up(bank: Bank) -> None:
    for name, account_type in COMPANY_ACCOUNTS.items():
        bank.open_company_account(name=name, type=account_type)
    for kind in KINDS:
        bank.set_group(f"*:{kind}", type="asset")
    bank.open_account(SHOP, currency="EUR")


class Loan:
    """The loan's name is the owner of its three accounts, so one payment can state conditions on all of them."""

    def __init__(self, bank: Bank, name: str, wallet: str) -> None:
        self.bank = bank
        self.name = name
        self.wallet = wallet  # gets what the customer has paid too much
        self.fees, self.interest, self.principal = (f"{name}:{kind}" for kind in KINDS)
        self.exact_interest = Fraction(0)  # so far; a real lender stores it with the loan

    def debts(self) -> Debts:
        """Returns what is owed now, in the order of repayment."""
        accounts = self.fees, self.interest, self.principal
        return {account: -self.bank.get_account(account)["balance"] for account in accounts}

    def check_out(self, price: int, day: date) -> None:
        """Lends the price, and pays it to the shop, which pays a fee."""
        for account in self.fees, self.interest, self.principal, self.wallet:
            self.bank.open_account(account, currency="EUR")
        parts = [part(self.principal, SHOP, price), part(SHOP, "@fees", round(price * SHOP_FEE))]
        self.bank.transfer(f"{self.name}:checkout", parts=parts, overdraw=True, effective_date=day)

    def accrue(self, day: date) -> None:
        """Charges one day's interest. Call it for each day in turn, once that day's payments are booked.

        The charge is the change in the rounded total, so rounding errors do not add up.
        """
        principal = -self.bank.get_dated_balance(self.principal, effective_date=day)["balance"]
        total = self.exact_interest + principal * DAILY_RATE
        if cents := round(total) - round(self.exact_interest):
            parts = [part(self.interest, "@interest", cents)]
            self.bank.transfer(f"{self.name}:interest:{day}", parts=parts, overdraw=True, effective_date=day)
        self.exact_interest = total

    def charge_late_fee(self, day: date, allowed: int) -> None:
        """Charges the fee unless the principal is down to the allowed amount. It needs no read."""
        try:
            self.bank.transfer(
                f"{self.name}:late-fee:{day}",
                parts=[part(self.fees, "@late-fees", LATE_FEE)],
                conditions=[{"account": self.principal, "max": -allowed - 1}],
                overdraw=True,
                effective_date=day,
            )
        except RefusedError as error:
            if error.code != "condition_failed":
                raise

    def repay(self, event: str, cents: int, day: date) -> None:
        """Books money that has arrived in the lender's bank account."""

        def send(attempt: str, debts: Debts) -> Transfer:
            parts = []
            rest = cents
            for account, owed in debts.items():
                if share := min(rest, owed):
                    parts.append(part("@bank", account, share))
                    rest -= share
            if rest:
                parts.append(part("@bank", self.wallet, rest))
            return self.bank.transfer(attempt, parts=parts, conditions=unchanged(debts), effective_date=day)

        self._read_and_pay(event, send)

    def refund(self, event: str, cents: int, day: date) -> None:
        """Books returned goods. The refund lowers the principal, and the shop pays any rest into the wallet."""

        def send(attempt: str, debts: Debts) -> Transfer | None:
            share = min(cents, debts[self.principal])
            if not share:
                return None
            still_owed: Condition = {"account": self.principal, "max": -share}
            checkout = f"{self.name}:checkout"
            return self.bank.refund(checkout, attempt, amount=share, conditions=[still_owed], effective_date=day)

        refund = self._read_and_pay(event, send)
        if rest := cents - (int(refund["parts"][0]["amount"]) if refund else 0):
            self.bank.transfer(f"{self.name}:{event}:rest", parts=[part(SHOP, self.wallet, rest)], effective_date=day)

    def write_off(self, day: date) -> None:
        """Gives up everything that is owed."""

        def send(attempt: str, debts: Debts) -> Transfer | None:
            parts = [part("@bad-debts", account, owed) for account, owed in debts.items() if owed]
            if not parts:
                return None
            return self.bank.transfer(attempt, parts=parts, conditions=unchanged(debts), effective_date=day)

        self._read_and_pay("write-off", send)

    def _read_and_pay(self, event: str, send: Callable[[str, Debts], Transfer | None]) -> Transfer | None:
        """Pays for an event once, under the first of the ids EVENT:1, EVENT:2, ... whose conditions hold."""
        number = 1
        while True:
            attempt = f"{self.name}:{event}:{number}"
            number += 1
            debts = self.debts()
            # An earlier run may have sent this attempt, with the balances of that time.
            earlier = self._look_up(attempt)
            if earlier and earlier["status"] == "committed":
                return earlier
            if earlier and earlier.get("reason") in TRY_AGAIN:
                continue
            try:
                return send(attempt, debts)
            except RefusedError as error:
                if error.code not in TRY_AGAIN:
                    raise

    def _look_up(self, attempt: str) -> Transfer | None:
        try:
            return self.bank.get_transfer(attempt)
        except RefusedError as error:
            if error.code != "transfer_not_found":
                raise
            return None


def run_january(bank: Bank) -> list[Loan]:
    """Books a month of three loans."""
    loans = ana, ben, cleo = [Loan(bank, f"loan-{name}", f"{name}:eur") for name in ("ana", "ben", "cleo")]
    for day in (date(2026, 1, 1) + timedelta(days) for days in range(31)):
        match day.day:
            case 1:
                ana.check_out(100_00, day)
                ben.check_out(400_00, day)
                cleo.check_out(60_00, day)
            case 10:
                ana.repay("payment-1", 50_00, day)
            case 15:  # a quarter was due
                ana.charge_late_fee(day, allowed=75_00)
                ben.charge_late_fee(day, allowed=300_00)
                cleo.charge_late_fee(day, allowed=45_00)
            case 20:
                ana.refund("return-1", 70_00, day)
                ben.repay("payment-1", 100_00, day)
            case 31:
                cleo.write_off(day)
        for loan in loans:
            loan.accrue(day)
    return loans


def main() -> None:
    parser = argparse.ArgumentParser(description="A buy-now-pay-later lender.")
    parser.add_argument("url", nargs="?", default="http://127.0.0.1:9000", help="of the bank's client server")
    args = parser.parse_args()
    with Bank(args.url, os.environ.get("RAFTBANK_TOKEN")) as bank:
        set_up(bank)
        for loan in run_january(bank):
            for account, owed in loan.debts().items():
                print(f"{account:20}{to_decimal(owed, 2):>8}")
        [euros] = bank.get_balance_sheet()["currencies"]
        print(f"{'Total assets':20}{to_decimal(euros['assets']['total'], 2):>8}")
        Path("lending.journal").write_bytes(bank.export_journal(format="hledger"))


if __name__ == "__main__":
    main()
