"""Receives the webhooks of "raftbank webhook": verify, store once, and only then answer 2xx."""

import json
import sqlite3
from contextlib import closing
from http import HTTPStatus
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path

from standardwebhooks.webhooks import Webhook, WebhookVerificationError

from bank import Transfer

MAX_BODY_BYTES = 64 * 1024


class Inbox:
    """The events received so far. An event can arrive twice, so its id is the primary key."""

    def __init__(self, path: Path) -> None:
        self._path = path
        self._execute("CREATE TABLE IF NOT EXISTS events (id TEXT PRIMARY KEY, body TEXT NOT NULL)")

    def add(self, event_id: str, body: str) -> None:
        self._execute("INSERT OR IGNORE INTO events VALUES (?, ?)", event_id, body)

    def payments(self) -> list[Transfer]:
        events = [json.loads(body) for (body,) in self._execute("SELECT body FROM events ORDER BY rowid")]
        return [event["transfer"] for event in events if event["type"] == "committed"]

    def _execute(self, statement: str, *values: str) -> list[tuple[str]]:
        with closing(sqlite3.connect(self._path)) as db, db:
            return db.execute(statement, values).fetchall()


def listen(port: int, secret: str, inbox: Inbox) -> ThreadingHTTPServer:
    """Returns a server on the loopback interface. Call its serve_forever."""
    webhook = Webhook(secret)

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
            try:  # on the bytes as they arrived; it also refuses an old timestamp
                webhook.verify(body, dict(self.headers.items()))
            except WebhookVerificationError:
                return HTTPStatus.UNAUTHORIZED
            inbox.add(self.headers["webhook-id"], body.decode())
            return HTTPStatus.NO_CONTENT

        def log_request(self, code: int | str = "-", size: int | str = "-") -> None:
            """Keeps the output of the example short."""

    return ThreadingHTTPServer(("127.0.0.1", port), Handler)
