"""The connection to PostgreSQL."""

from pathlib import Path

import psycopg
from psycopg.rows import DictRow, dict_row

Database = psycopg.Connection[DictRow]


def connect(url: str) -> Database:
    """Returns a connection on which each statement commits, except inside `with db.transaction()`."""
    return psycopg.connect(url, autocommit=True, row_factory=dict_row)


def create_tables(db: Database) -> None:
    db.execute(Path(__file__).with_name("schema.sql").read_bytes())
