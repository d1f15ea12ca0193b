"""The application of every Python host. hosts_test.go describes its orders and answers."""

import json
import os
from collections.abc import Iterator
from contextlib import contextmanager
from typing import Any

import raftbank

Json = dict[str, Any]


def clients[Client: (raftbank.Bank, raftbank.AsyncBank)](
    kind: type[Client],
) -> tuple[Client, Client]:
    """Returns clients of the bank, and of a server with another key."""
    token = os.environ["RAFTBANK_TOKEN"]
    options: Json = {"combine_transfers": True} if "COMBINE" in os.environ else {}
    bank = kind(os.environ["BANK"], token, deadline=240, **options)
    options["ca_file"] = os.environ["CA_FILE"]
    return bank, kind(os.environ["IMPOSTOR"], token, **options)


def orders() -> list[Json]:
    """Returns the orders of a host that is not a web server."""
    with open(os.environ["ORDERS"]) as file:
        return list(json.load(file))


@contextmanager
def answering(order: Json) -> Iterator[Json]:
    """Records what the application learns about an order."""
    answer = {"id": order["id"], "outcome": "committed"}
    try:
        yield answer
    except raftbank.RefusedError as error:
        answer |= {"outcome": "refused", "about": error.problem["id"]}
    except raftbank.UnverifiedServerError:
        answer["outcome"] = "unverified"
    except raftbank.UnknownOutcomeError:
        answer["outcome"] = "unknown"
    except raftbank.UnavailableError:
        answer["outcome"] = "unsent"
    except BaseException as error:  # noqa: BLE001 - each host interrupts with its own type
        answer["outcome"] = _interruption(error.__cause__ or error)
    with open(os.environ["ANSWERS"], "a") as file:
        file.write(json.dumps(answer) + "\n")


def _interruption(error: BaseException) -> str:
    if type(error).__name__ not in ("CancelledError", "Timeout"):
        return repr(error)
    notes = str(getattr(error, "__notes__", ""))
    return "unsent" if "sent nothing" in notes else "unknown"
