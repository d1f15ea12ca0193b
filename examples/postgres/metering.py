"""Metered credits, in a bank that was created with --decimals USD=9. See recipes.md."""

from datetime import date, datetime

from raftbank import Bank
from raftbank.types import TransferPart, TransferRequest

import mirror
import outbox
from database import Database

REVENUE = "@revenue:usage"
GRANTS = "@expense:grants"


def set_up(db: Database) -> None:
    outbox.open_company_account(db, REVENUE, "revenue")
    outbox.open_company_account(db, GRANTS, "expense")
    db.execute("CREATE TABLE IF NOT EXISTS low_balances (wallet text PRIMARY KEY)")
    # Overlapping grants would each count the same usage, and too little would expire.
    db.execute(
        """CREATE EXTENSION IF NOT EXISTS btree_gist;
           CREATE TABLE IF NOT EXISTS grants (
               id text PRIMARY KEY REFERENCES orders, wallet text NOT NULL, days daterange NOT NULL,
               CONSTRAINT grants_must_not_overlap EXCLUDE USING gist (wallet WITH =, days WITH &&))"""
    )


def reserve(bank: Bank, order: str, wallet: str, amount: int, *, expires_at: datetime) -> bool:
    """Holds credit for a job. Returns False if its hold has already ended, and raises RefusedError without funds."""
    hold = bank.hold(order, from_=wallet, to=REVENUE, amount=amount, expires_at=expires_at, reference="Reserved credit")
    return hold["status"] == "held"


def charge(db: Database, order: str, wallet: str, amount: int, *, model: str, day: date) -> None:
    """Books usage that has already happened, even if the wallet is frozen or lacks the funds."""
    request: TransferRequest = {
        "parts": [{"from": wallet, "to": REVENUE, "amount": amount}],
        "force": True,
        "effective_date": str(day),
        "reference": f"Usage of {model}",
        "metadata": {"model": model},
    }
    outbox.pay(db, order, request)


def release_charged(db: Database, bank: Bank) -> None:
    """Releases the holds whose charges have committed. It asks the bank, so it finds those that a restore revived."""
    for hold in bank.iter_incoming_holds(REVENUE):
        if db.execute("SELECT FROM outbox WHERE order_id = %s AND state = 'committed'", (hold["id"],)).rowcount:
            bank.release_hold(hold["key"], from_=hold["from"])


def grant(db: Database, order: str, wallet: str, amount: int, *, first_day: date, last_day: date | None = None) -> None:
    """Raises ExclusionViolation if the wallet has another grant on any of these days.

    Without last_day, the grant takes up all later days until it has expired.
    """
    parts: list[TransferPart] = [{"from": GRANTS, "to": wallet, "amount": amount}]
    with db.transaction():
        if not outbox.pay(db, order, {"parts": parts, "effective_date": str(first_day), "reference": "Granted credit"}):
            return
        db.execute(
            "DELETE FROM grants USING outbox WHERE wallet = %s AND order_id = grants.id AND state = 'refused'",
            (wallet,),
        )
        db.execute("INSERT INTO grants VALUES (%s, %s, daterange(%s, %s, '[]'))", (order, wallet, first_day, last_day))


def expire_grant(db: Database, bank: Bank, order: str, last_day: date) -> bool:
    """Takes back what the usage through last_day has left of a grant, once. Returns False if it is too early."""
    if date.fromisoformat(bank.get_books()["today"]) <= last_day:
        return False
    expiry = f"{order}:expiry"
    nothing_to_do = "SELECT FROM outbox WHERE order_id = %s OR (order_id = %s AND state = 'refused')"
    if db.execute(nothing_to_do, (expiry, order)).rowcount:
        return True
    with db.transaction():
        # A restored bank lacks usage until sending resumes. The lock keeps a restore from starting now.
        [sender] = db.execute("SELECT paused FROM sender FOR SHARE")
        unsent = "SELECT FROM outbox WHERE state = 'pending' AND request->>'effective_date' <= %s LIMIT 1"
        if sender["paused"] or db.execute(unsent, (str(last_day),)).rowcount:
            return False
        mirror.catch_up(db, bank)
        db.execute("UPDATE grants SET days = daterange(lower(days), %s, '[]') WHERE id = %s", (last_day, order))
        unused = _unused(db, order, last_day)
        if unused > 0:
            # Later usage may have spent the expired credit. The customer then owes that much.
            outbox.refund(db, expiry, order, {"amount": unused, "force": True, "reference": "Expired credit"})
    return True


def _unused(db: Database, order: str, last_day: date) -> int:
    [granted] = db.execute(
        """SELECT credit - (SELECT coalesce(sum(debit), 0) FROM mirror.postings
                            WHERE account = granted.account AND counterparty = %s
                            AND day BETWEEN granted.day AND %s) AS unused
           FROM mirror.postings AS granted JOIN outbox ON outbox.id = key WHERE order_id = %s AND credit > 0""",
        (REVENUE, last_day, order),
    )
    return int(granted["unused"])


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
