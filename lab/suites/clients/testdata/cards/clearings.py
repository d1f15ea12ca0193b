"""Sends numbered clearings through the example issuer, each twice. Clearing N is for N units."""

import argparse
import os
import signal
import threading
from concurrent.futures import ThreadPoolExecutor
from datetime import UTC, datetime

from issuer import Issuer, Message
from raftbank import Bank

SENDERS = 32

parser = argparse.ArgumentParser(description=__doc__)
parser.add_argument("url")
parser.add_argument("first", type=int)
parser.add_argument("last", type=int)
parser.add_argument("--route", nargs=2, action="append", help="a wallet and its payee")
parser.add_argument("--stop", type=int, action="append", default=[], help="a process")
parser.add_argument("--seconds", type=float, default=0, help="of the stall")
args = parser.parse_args()


def signal_servers(number: signal.Signals) -> None:
    for pid in args.stop:
        os.kill(pid, number)


def clear(issuer: Issuer, wallet: str, number: int) -> None:
    name = f"{wallet}-{number}"
    time = datetime.now(UTC)
    message = Message("clearing", name, name, wallet, time, number, final=True)
    assert issuer.handle(message).status == "accepted"


with Bank(args.url) as bank, ThreadPoolExecutor(SENDERS) as pool:
    issuers = {wallet: Issuer(bank, payee) for wallet, payee in args.route}
    for wallet, issuer in issuers.items():  # the client server finds the leaders
        clear(issuer, wallet, args.first)
    # The leader still accepts clearings for a moment, but cannot commit them.
    signal_servers(signal.SIGSTOP)
    threading.Timer(args.seconds, signal_servers, [signal.SIGCONT]).start()
    calls = [
        pool.submit(clear, issuer, wallet, number)
        for number in range(args.first, args.last + 1)
        for wallet, issuer in issuers.items()
        for _ in range(2)
    ]
    for call in calls:
        call.result()
