"""The connection to PostgreSQL."""

import json
from pathlib import Path

import psycopg
from psycopg.rows import DictRow, dict_row
from psycopg.types.json import set_json_dumps

Database = psycopg.Connection[DictRow]

# Each end drops a connection whose peer has been silent for 18 seconds. By default, PostgreSQL keeps
# the locks of a machine that has lost power for over two hours.
KEEPALIVE_SECONDS = 3
KEEPALIVE_PROBES = 5


def connect(url: str) -> Database:
    """Returns a connection on which each statement commits, except inside `with db.transaction()`."""
    timeout_seconds = KEEPALIVE_SECONDS * (1 + KEEPALIVE_PROBES)
    db = psycopg.connect(
        url,
        autocommit=True,
        row_factory=dict_row,
        client_encoding="UTF8",  # a SQL_ASCII database would otherwise return bytes
        connect_timeout=timeout_seconds,
        keepalives_idle=KEEPALIVE_SECONDS,
        keepalives_interval=KEEPALIVE_SECONDS,
        keepalives_count=KEEPALIVE_PROBES,
        tcp_user_timeout=timeout_seconds * 1000,
    )
    db.execute(
        f"""SET tcp_keepalives_idle = {KEEPALIVE_SECONDS}; SET tcp_keepalives_interval = {KEEPALIVE_SECONDS};
            SET tcp_keepalives_count = {KEEPALIVE_PROBES}; SET tcp_user_timeout = '{timeout_seconds}s'"""
    )
    set_json_dumps(_to_json, db)
    return db


def _to_json(value: object) -> str:
    """Does not escape non-ASCII characters, because a SQL_ASCII database rejects such escapes."""
    return json.dumps(value, ensure_ascii=False)


def create_tables(db: Database) -> None:
    db.execute(Path(__file__).with_name("schema.sql").read_bytes())
