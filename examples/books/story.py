"""Keeps the books of a software business for 14 months, and checks every figure. See README.md."""

import argparse
import json
import os
from collections.abc import Callable, Iterator
from datetime import date, datetime, timedelta
from pathlib import Path

from raftbank import Bank, RefusedError, to_decimal

import expected
import model
from company import Company, Period
from model import Payment
from recipes import CancelledError, Movement, add_months, bill_plan, charge_promo_first, keep_minimum, reconcile

# What the company's real bank reports for last month.
BANK_STATEMENT = """\
date,reference,amount
{month}-05,PSP-{month},353.85
{month}-19,PO-2,-50.00
{month}-22,PSP-DISPUTE-1,-115.00
{month}-28,FEE-{month},-9.90
"""


def refusal(call: Callable[[], object]) -> str:
    """Returns the code with which the bank refuses a call."""
    try:
        call()
    except RefusedError as error:
        return error.code
    raise AssertionError("the bank accepted the call")


def euros(cents: int) -> str:
    return f"{to_decimal(cents, 2):,.2f}"


def history(first: date) -> Iterator[Payment]:
    """Yields the twelve months that the company's previous system recorded, oldest first."""
    yield model.capital(10_000_00, first)
    for n in range(12):
        start = add_months(first, n)
        month = f"{start:%Y-%m}"
        for customer, paid, used in ("ana", 150_00, 90_00 + 1_37 * n), ("ben", 60_00, 40_00):
            yield model.top_up(f"{month}-{customer}", customer, paid, start.replace(day=2))
            yield model.usage(f"{month}-{customer}", customer, used, start.replace(day=20))
        yield model.settlement(f"PSP-{month}", 206_35, start.replace(day=25))
        yield model.invoice(f"HOST-{month}", 80_00, start.replace(day=26))
        yield model.invoice_paid(f"HOST-{month}", 80_00, start.replace(day=28))


class Story:
    """Dates are relative to the first run in a bank, so a later run repeats the same payments."""

    def __init__(self, company: Company) -> None:
        self.company = company
        today = company.set_up()
        self.today = min(company.sign_up(customer, today) for customer in ("ana", "ben", "cleo"))
        self.start, self.end = add_months(self.today, -1), self.today.replace(day=1) - timedelta(days=1)
        self.month = f"{self.start:%Y-%m}"
        self.year = Period(add_months(self.start, -12), self.start - timedelta(days=1))
        self.last_month = Period(self.start, self.end)
        self.periods = [self.year, self.last_month, Period(self.today.replace(day=1), None)]

    def day(self, number: int) -> date:
        """Returns a day of last month."""
        return self.start.replace(day=number)

    def import_year(self) -> None:
        payments = list(history(self.year.first))
        self.company.post_in_order(payments)
        self.company.close(self.start - timedelta(days=1))
        print(f"Imported and closed {self.year.first} to {self.year.last}: {len(payments)} payments")

    def sell(self) -> dict[str, str]:
        """Returns the id that paid each customer's bill for usage."""
        company, month = self.company, self.month
        for customer, cents in ("ana", 200_00), ("ben", 60_00), ("cleo", 100_00):
            company.post(model.top_up(f"{month}-{customer}", customer, cents, self.day(2)))
        company.post(model.promotion("welcome", "cleo", 25_00, self.day(3)))
        company.post(model.settlement(f"PSP-{month}", 353_85, self.day(5)))
        print("Customers topped up 360.00, and the processor paid out 353.85 after its fees")

        paid_by = {}
        for customer, net in ("ana", 200_00), ("ben", 42_00), ("cleo", 100_00):
            bill = model.usage(f"{month}-{customer}", customer, net, self.day(10))
            paid_by[customer] = charge_promo_first(company, customer, bill)
            assert charge_promo_first(company, customer, bill) == paid_by[customer]  # a retry
        print("Usage cost 342.00 plus VAT; Cleo paid 25.00 of hers with promotional credit")

        company.refund(paid_by["ana"], "outage-ana", 11_90, self.day(12))
        print("Ana got 11.90 back for an outage: 10.00 of revenue and 1.90 of VAT")

        for _ in range(2):
            bill_plan(company, "ana", 10_00, self.start, self.today)
        print("The billing job ran twice, and charged each month of Ana's plan once")
        return paid_by

    def pay_out(self) -> None:
        failed = model.payout("PO-1", "ben", 50_00, self.day(15))
        self.company.post(failed)
        self.company.reverse(failed.id, self.day(17))
        self.company.post(model.payout("PO-2", "ben", 50_00, self.day(18)))
        self.company.post(model.payout_sent("PO-2", 50_00, self.day(19)))
        print("Ben's payout of 50.00 failed and returned to his wallet; the second one arrived")

    def charge_back(self) -> None:
        company = self.company
        company.charge_back(f"top-up-{self.month}-cleo", self.day(20))
        company.post(model.dispute_fee("1", 15_00, self.day(20)))
        company.post(model.settlement("PSP-DISPUTE-1", -115_00, self.day(22)))
        assert company.balance("cleo:wallet") < 0
        assert refusal(lambda: company.post(model.usage("extra-cleo", "cleo", 1_00, None))) == "insufficient_funds"
        print("A chargeback of 100.00 overdrew Cleo's wallet by 94.00, and she can buy nothing more")

    def book_late_invoice(self) -> datetime:
        booked_at = self.company.post(model.invoice(f"HOST-{self.month}", 95_00, self.end))
        instant = timedelta(microseconds=1)  # the bank counts nanoseconds, which datetime cuts off
        before = self.company.net_income(self.last_month, known_at=booked_at - instant)
        after = self.company.net_income(self.last_month, known_at=booked_at + instant)
        assert after == before - 95_00
        print(f"A late invoice for {self.month} lowered its net income from {euros(before)} to {euros(after)}")
        return booked_at + instant

    def match_bank_statement(self, known_at: datetime) -> None:
        statement = BANK_STATEMENT.format(month=self.month).splitlines()
        fee = Movement(f"FEE-{self.month}", -9_90)
        assert reconcile(self.company, statement, self.last_month, known_at) == ([fee], [])
        self.company.post(model.bank_fee(fee.reference, -fee.cents, self.day(28)))
        assert reconcile(self.company, statement, self.last_month) == ([], [])
        print("The bank statement had one line that the books lacked, a fee of 9.90; now they match")

    def close_month(self) -> None:
        self.company.close(self.end)
        assert refusal(lambda: self.company.post(model.invoice("CDN-7", 12_00, self.end))) == "period_locked"
        self.company.post(model.invoice("CDN-7", 12_00, None, attempt=2))
        print(f"Closed {self.month}; another invoice for it was refused, and booked today instead")

    def carry_on(self) -> None:
        company = self.company
        company.post(model.promotion("loyalty", "ben", 5_00, None))
        keep_minimum(company, "ben", 20_00)
        too_much = model.payout("PO-3", "ben", company.available("ben:wallet") + 1, None)
        assert refusal(lambda: company.post(too_much)) == "insufficient_funds"
        print("Ben must keep 20.00 in his wallet, so a payout that would leave 19.99 was refused")

    def refund_promo(self, sale_id: str) -> None:
        self.company.post(model.promotion("loyalty", "cleo", model.MAX_PROMO, None))
        self.company.refund(sale_id, "outage-cleo", 11_90, None)
        assert self.company.balance("cleo:promo") == 27_50
        print("Cleo got 11.90 back, 2.50 of it as promotional credit, although that was at its maximum again")

    def cancel_bill(self) -> None:
        bill = model.usage("mistake-ben", "ben", 1_00, None)
        self.company.bank.cancel_transfer(f"{bill.id}:1")
        try:
            charge_promo_first(self.company, "ben", bill)
        except CancelledError:
            print("A bill was cancelled in time, so the billing job did not charge it")
        else:
            raise AssertionError("a cancelled bill was charged")

    def check_reports(self) -> None:
        figures = expected.trial_balances()
        for period, lines in zip(self.periods, figures, strict=True):
            reported = self.company.trial_balance(period)
            assert reported == lines, f"{period}: got {reported}, expected {lines}"
            assert self.company.net_income(period) == expected.net_income(lines)
        month = figures[1]
        owed = self.company.owed_to_customers(self.end)
        assert owed == -month["*:wallet"].closing - month["*:promo"].closing
        print(f"\n{'Trial balance of ' + self.month:24}{'Debits':>12}{'Credits':>12}{'Closing':>12}")
        for name, line in month.items():
            side = " Dr" if line.closing > 0 else " Cr" if line.closing < 0 else ""
            print(f"{name:24}{euros(line.debits):>12}{euros(line.credits):>12}{euros(abs(line.closing)):>12}{side}")
        print(f"\nNet income: {euros(expected.net_income(month))}. Owed to customers: {euros(owed)}")

    def export(self, directory: Path) -> None:
        """Writes the files for the accountant, and the expected figures for comparisons with other tools."""
        directory.mkdir(parents=True, exist_ok=True)
        bank = self.company.bank
        files = {
            "books.journal": bank.export_journal(format="hledger"),
            "trial-balance.xlsx": bank.export_trial_balance(from_=self.start, to=self.end, format="xlsx"),
            "income-statement.xlsx": bank.export_income_statement(from_=self.start, to=self.end, format="xlsx"),
        }
        for name, content in files.items():
            (directory / name).write_bytes(content)
        figures = [
            {
                "from": period.first,
                "to": period.last,
                "lines": {name: line._asdict() for name, line in lines.items()},
                "net_income": expected.net_income(lines),
            }
            for period, lines in zip(self.periods, expected.trial_balances(), strict=True)
        ]
        (directory / "expected.json").write_text(json.dumps(figures, indent=1, default=date.isoformat) + "\n")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("url", nargs="?", default="http://127.0.0.1:9000", help="of the bank's client server")
    parser.add_argument("--export", type=Path, metavar="DIR", help="write the journal and the reports there")
    args = parser.parse_args()
    story = Story(Company(Bank(args.url, os.environ.get("RAFTBANK_TOKEN"))))
    story.import_year()
    paid_by = story.sell()
    story.pay_out()
    story.charge_back()
    story.match_bank_statement(known_at=story.book_late_invoice())
    story.close_month()
    story.carry_on()
    story.refund_promo(paid_by["cleo"])
    story.cancel_bill()
    story.check_reports()
    if args.export:
        story.export(args.export)


if __name__ == "__main__":
    main()
