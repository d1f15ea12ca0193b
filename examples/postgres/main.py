"""Usage: main.py COMMAND, with DATABASE_URL, BANK and, for a protected bank, RAFTBANK_TOKEN.

init         create the tables
send         send the outbox's requests, until stopped
mirror       copy the bank's payments, until stopped
check        compare the orders, the mirror and the bank
pause        stop sending, before a restore
resend       pause, repeat what the restored bank lacks, and resume
renew ORDER  give a new id to the order at which resend stopped
"""

import logging
import os
import sys
import time
from collections.abc import Callable

import psycopg
from raftbank import Bank, RaftbankError

import check
import mirror
import recovery
import sender
from database import Database, connect, create_tables

POLL_SECONDS = 0.2
RETRY_SECONDS = 1


def repeat(step: Callable[[Database, Bank], bool], url: str, bank: Bank) -> None:
    """Runs a step forever, through any outage of the bank or the database."""
    while True:
        try:
            with connect(url) as db:
                while True:
                    if not step(db, bank):
                        time.sleep(POLL_SECONDS)
        # InternalError includes a read-only database, and a transaction that was ended as idle.
        except (psycopg.OperationalError, psycopg.InternalError, RaftbankError) as error:
            logging.warning("retrying: %s", error)
            time.sleep(RETRY_SECONDS)


def run(arguments: list[str], url: str, bank: Bank) -> None:
    match arguments:
        case ["init"]:
            create_tables(connect(url))
        case ["send"]:
            repeat(sender.send_next, url, bank)
        case ["mirror"]:
            repeat(mirror.copy_page, url, bank)
        case ["check"]:
            differences = check.differences(connect(url), bank)
            print("\n".join(differences) or "the orders, the mirror and the bank agree")
            sys.exit(1 if differences else 0)
        case ["pause"]:
            recovery.pause(connect(url))
        case ["resend"]:
            print("requests resent:", recovery.resend(connect(url), bank))
        case ["renew", order]:
            if not recovery.renew(connect(url), order):
                sys.exit(f"order {order} keeps its id, because resend has not stopped at it")
        case _:
            sys.exit(__doc__)


if __name__ == "__main__":
    if "DATABASE_URL" not in os.environ or "BANK" not in os.environ:
        sys.exit(__doc__)
    try:
        run(sys.argv[1:], os.environ["DATABASE_URL"], Bank(os.environ["BANK"], os.environ.get("RAFTBANK_TOKEN")))
    except (psycopg.Error, RaftbankError, recovery.StoppedError) as error:
        sys.exit(str(error))
