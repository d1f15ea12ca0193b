"""Four things that raftbank leaves to the application. examples/books/recipes.md explains each."""

import csv
from collections import Counter
from collections.abc import Iterable
from dataclasses import replace
from datetime import date, datetime
from typing import NamedTuple

from raftbank import RefusedError, to_minor

import model
from company import Company, Period
from model import Part, Payment, promo, wallet


def add_months(day: date, months: int) -> date:
    """Returns the first day of a later or earlier month."""
    year, month = divmod(day.year * 12 + day.month - 1 + months, 12)
    return date(year, month + 1, 1)


def bill_plan(company: Company, customer: str, net: int, start: date, today: date) -> None:
    """Charges every month that is due. The id names the month, so the job may run at any time, and twice at once."""
    due = start
    while due <= today:
        company.post(model.plan(customer, net, due))
        due = add_months(due, 1)


def keep_minimum(company: Company, customer: str, cents: int) -> None:
    """Makes a part of a wallet unavailable, with a hold that is never captured."""
    company.bank.hold(
        f"minimum-{customer}",
        from_=wallet(customer),
        to="@world",
        amount=cents,
        expires_at="2099-01-01T00:00:00Z",
        reference="Minimum balance",
    )


class CancelledError(Exception):
    """The bill was called off, so no further attempt may pay it."""


def from_promo_first(customer: str, parts: list[Part], credit: int) -> list[Part]:
    """The credit pays the company directly. Through the wallet, its refund could exceed a maximum balance."""
    funded = []
    for part in parts:
        used = min(credit, part.cents)
        credit -= used
        funded += [Part(promo(customer), part.credit, used), replace(part, cents=part.cents - used)]
    return [part for part in funded if part.cents > 0]


def charge_promo_first(company: Company, customer: str, sale: Payment) -> str:
    """Posts a sale, paid from promotional credit as far as that goes. Returns the id that paid.

    The parts depend on a balance, so a retry could compute other ones. Each attempt is therefore looked
    up before it is sent, and the next one starts only after the bank has refused this one.
    """
    attempt = 1
    while True:
        attempt_id = f"{sale.id}:{attempt}"
        status = company.status(attempt_id)
        if status == "committed":
            return attempt_id
        if status == "cancelled":
            raise CancelledError(attempt_id)
        if status == "aborted":
            attempt += 1
            continue
        parts = from_promo_first(customer, sale.parts, max(company.available(promo(customer)), 0))
        try:
            company.post(replace(sale, id=attempt_id, parts=parts))
            return attempt_id
        except RefusedError as error:
            credit_was_spent = error.code == "insufficient_funds" and error.problem.get("account") == promo(customer)
            if not credit_was_spent and error.code != "id_conflict":  # a conflict: another copy came first
                raise


class Movement(NamedTuple):
    reference: str
    cents: int  # positive: into the real bank account


class Unmatched(NamedTuple):
    only_at_bank: list[Movement]
    only_in_books: list[Movement]


def reconcile(
    company: Company, statement: Iterable[str], period: Period, known_at: datetime | None = None
) -> Unmatched:
    """Matches the lines of the real bank's CSV file with those of @bank:main, by reference and amount."""
    theirs = Counter(Movement(row["reference"], to_minor(row["amount"], 2)) for row in csv.DictReader(statement))
    entries = company.bank.iter_entries(
        "@bank:main", currency=model.CURRENCY, effective_from=period.first, effective_to=period.last, known_at=known_at
    )
    ours = Counter(
        Movement(entry.get("reference", ""), -entry["amount"])  # money arrives in an asset as a debit
        for entry in entries
        if entry["result"] == "posted"
    )
    return Unmatched(sorted((theirs - ours).elements()), sorted((ours - theirs).elements()))
