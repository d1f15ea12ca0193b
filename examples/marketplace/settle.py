"""Pays each shop the balance of its sales account: @sales:bakery pays bakery:eur, bakery:usd and so on.

Run it from cron, at any interval. It keeps no state outside the bank, so a run may crash, be late, or
overlap another. The attempts for an account and currency are numbered, and each number pays at most
once. A run uses the next number only when the last one is final, and reads a balance that includes it.
"""

import argparse
import bisect
import os
import sys
import time
from dataclasses import dataclass
from datetime import UTC, datetime, timedelta

from raftbank import AlreadyCommittedError, Bank, RaftbankError, RefusedError
from raftbank.types import Transfer

PREFIX = "@sales:"
FINAL_WITHIN_SECONDS = 30
CONFLICT_TRIES = 5


class NotSettledError(Exception):
    """The balance stays in the sales account for the next run."""


@dataclass(frozen=True)
class Settlement:
    """The attempts to pay out one currency of a sales account."""

    bank: Bank
    account: str
    account_number: str  # a name could be too long for an id
    currency: str

    def run(self) -> Transfer | None:
        """Returns the payment, or None if the shop is owed nothing. An overlapping run may return it too."""
        shop = f"{self.account.removeprefix(PREFIX)}:{self.currency.lower()}"
        for _ in range(CONFLICT_TRIES):
            number = self._next_number()
            amount = self._final_balance(self._time_after_attempts(number))
            if amount <= 0:  # later sales cover the refunds first
                return None
            try:
                return self.bank.transfer(
                    self._id(number),
                    parts=[{"from": self.account, "to": shop, "amount": amount, "currency": self.currency}],
                    reference="Settlement of sales",
                )
            except RefusedError as error:
                if error.code != "id_conflict":  # otherwise another run has used the number
                    raise
        raise NotSettledError("other runs keep settling this account")

    def _id(self, number: int) -> str:
        return f"settle:{self.account_number}:{self.currency}:{number}"

    def _is_unused(self, number: int) -> bool:
        try:
            self.bank.get_transfer(self._id(number))
        except RefusedError as error:
            if error.problem["status"] != 404:
                raise
            return True
        return False

    def _next_number(self) -> int:
        """Numbers begin at 1 and have no gaps, so a binary search finds the first unused one."""
        bound = 1
        while not self._is_unused(bound):
            bound *= 2
        return bisect.bisect_left(range(bound), True, lo=bound // 2 + 1, key=self._is_unused)

    def _time_after_attempts(self, next_number: int) -> datetime:
        """Returns a time that includes all earlier attempts, even if this machine's clock is slow."""
        now = datetime.now(UTC)
        for number in reversed(range(1, next_number)):
            attempt = self.bank.get_transfer(self._id(number))
            if attempt["status"] != "committed" and number == next_number - 1:
                attempt = self._make_final(number)
            if attempt["status"] == "committed":
                # The bank counts nanoseconds, which datetime drops.
                return max(now, datetime.fromisoformat(attempt["committed_at"]) + timedelta(microseconds=1))
        return now

    def _make_final(self, number: int) -> Transfer:
        """Only a cancellation rules out that another run's request still commits under a number."""
        try:
            return self.bank.cancel_transfer(self._id(number))
        except AlreadyCommittedError:
            return self.bank.get_transfer(self._id(number))

    def _final_balance(self, at: datetime) -> int:
        """The current balance adds up the clusters at different moments. That of a final time is exact."""
        deadline = time.monotonic() + FINAL_WITHIN_SECONDS
        while (then := self.bank.get_account(self.account, at=at)).get("provisional"):
            if time.monotonic() > deadline:
                raise NotSettledError(f"the balance at {at} is not final: check the clocks, and raftbank in-doubt")
            time.sleep(0.1)
        return then.get("balances", {}).get(self.currency, 0)


def settle_all(bank: Bank) -> bool:
    """Returns whether every shop was settled. One shop's refusal does not hold up the others."""
    complete = True
    for account in bank.get_books()["accounts"]:
        name = account["name"]
        if not name.startswith(PREFIX) or account["type"] != "liability":
            continue
        if not account.get("payout"):
            print(
                f"warning: a shop with no_debits can pass its sales on to {name}, which is not a payout account. "
                f'To stop that, run: raftbank account set "{name}" --payout true',
                file=sys.stderr,
            )
        for currency in bank.get_account(name).get("balances", {}):
            try:
                if paid := Settlement(bank, name, account["account"], currency).run():
                    part = paid["parts"][0]
                    print(f"{paid['id']}: {name} paid {part['to']} {part['amount']} minor units of {currency}")
            except (RefusedError, NotSettledError) as error:
                print(f"{name} is not settled in {currency}: {error}", file=sys.stderr)
                complete = False
    return complete


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("url", nargs="?", default="http://127.0.0.1:9000", help="of the bank's client server")
    url = parser.parse_args().url
    try:
        complete = settle_all(Bank(url, os.environ.get("RAFTBANK_TOKEN")))
    except RaftbankError as error:
        sys.exit(f"the run has stopped, and is safe to repeat: {error}")
    sys.exit(0 if complete else 1)


if __name__ == "__main__":
    main()
