"""Shorthand for the tests."""

from contextlib import contextmanager
from unittest.mock import patch

import pytest
from raftbank import UnknownOutcomeError

import outbox
import sender


def parts(text):
    """Reads parts such as "ana shop 10, shop @fees 1"."""
    return [
        {"from": payer, "to": payee, "amount": amount if amount == "all" else int(amount)}
        for payer, payee, amount in map(str.split, text.split(","))
    ]


def pay(db, order, text, **fields):
    return outbox.pay(db, order, {"parts": parts(text), **fields})


def send_all(db, bank):
    while sender.send_next(db, bank):
        pass


def row(db, order):
    return db.execute("SELECT * FROM outbox WHERE order_id = %s", (order,)).fetchone()


def column(db, query):
    return [value for found in db.execute(query) for value in found.values()]


def balances(bank):
    return {account["name"]: account["balance"] for account in bank.iter_accounts()}


@contextmanager
def lost_answer(bank):
    """The next transfer reaches the bank, and ends the block with an unknown outcome."""
    transfer = bank.transfer

    def lose(id, **request):
        transfer(id, **request)
        raise UnknownOutcomeError("the answer was lost")

    with patch.object(bank, "transfer", lose), pytest.raises(UnknownOutcomeError):
        yield
