"""Faults and settings of PostgreSQL, and the upgrade of its tables."""

import ctypes
import secrets
import select
import socket
import struct
from pathlib import Path

import pytest

import check
import database
import main
import mirror
import outbox
import sender
from database import connect, create_tables
from servers import wait_until
from steps import balances, column, pay, send_all

SO_ATTACH_FILTER = 26
BPF_RETURN = 6


class DoneError(Exception):
    """Ends main.repeat."""


def lose_power(db):
    """Makes a connection fall silent without closing: it sends no probes, and drops every packet."""
    drop_all = ctypes.create_string_buffer(struct.pack("HBBI", BPF_RETURN, 0, 0, 0))
    with socket.fromfd(db.fileno(), socket.AF_INET, socket.SOCK_STREAM) as connection:
        connection.setsockopt(socket.SOL_SOCKET, socket.SO_KEEPALIVE, 0)
        connection.setsockopt(socket.SOL_SOCKET, SO_ATTACH_FILTER, struct.pack("HP", 1, ctypes.addressof(drop_all)))


def test_lock_of_a_dead_machine_is_freed(db, url, bank, monkeypatch):
    monkeypatch.setattr(database, "KEEPALIVE_SECONDS", 1)
    monkeypatch.setattr(database, "KEEPALIVE_PROBES", 1)
    password = secrets.token_hex()
    db.execute(f"ALTER ROLE test PASSWORD '{password}'")
    with connect(f"{url} host=127.0.0.1 password={password}") as dead:
        dead.execute("SELECT pg_advisory_lock('outbox'::regclass::bigint)")
        lose_power(dead)
        pay(db, "sale", "ana shop 10")
        db.execute("SET lock_timeout = '60s'")
        send_all(db, bank)
    assert balances(bank) == {"ana": 90, "shop": 10}


def make_read_only(db):
    db.execute("SET default_transaction_read_only = on")


def idle_in_transaction(db):
    db.execute("BEGIN; SET idle_in_transaction_session_timeout = 1")
    with socket.fromfd(db.fileno(), socket.AF_UNIX, socket.SOCK_STREAM) as connection:
        wait_until(lambda: select.select([connection], [], [], 0)[0], "the end of the session")
    db.execute("SELECT")


@pytest.mark.parametrize("fault", [make_read_only, idle_in_transaction])
def test_sender_and_mirror_reconnect(db, url, bank, monkeypatch, fault):
    monkeypatch.setattr(main, "RETRY_SECONDS", 0)
    pay(db, "sale", "ana shop 10")
    for work in (sender.send_next, mirror.copy_page):
        faults = [fault]

        def step(db, bank, work=work, faults=faults):
            if faults:
                faults.pop()(db)
            work(db, bank)
            raise DoneError

        with pytest.raises(DoneError):
            main.repeat(step, url, bank)
    assert column(db, "SELECT balance FROM mirror.balances WHERE account = 'shop'") == [10]


def test_database_without_an_encoding(postgres, bank):
    with connect(postgres.url()) as db:
        db.execute("CREATE DATABASE ascii ENCODING SQL_ASCII TEMPLATE template0")
    with connect(postgres.url("ascii")) as db:
        create_tables(db)
        outbox.open_account(db, "ana", {"currency": "EUR"})
        pay(db, "für Ana", "@world ana 100", reference="Grüße", metadata={"gift": "🎁"})
        send_all(db, bank)
        assert check.differences(db, bank) == []
        assert column(db, "SELECT reference, metadata FROM mirror.payments") == ["Grüße", {"gift": "🎁"}]


def test_upgrade_gives_the_current_tables(db):
    layout = """SELECT (table_schema, table_name, column_name, data_type, is_nullable)::text
                FROM information_schema.columns WHERE table_schema IN ('public', 'mirror')
                UNION SELECT indexdef FROM pg_indexes WHERE schemaname IN ('public', 'mirror') ORDER BY 1"""
    current = column(db, layout)
    db.execute("DROP TABLE mirror.lost; ALTER TABLE outbox DROP COLUMN terms")
    db.execute((Path(__file__).parent.parent / "upgrade.sql").read_bytes())
    assert column(db, layout) == current
    assert not pay(db, "top-up", "@world ana 100")
