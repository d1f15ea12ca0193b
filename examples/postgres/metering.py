"""Metered credits, in a bank that was created with --decimals USD=9. See recipes.md."""

from datetime import date

from raftbank import Bank
from raftbank.types import TransferPart

import mirror
import outbox
from database import Database

REVENUE = "@revenue:usage"
GRANTS = "@expense:grants"


def set_up(db: Database) -> None:
    outbox.open_company_account(db, REVENUE, "revenue")
    outbox.open_company_account(db, GRANTS, "expense")
    db.execute("CREATE TABLE IF NOT EXISTS low_balances (wallet text PRIMARY KEY)")


def charge(db: Database, order: str, wallet: str, amount: int, *, model: str, day: date) -> None:
    """Books usage that has already happened, so it may overdraw the wallet."""
    parts: list[TransferPart] = [{"from": wallet, "to": REVENUE, "amount": amount}]
    outbox.pay(db, order, {"parts": parts, "overdraw": True, "effective_date": str(day), "metadata": {"model": model}})


def grant(db: Database, order: str, wallet: str, amount: int, *, first_day: date) -> None:
    parts: list[TransferPart] = [{"from": GRANTS, "to": wallet, "amount": amount}]
    outbox.pay(db, order, {"parts": parts, "effective_date": str(first_day)})


def expire_grant(db: Database, bank: Bank, order: str, last_day: date) -> bool:
    """Takes back what the usage through last_day has left of a grant, once. Returns False if it is too early."""
    if date.fromisoformat(bank.get_books()["today"]) <= last_day:
        return False
    unsent = "SELECT FROM outbox WHERE state = 'pending' AND request->>'effective_date' <= %s LIMIT 1"
    if db.execute(unsent, (str(last_day),)).rowcount:
        return False
    mirror.catch_up(db, bank)
    [granted] = db.execute(
        """SELECT credit - (SELECT coalesce(sum(debit), 0) FROM mirror.postings
                            WHERE account = granted.account AND counterparty = %s
                            AND day BETWEEN granted.day AND %s) AS unused
           FROM mirror.postings AS granted JOIN outbox ON outbox.id = key WHERE order_id = %s AND credit > 0""",
        (REVENUE, last_day, order),
    )
    if granted["unused"] > 0:
        # Later usage may have spent the expired credit. The customer then owes that much.
        outbox.refund(db, f"{order}:expiry", order, {"amount": int(granted["unused"]), "overdraw": True})
    return True


def newly_low(db: Database, threshold: int) -> list[str]:
    """Returns the wallets that have fallen below a threshold since the last call."""
    rows = db.execute(
        """WITH low AS (SELECT account FROM mirror.balances WHERE account ~ ':wallet$' AND balance < %s),
                recovered AS (DELETE FROM low_balances WHERE wallet NOT IN (TABLE low))
           INSERT INTO low_balances TABLE low ON CONFLICT DO NOTHING RETURNING wallet""",
        (threshold,),
    )
    return [row["wallet"] for row in rows]


def usage_by(db: Database, field: str, wallet: str, days: tuple[date, date]) -> dict[str | None, int]:
    """Adds up the charges from the first day through the last, less their refunds, by a field of their metadata."""
    rows = db.execute(
        """SELECT charge.metadata->>%s AS value, sum(debit - credit) AS amount FROM mirror.postings
           LEFT JOIN mirror.payments AS charge ON charge.key = coalesce(postings.refund_of, postings.key)
           WHERE account = %s AND counterparty = %s AND day BETWEEN %s AND %s GROUP BY value""",
        (field, wallet, REVENUE, *days),
    )
    return {row["value"]: int(row["amount"]) for row in rows}
