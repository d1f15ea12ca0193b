"""The shop on Bank. It is a WSGI application, and uses its client before any fork."""

import json
import sys
from contextlib import AbstractContextManager, nullcontext
from wsgiref.types import StartResponse, WSGIEnvironment

import raftbank

import shop

bank, impostor = shop.clients(raftbank.Bank)
bank.get_books()


def _limited(
    seconds: float | None,
) -> tuple[raftbank.Bank, AbstractContextManager[object]]:
    for green in "gevent", "eventlet":
        if green in sys.modules:
            return bank, sys.modules[green].Timeout(seconds)
    return bank.with_options(deadline=seconds), nullcontext()


def handle(order: shop.Json) -> None:
    """Reads the payer's account, and pays."""
    with shop.answering(order) as answer:
        answer["account"] = bank.get_account(order["parts"][0]["from"])["name"]
        client, limit = _limited(order.get("timeout"))
        if order["impostor"]:
            client = impostor
        with limit:
            answer["about"] = client.transfer(order["id"], parts=order["parts"])["id"]


def app(environ: WSGIEnvironment, start_response: StartResponse) -> list[bytes]:
    """Handles the order in a request's body."""
    handle(json.load(environ["wsgi.input"]))
    start_response("204 No Content", [])
    return []
