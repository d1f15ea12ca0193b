"""Sends the outbox's requests one at a time, so that they can be repeated in that order after a restore."""

import inspect
import logging
from collections.abc import Iterator
from contextlib import contextmanager
from typing import Any

from psycopg.rows import DictRow
from psycopg.types.json import Jsonb
from raftbank import AlreadyCommittedError, Bank, InvalidArgumentError, RaftbankError, RefusedError, UnavailableError

from database import Database
from outbox import new_id


@contextmanager
def exclusive(db: Database) -> Iterator[None]:
    """Keeps other processes from sending. PostgreSQL releases the lock of one that dies."""
    db.execute("SELECT pg_advisory_lock('outbox'::regclass::bigint)")
    try:
        yield
    finally:
        db.execute("SELECT pg_advisory_unlock('outbox'::regclass::bigint)")


def send_next(db: Database, bank: Bank) -> bool:
    """Sends one request and records its answer. Returns False if there is none, or sending is paused.

    After any exception the request stays pending under its id, and is the next to be sent.
    """
    with exclusive(db):
        row = db.execute(
            """UPDATE outbox SET turn = coalesce(turn, nextval('outbox_turn')), attempts = attempts + 1
               WHERE seq = (SELECT seq FROM outbox WHERE state = 'pending' ORDER BY turn, seq LIMIT 1)
               AND NOT (SELECT paused FROM sender) RETURNING *"""
        ).fetchone()
        if row is None:
            return False
        try:
            answer = call(db, bank, row)
        except InvalidArgumentError as error:
            _record_refusal(db, row, "invalid_request", error)
        except RaftbankError as error:
            if not _is_final(bank, row, error):
                raise
            _record_refusal(db, row, str(error.code), error)
        else:
            _record_commit(db, bank, row, answer)
        return True


def call(db: Database, bank: Bank, row: DictRow) -> Any:
    """Sends a request exactly as it is stored."""
    ids, fields = [row["id"]], row["request"]
    if row["operation"] == "open_company_account":
        ids, fields = [], fields | {"name": row["id"]}
    elif row["operation"] == "refund":
        [payment] = db.execute("SELECT id FROM outbox WHERE order_id = %s", (row["refund_of"],))
        ids.insert(0, payment["id"])
    method = getattr(bank, row["operation"])
    try:
        inspect.signature(method).bind(*ids, **fields)
    except TypeError as error:  # a misspelt or missing field must not block later requests
        raise InvalidArgumentError(str(error)) from error
    return method(*ids, **fields)


def _is_final(bank: Bank, row: DictRow, error: RaftbankError) -> bool:
    if error.code == "amount_ambiguous":
        # It depends only on the request and its payment, and the bank leaves the id unused.
        return True
    if not isinstance(error, RefusedError):
        return False
    if error.problem["retry"] == "new_id":
        return True
    if error.code not in ("invalid_request", "request_too_large", "other_settings"):
        return False
    # The bank does not record these refusals, so they say nothing about an earlier attempt.
    return row["attempts"] == 1 or (row["order_id"] is not None and _cancel(bank, row["id"]))


def _cancel(bank: Bank, id: str) -> bool:
    try:
        bank.cancel_transfer(id)
    except AlreadyCommittedError:
        return False
    return True


def _record_refusal(db: Database, row: DictRow, code: str, error: Exception) -> None:
    logging.warning("%s was refused: %s", row["order_id"] or row["id"], error)
    if code == "timed_out" and row["order_id"] is not None:
        # An outage has used up the id, but nothing is wrong with the order.
        db.execute("UPDATE outbox SET id = %s, attempts = 0 WHERE seq = %s", (new_id(), row["seq"]))
        return
    # The bank may not have this text, and would then never report its erasure.
    db.execute(
        "UPDATE outbox SET state = 'refused', refusal = %s, request = without_text(request) WHERE seq = %s",
        (code, row["seq"]),
    )


def _record_commit(db: Database, bank: Bank, row: DictRow, answer: Any) -> None:
    kept = {field: answer[field] for field in ("parts", "committed_at") if field in answer}
    if row["operation"] == "refund":
        kept["amounts"] = _refunded_amounts(bank, answer["refund_of"], answer["key"])
    db.execute("UPDATE outbox SET state = 'committed', answer = %s WHERE seq = %s", (Jsonb(kept), row["seq"]))


def _refunded_amounts(bank: Bank, payment: str, key: str) -> list[int]:
    """Returns an amount for each part of the payment. A refund's answer leaves out the zeros."""
    for refund in bank.get_transfer(payment).get("refunds", []):
        if refund["key"] == key:
            return refund["amounts"]
    raise UnavailableError(f"payment {payment} does not list its refund {key} yet")
