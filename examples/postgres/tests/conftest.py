import os
import secrets
import tempfile
from contextlib import ExitStack

import pytest
from raftbank.testing import temporary_bank

import outbox
from database import connect, create_tables
from servers import Postgres, reserve_port
from steps import pay, send_all


def pytest_addoption(parser):
    parser.addoption("--orders", type=int, default=200, help="the number of orders in the disaster test")
    parser.addoption("--jobs", type=int, default=60, help="the number of metered jobs in the disaster test")


def pytest_configure():
    """Keeps the settings of the developer's own bank and database out of the tests."""
    for name in list(os.environ):
        if name.startswith(("PG", "RAFTBANK_")) and name != "RAFTBANK_PROGRAM":
            del os.environ[name]


@pytest.fixture(scope="session")
def postgres():
    with ExitStack() as stack:
        # The socket needs a short path, which another user can reach.
        directory = stack.enter_context(tempfile.TemporaryDirectory(dir="/tmp"))
        yield stack.enter_context(Postgres(directory, reserve_port(stack)))


@pytest.fixture
def url(postgres):
    name = f"test_{secrets.token_hex(8)}"
    with connect(postgres.url()) as db:
        db.execute(f"CREATE DATABASE {name}")
    return postgres.url(name)


@pytest.fixture
def bank():
    with temporary_bank(clusters=1, empty=True, decimals={"USD": 9}) as bank:
        yield bank


@pytest.fixture
def restored():
    """Stands for a bank that was restored from a backup without any account."""
    with temporary_bank(clusters=1, empty=True) as bank:
        yield bank


@pytest.fixture
def db(url, bank):
    """A database whose outbox has opened two accounts, and paid 100 to ana."""
    with connect(url) as db:
        create_tables(db)
        outbox.open_account(db, "ana", {"currency": "EUR", "metadata": {"name": "private"}})
        outbox.open_account(db, "shop", {"currency": "EUR"})
        pay(db, "top-up", "@world ana 100")
        send_all(db, bank)
        yield db
