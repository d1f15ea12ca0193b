"""The company's books in raftbank: setting them up, posting, correcting, closing and reporting."""

from collections.abc import Iterable
from dataclasses import dataclass
from datetime import date, datetime
from typing import Any, NamedTuple

from bank import Bank, BankError, OutcomeUnknownError
from model import CHART, CURRENCY, TIME_ZONE, Payment, dated, promo, wallet


@dataclass(frozen=True)
class Period:
    first: date
    last: date | None  # None: today

    def query(self, known_at: datetime | None = None, prefix: str = "") -> dict[str, str]:
        values = {f"{prefix}from": self.first, f"{prefix}to": self.last, "known_at": known_at}
        return {name: value.isoformat() for name, value in values.items() if value}


class Line(NamedTuple):
    """A line of a trial balance. A credit balance is negative here."""

    debits: int
    credits: int
    closing: int


class Company:
    def __init__(self, bank: Bank) -> None:
        self.bank = bank

    def set_up(self) -> date:
        """Sets the time zone and opens the company accounts. Returns today's date in that zone."""
        chart = self.bank.put("/v1/books/time-zone", {"time_zone": TIME_ZONE})
        for name, account_type in CHART.items():
            self.bank.post("/v1/books/accounts", {"name": name, "type": account_type})
        return date.fromisoformat(chart["today"])

    def sign_up(self, customer: str, today: date) -> date:
        """Opens a customer's accounts. Returns the day on which that first happened."""
        self.bank.put(f"/v1/accounts/{promo(customer)}", {"currency": CURRENCY})
        opening = {"currency": CURRENCY, "metadata": {"since": today.isoformat()}}
        return date.fromisoformat(self.bank.put(f"/v1/accounts/{wallet(customer)}", opening)["metadata"]["since"])

    def balance(self, account: str) -> int:
        return int(self.bank.get(f"/v1/accounts/{account}")["balance"])

    def available(self, account: str) -> int:
        return int(self.bank.get(f"/v1/accounts/{account}")["available"])

    def post(self, payment: Payment) -> datetime:
        """Returns the commit time, which a retry does not change."""
        return datetime.fromisoformat(self.bank.put(f"/v1/transfers/{payment.id}", payment.body())["committed_at"])

    def post_in_order(self, payments: Iterable[Payment]) -> None:
        """Posts up to 10,000 payments, each of which may spend what the earlier ones brought in."""
        batch = {"ordered": True, "transfers": [{"id": payment.id} | payment.body() for payment in payments]}
        for result in self.bank.post("/v1/batches", batch)["results"]:
            if result["status"] == "unknown":
                raise OutcomeUnknownError(result["id"])
            if result["status"] != "committed":
                raise BankError(result["problem"])

    def status(self, payment_id: str) -> str | None:
        """Returns None if the bank has not seen the id yet."""
        try:
            return str(self.bank.get(f"/v1/transfers/{payment_id}")["status"])
        except BankError as error:
            if error.status != 404:
                raise
            return None

    def refund(self, payment_id: str, case: str, cents: int, day: date | None) -> None:
        """Returns a share of each part, so a sale gives back both revenue and VAT."""
        self._refund(payment_id, f"refund-{case}", {"amount": str(cents)} | dated(day))

    def reverse(self, payment_id: str, day: date | None) -> None:
        self._refund(payment_id, f"undo-{payment_id}", {"all": True} | dated(day))

    def charge_back(self, top_up_id: str, day: date | None) -> None:
        """The card's issuer has taken the money already, whether or not the wallet still has it."""
        self._refund(top_up_id, f"chargeback-{top_up_id}", {"all": True, "overdraw": True} | dated(day))

    def close(self, through: date) -> None:
        self.bank.post("/v1/books/close", {"through": through.isoformat()})

    def trial_balance(self, period: Period) -> dict[str, Line]:
        return {
            line["name"]: Line(
                int(line["debits"]), int(line["credits"]), int(line["closing_debit"]) - int(line["closing_credit"])
            )
            for line in self._report("trial-balance", period.query())["lines"]
        }

    def net_income(self, period: Period, known_at: datetime | None = None) -> int:
        return int(self._report("income-statement", period.query(known_at))["net_income"])

    def owed_to_customers(self, day: date) -> int:
        return int(self._report("balance-sheet", {"to": day.isoformat()})["owed_to_customers"])

    def _report(self, name: str, query: dict[str, str]) -> Any:
        currencies = self.bank.get(f"/v1/books/{name}", query)["currencies"]
        return next(report for report in currencies if report.get("currency") == CURRENCY)

    def _refund(self, payment_id: str, refund_id: str, body: dict[str, object]) -> None:
        self.bank.put(f"/v1/transfers/{payment_id}/refunds/{refund_id}", body)
