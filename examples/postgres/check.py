"""Compares the mirror with the bank, and the payments with the orders, while payments continue."""

from collections.abc import Iterator

from raftbank import Bank
from raftbank.types import TrialBalance

import mirror
from database import Database


def differences(db: Database, bank: Bank) -> list[str]:
    """Returns a line for each difference."""
    # In this order, the report has all of these requests, and the mirror has all that the report has.
    [sent] = db.execute("SELECT max(turn) AS turn FROM outbox WHERE state = 'committed'")
    report = bank.with_options(deadline=900, timeout=600).get_trial_balance(groups="*")
    mirror.catch_up(db, bank)
    return [*_compare_sums(db, report), *_compare_orders(db, sent["turn"]), *_lost_payments(db), *_unbooked_orders(db)]


def _compare_sums(db: Database, report: TrialBalance) -> Iterator[str]:
    reported = {
        (line["name"], currency.get("currency", "")): (line["debits"], line["credits"])
        for currency in report["currencies"]
        for line in currency["lines"]
    }
    sums = db.execute(
        """SELECT CASE WHEN account ~ '^@' THEN account
                       WHEN account ~ '^[0-9]+$' OR key ~ '^founding-' THEN 'numbered'
                       ELSE '*' END AS line,
                  currency, sum(debit) AS debits, sum(credit) AS credits
           FROM mirror.postings WHERE committed_ns <= %s AND day <= %s GROUP BY line, currency""",
        (mirror.nanoseconds(report["known_at"]), report["to"]),
    )
    mirrored = {(row["line"], row["currency"]): (int(row["debits"]), int(row["credits"])) for row in sums}
    for line in sorted(reported | mirrored):
        in_bank = reported.get(line, (0, 0))
        in_mirror = mirrored.get(line, (0, 0))
        if in_bank != in_mirror:
            yield f"{' '.join(line)}: debits and credits are {in_bank} in the bank, but {in_mirror} in the mirror"


def _compare_orders(db: Database, last_turn: int | None) -> Iterator[str]:
    for row in db.execute(
        """SELECT key FROM mirror.payments WHERE key !~ '^founding-'
           AND NOT EXISTS (SELECT FROM reviewed WHERE reviewed.key = payments.key)
           AND NOT EXISTS (SELECT FROM outbox WHERE outbox.id = key AND state <> 'refused') ORDER BY committed_ns"""
    ):
        yield f"payment {row['key']} has no order"
    for row in db.execute(
        """SELECT order_id FROM outbox WHERE state = 'committed' AND order_id IS NOT NULL AND turn <= %s
           AND NOT EXISTS (SELECT FROM mirror.payments WHERE key = outbox.id) ORDER BY turn""",
        (last_turn,),
    ):
        yield f"order {row['order_id']} was paid, but its payment is missing"


def _lost_payments(db: Database) -> Iterator[str]:
    for row in db.execute("SELECT key, parts, refund_of, hold FROM mirror.lost ORDER BY committed_ns"):
        parts = ", ".join(f"{payer} to {payee} {amount} {currency}" for payer, payee, amount, currency in row["parts"])
        kind = "a transfer"
        if row["refund_of"]:
            kind = f"a refund of {row['refund_of']}"
        elif row["hold"]:
            kind = f"a capture of hold {row['hold']}"
        yield f"payment {row['key']} was lost in a restore: {parts.rstrip()} (in minor units); it was {kind}"


def _unbooked_orders(db: Database) -> Iterator[str]:
    """A request with one of these fields records what has already happened, so a refusal does not settle it."""
    for row in db.execute(
        """SELECT order_id, id, coalesce(refusal, 'cancelled') AS refusal FROM outbox WHERE state = 'refused'
           AND (request @> '{"force": true}' OR request @> '{"overdraw": true}' OR request ? 'effective_date')
           AND NOT EXISTS (SELECT FROM reviewed WHERE key = outbox.id) ORDER BY turn"""
    ):
        yield f"order {row['order_id']} is not booked: payment {row['id']} was refused as {row['refusal']}"
