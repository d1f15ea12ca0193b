"""Plays a card network that repeats and reorders its messages, and checks every result. See README.md."""

import argparse
import os
import random
import secrets
from collections import Counter, deque
from dataclasses import replace
from datetime import UTC, datetime

from raftbank import Bank, to_decimal

import expected
from issuer import NETWORK, Answer, Issuer, Kind, Message

TOP_UP = 200_00
OWED_TO_NETWORK = 90_00 + 20_00 + 15_00 + 41_20 + 12_00 + 4_50 - 15_00 + 6_00 + 4_00
FEES = 1_35


def trip(customer: str) -> list[Message]:
    """Returns the messages of one cardholder's trip, in the order in which they were sent."""
    now = datetime.now(UTC)

    def message(merchant: str, kind: Kind, cents: int = 0) -> Message:
        return Message(kind, secrets.token_hex(8), f"{customer}-{merchant}", f"{customer}:eur", now, cents)

    return [
        message("app", "authorization", 0),
        message("parking", "authorization", 8_00),
        replace(message("parking", "authorization", 0), advice=True),
        message("hotel", "authorization", 60_00),
        message("hotel", "increment", 20_00),
        replace(message("hotel", "authorization", 60_00), advice=True),
        message("taxi", "authorization", 30_00),
        replace(message("taxi", "authorization", 25_00), advice=True),
        message("taxi", "reversal"),
        message("jeweller", "authorization", 900_00),
        replace(message("jeweller", "authorization", 900_00), advice=True),
        message("jeweller", "reversal"),
        message("shop", "authorization", 70_00),
        message("shop", "partial-reversal", 10_00),
        replace(message("fuel", "authorization", 75_00), allows_partial=True),
        replace(message("fuel", "authorization", 75_00), advice=True),
        replace(message("airline", "authorization", 12_00), advice=True),
        replace(message("hotel", "increment", 5_00), advice=True),
        replace(message("hotel", "clearing", 90_00), fee=1_35, final=True),
        message("shop", "clearing", 20_00),
        replace(message("shop", "clearing", 15_00), final=True),
        replace(message("fuel", "clearing", 41_20), final=True),
        replace(message("airline", "clearing", 12_00), final=True),
        message("toll", "force-post", 4_50),
        message("shop", "credit", 15_00),
        message("rental", "authorization", 300_00),
        replace(message("rental", "authorization", 300_00), advice=True),
        message("rental", "partial-reversal", 250_00),
        message("rental", "clearing", 6_00),
        replace(message("rental", "clearing", 4_00), final=True),
    ]


def deliver(bank: Bank, messages: list[Message]) -> list[Answer]:
    """Sends a trip's messages to a new wallet, and compares it with expected.py after each."""
    wallet = messages[0].wallet
    issuer = Issuer(bank)
    issuer.open_wallet(wallet, TOP_UP)
    model = expected.Wallet(TOP_UP)
    queue = deque(messages)
    answers = []
    while queue:
        message = queue.popleft()
        answer = issuer.handle(message)
        answers.append(answer)
        if answer.status == "later":
            queue.append(message)
        account = bank.get_account(wallet)
        got = (answer, account["balance"], account["held"])
        want = (model.receive(message), model.balance, model.held)
        assert got == want, f"after {message}: got {got}, expected {want}"
    assert (model.balance, model.held) == (TOP_UP - OWED_TO_NETWORK - FEES, 0)
    return answers


def company_balance(bank: Bank, name: str) -> int:
    """Returns the euro cents in a company account."""
    return bank.get_account(name).get("balances", {}).get("EUR", 0)


def play(bank: Bank, trips: int, chance: random.Random) -> None:
    """Names have a random tag, so that the example can run again in the same bank."""
    tag = "c" + secrets.token_hex(4)
    messages = trip(tag)
    for message, answer in zip(messages, deliver(bank, messages), strict=True):
        merchant = message.authorization.removeprefix(f"{tag}-")
        approved = f" for {to_decimal(answer.approved, 2)}" if answer.approved else ""
        kind = f"{message.kind} advice" if message.advice else message.kind
        print(f"{merchant:10}{kind:21}{to_decimal(message.cents, 2):>7}  {answer.status}{approved}")

    owed_before = company_balance(bank, NETWORK)
    fees_before = company_balance(bank, "@fees")
    statuses = Counter[str]()
    for number in range(trips):
        messages = [message for message in trip(f"{tag}-{number}") for _ in range(chance.randint(1, 3))]
        chance.shuffle(messages)
        statuses.update(answer.status for answer in deliver(bank, messages))
    assert company_balance(bank, NETWORK) - owed_before == trips * OWED_TO_NETWORK
    assert company_balance(bank, "@fees") - fees_before == trips * FEES
    counts = ", ".join(f"{count} {status}" for status, count in sorted(statuses.items()))
    print(f"\n{trips} more trips, duplicated and shuffled: {counts}")
    print(f"Every wallet ended at {to_decimal(TOP_UP - OWED_TO_NETWORK - FEES, 2)}, with nothing held")


def main() -> None:
    """Exits with an error if a result is not the expected one."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("url", nargs="?", default="http://127.0.0.1:9000", help="of the bank's client server")
    parser.add_argument("--trips", type=int, default=8, help="how many shuffled trips to play")
    parser.add_argument("--seed", type=int, default=1, help="chooses the duplicates and the order")
    args = parser.parse_args()
    with Bank(args.url, os.environ.get("RAFTBANK_TOKEN")) as bank:
        play(bank, args.trips, random.Random(args.seed))


if __name__ == "__main__":
    main()
