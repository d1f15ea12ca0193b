"""Receives the webhooks of "raftbank webhook": verify, store once, and only then answer 2xx."""

import json
import sqlite3
from collections.abc import Mapping
from contextlib import closing
from http import HTTPStatus
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path

from raftbank import WebhookVerificationError, verify_webhook
from raftbank.types import Event, Transfer

MAX_BODY_BYTES = 64 * 1024


class Inbox:
    """The events received so far, without duplicates.

    Committed events are duplicates if their owner and the transfer's key are equal, because a payment
    that is resent after a restore gets a new event id. Other events are duplicates if their owner and
    event id are equal. The owner counts because each owner gets its own view of the same event.
    """

    def __init__(self, path: Path) -> None:
        self._path = path
        self._execute("CREATE TABLE IF NOT EXISTS events (owner TEXT, id TEXT, body TEXT, PRIMARY KEY (owner, id))")

    def add(self, owner: str, event: Event) -> None:
        identity = event["transfer"]["key"] if event["type"] == "committed" else event["id"]
        self._execute("INSERT OR IGNORE INTO events VALUES (?, ?, ?)", owner, identity, json.dumps(event))

    def events(self, owner: str = "") -> list[Event]:
        rows = self._execute("SELECT body FROM events WHERE owner = ? ORDER BY rowid", owner)
        return [json.loads(body) for (body,) in rows]

    def payments(self, owner: str = "") -> list[Transfer]:
        return [event["transfer"] for event in self.events(owner) if event["type"] == "committed"]

    def _execute(self, statement: str, *values: str) -> list[tuple[str]]:
        with closing(sqlite3.connect(self._path)) as db, db:
            return db.execute(statement, values).fetchall()


def listen(port: int, secrets: Mapping[str, str], inbox: Inbox) -> ThreadingHTTPServer:
    """Returns a server on the loopback interface. Call its serve_forever.

    Each owner's endpoint posts to /OWNER and has its own secret, because the path is not signed.
    An endpoint without an owner posts to /, and its secret is secrets[""].
    """

    class Handler(BaseHTTPRequestHandler):
        timeout = 10

        def do_POST(self) -> None:
            self.send_response(self.receive())
            self.end_headers()

        def receive(self) -> HTTPStatus:
            length = self.headers.get("Content-Length", "")
            if not length.isdecimal() or int(length) > MAX_BODY_BYTES:
                return HTTPStatus.BAD_REQUEST
            body = self.rfile.read(int(length))
            owner = self.path.removeprefix("/")
            if owner not in secrets:
                return HTTPStatus.NOT_FOUND
            try:  # on the bytes as they arrived; it also refuses an old timestamp
                event = verify_webhook(body, dict(self.headers.items()), secrets[owner])
            except WebhookVerificationError:
                return HTTPStatus.UNAUTHORIZED
            inbox.add(owner, event)
            return HTTPStatus.NO_CONTENT

        def log_request(self, code: int | str = "-", size: int | str = "-") -> None:
            """Keeps the output of the example short."""

    return ThreadingHTTPServer(("127.0.0.1", port), Handler)
