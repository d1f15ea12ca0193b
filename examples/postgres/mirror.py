"""Copies the bank's payments from the event feed into the schema mirror."""

import logging
import re
from datetime import datetime

from psycopg.types.json import Jsonb
from raftbank import Bank, IncompleteError, RefusedError
from raftbank.types import ErasedText, Transfer

from database import Database

# PostgreSQL reads these names as abbreviations, which have no summer time.
ZONE_ALIASES = {"CET": "Europe/Brussels", "MET": "Europe/Brussels", "EET": "Europe/Athens", "WET": "Europe/Lisbon"}


def copy_page(db: Database, bank: Bank) -> bool:
    """Stores a page and its position in one transaction. Returns True if more may follow.

    Raises IncompleteError if it has caught up, except with a cluster that does not answer.
    """
    with db.transaction():
        [feed] = db.execute("SELECT position FROM mirror.feed FOR UPDATE")
        try:
            page = bank.list_events(after=feed["position"], types=["committed", "text_erased"])
        except RefusedError as error:
            if error.code != "other_bank":
                raise
            # No event says which payments were lost, so `resume` is of no use here.
            logging.warning("the bank has lost events or was replaced; rebuilding the mirror")
            _start_rebuild(db)
            return True
        if feed["position"] is None:
            _copy_founding_balances(db, bank)
        _copy_chart(db, bank)
        for event in page["events"]:
            if event["type"] == "committed":
                _store(db, event["transfer"])
            else:
                _erase(db, event["erased"])
        db.execute("UPDATE mirror.feed SET position = %s", (page["next"],))
    if page.get("silent") and not page.get("more"):
        raise IncompleteError(f"the mirror may lack payments of {', '.join(page['silent'])}")
    return page.get("more", False)


def catch_up(db: Database, bank: Bank) -> None:
    while copy_page(db, bank):
        pass


def nanoseconds(time: str) -> int:
    """Converts a time of the bank to Unix nanoseconds. datetime alone keeps only microseconds."""
    seconds = int(datetime.fromisoformat(time).replace(microsecond=0).timestamp())
    fraction = re.search(r"\.(\d+)", time)
    return seconds * 10**9 + (int(fraction[1].ljust(9, "0")) if fraction else 0)


def _start_rebuild(db: Database) -> None:
    """Sets aside the payments that the outbox cannot repeat, because this may be their only copy."""
    db.execute(
        """INSERT INTO mirror.lost
           SELECT payments.*, jsonb_agg(jsonb_build_array(payer, payee, amount, currency) ORDER BY part)
           FROM mirror.payments JOIN mirror.parts USING (key) WHERE key !~ '^founding-'
           AND NOT EXISTS (SELECT FROM outbox WHERE outbox.id = key AND state <> 'refused') GROUP BY payments.key"""
    )
    db.execute("TRUNCATE mirror.payments, mirror.parts, mirror.chart")
    db.execute("UPDATE mirror.feed SET position = NULL")


def _store(db: Database, payment: Transfer) -> None:
    key = payment["key"]
    metadata = {_storable(name): _storable(value) for name, value in payment.get("metadata", {}).items()}
    added = db.execute(
        """INSERT INTO mirror.payments VALUES (%s, %s, %s, %s, %s, %s, %s, %s) ON CONFLICT (key) DO NOTHING
           RETURNING EXISTS (SELECT FROM mirror.erased WHERE erased.key = payments.key) AS erased""",
        (
            key,
            nanoseconds(payment["committed_at"]),
            payment.get("effective_date"),
            payment.get("refund_of"),
            payment.get("hold"),
            payment["id"],
            _storable(payment.get("reference", "")) or None,
            Jsonb(metadata) if metadata else None,
        ),
    ).fetchone()
    if added is None:
        return
    parts = [(part["from"], part["to"], part["amount"], part.get("currency", "")) for part in payment["parts"]]
    for number, part in enumerate(parts):
        db.execute("INSERT INTO mirror.parts VALUES (%s, %s, %s, %s, %s, %s)", (key, number, *part))
    # The key is not enough: a restored bank accepts a lost payment's id for another payment.
    db.execute(
        """DELETE FROM mirror.lost WHERE key = %s AND parts = %s
           AND refund_of IS NOT DISTINCT FROM %s AND hold IS NOT DISTINCT FROM %s""",
        (key, Jsonb(parts), payment.get("refund_of"), payment.get("hold")),
    )
    if added["erased"]:
        _erase(db, {"kind": "transfer", "key": key})


def _storable(text: str) -> str:
    """Replaces NUL, which the bank accepts and PostgreSQL does not."""
    return text.replace("\0", "\N{REPLACEMENT CHARACTER}")


def _erase(db: Database, erased: ErasedText) -> None:
    """Also erases the outbox's copy, which a resend would otherwise bring back."""
    subject = erased.get("key") or erased.get("name")
    db.execute("UPDATE outbox SET request = without_text(request) WHERE id = %s", (subject,))
    _erase_lost(db, erased)
    if erased["kind"] == "transfer":
        db.execute("INSERT INTO mirror.erased VALUES (%s) ON CONFLICT DO NOTHING", (subject,))
        db.execute("UPDATE mirror.payments SET id = key, reference = NULL, metadata = NULL WHERE key = %s", (subject,))


def _erase_lost(db: Database, erased: ErasedText) -> None:
    """The bank does not know a lost payment, so no event names it, or says whom an erasure was for.

    This erases the text of all lost payments of the customers that the event concerns.
    """
    db.execute(
        """WITH concerned (account) AS (
               SELECT unnest(ARRAY[payer, payee]) FROM mirror.parts WHERE key = %(subject)s UNION SELECT %(subject)s)
           UPDATE mirror.lost SET id = key, reference = NULL, metadata = NULL
           WHERE key = %(subject)s OR EXISTS (
               SELECT FROM concerned, jsonb_array_elements(lost.parts) AS part
               WHERE account !~ '^@' AND account IN (part ->> 0, part ->> 1))""",
        {"subject": erased.get("key") or erased.get("name") or erased.get("account")},
    )


def _copy_chart(db: Database, bank: Bank) -> None:
    """The chart of accounts and the time zone have no events."""
    books = bank.get_books()
    zone = books["time_zone"]
    db.execute("UPDATE mirror.feed SET time_zone = %s", (ZONE_ALIASES.get(zone, zone),))
    db.execute(
        """INSERT INTO mirror.chart SELECT * FROM jsonb_to_recordset(%s) AS accounts (name text, type text)
           EXCEPT TABLE mirror.chart ON CONFLICT (account) DO UPDATE SET type = excluded.type""",
        (Jsonb(books["accounts"]),),
    )


def _copy_founding_balances(db: Database, bank: Bank) -> None:
    """These have no events either. The journal begins with their sum for each cluster, without a key."""
    for number, entry in enumerate(bank.list_journal(limit=1000)["payments"]):
        if "key" in entry:
            continue
        key = f"founding-{number}"
        debit, credit = entry["postings"]
        db.execute("INSERT INTO mirror.payments VALUES (%s, %s)", (key, nanoseconds(entry["committed_at"])))
        db.execute(
            "INSERT INTO mirror.parts VALUES (%s, 0, %s, %s, %s, %s)",
            (key, debit["account"], credit["account"], debit["amount"], debit.get("currency", "")),
        )
