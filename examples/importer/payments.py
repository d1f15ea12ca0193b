"""Turns transactions into payments whose ids depend on their content, not on their position.

An export numbers its transactions anew each time, so its numbers cannot serve as ids. Any change to
how ids or parts are derived makes the importer refuse the banks that it has filled before.
"""

import base64
import hashlib
import json
import re
from collections import Counter, deque
from collections.abc import Mapping
from dataclasses import dataclass
from fractions import Fraction

from raftbank import Bank, RefusedError, to_decimal
from raftbank.types import BatchTransfer, TransferPart

from accounts import Accounts
from journal import Posting, Transaction
from table import InputError, Problems

# An id is this prefix, 15 characters of a hash, and two digits for the attempt. That is a valid ULID,
# which the bank uses as the payment's key. Unlike other ids, it survives an erasure of the text.
ID_PREFIX = "00B00KS00"
ID_LENGTH = 24  # without the attempt

MAX_AMOUNT = 2**96 - 1
MAX_PARTS = 16
MAX_REFERENCE_LENGTH = 140

Movements = dict[str, Counter[str]]  # debits minus credits in minor units, by currency and account


@dataclass(frozen=True)
class Payment:
    """A transaction, or a balanced piece of one that has too many postings for one transfer."""

    id: str
    transaction: Transaction
    parts: list[TransferPart]

    def transfer(self, attempt: int) -> BatchTransfer:
        """A refusal is final for its id, so attempts are numbered."""
        return {
            "id": f"{self.id}{attempt:02}",
            "effective_date": self.transaction.day.isoformat(),
            "reference": self.transaction.description[:MAX_REFERENCE_LENGTH],
            "parts": self.parts,
        }


class Currencies:
    """Converts amounts by the bank's decimal places. codes has the user's currency for a commodity."""

    def __init__(self, bank: Bank, codes: Mapping[str, str]) -> None:
        self._bank = bank
        self._codes = {"€": "EUR", **codes}  # $, £ and ¥ each stand for several currencies
        self._places: dict[str, int | None] = {}

    def convert(self, posting: Posting) -> tuple[str, int]:
        """Returns the currency and the exact amount in its minor units."""
        code = self._codes.get(posting.commodity, posting.commodity)
        if not re.fullmatch("[A-Z][A-Z0-9]{0,3}", code):
            raise InputError(f"the commodity {code!r} is no currency code; give --currency '{posting.commodity}=CODE'")
        places = self.places(code)
        units = Fraction(posting.amount) * 10**places
        if units.denominator != 1:
            raise InputError(
                f"{posting.amount:f} {code} cannot be booked exactly with {places} decimal places; round it, or if it "
                "comes from a unit price (@), write the total price (@@) or export with hledger's --cost"
            )
        return code, units.numerator

    def places(self, code: str) -> int:
        """Also remembers an unknown currency, which can be in thousands of rows."""
        if code not in self._places:
            try:
                self._places[code] = self._bank.decimal_places(code)
            except RefusedError as error:
                if error.code != "currency_not_found":
                    raise
                self._places[code] = None
        places = self._places[code]
        if places is None:
            raise InputError(f"the bank has no currency {code}; add it to [decimals] in the bank's configuration")
        return places


def make_payments(transactions: list[Transaction], accounts: Accounts, currencies: Currencies) -> list[Payment]:
    """Returns the payments, oldest first. A transaction that changes no balance has none."""
    problems = Problems()
    converted = [_movements(transaction, accounts, currencies, problems) for transaction in transactions]
    problems.check()  # a posting that is left out would also unbalance its transaction

    payments = []
    copies = Counter[str]()  # two coffees on one day are two transactions with the same content
    for transaction, movements in zip(transactions, converted, strict=True):
        with problems.at(transaction.line):
            _check_amounts(movements, currencies)
            parts = [part for code in sorted(movements) for part in _pair(movements[code], code)]
            digest = _digest(transaction.day.isoformat(), transaction.description, parts)
            copies[digest] += 1
            for start in range(0, len(parts), MAX_PARTS):
                payment_id = (ID_PREFIX + _digest(digest, copies[digest], start))[:ID_LENGTH]
                payments.append(Payment(payment_id, transaction, parts[start : start + MAX_PARTS]))
    problems.check()
    return sorted(payments, key=lambda payment: payment.transaction.day)


def _movements(transaction: Transaction, accounts: Accounts, currencies: Currencies, problems: Problems) -> Movements:
    movements: Movements = {}
    for posting in transaction.postings:
        with problems.at(posting.line):
            code, units = currencies.convert(posting)
            movements.setdefault(code, Counter())[accounts.resolve(posting.account)] += units
    return movements


def _check_amounts(movements: Movements, currencies: Currencies) -> None:
    rests = []
    for code, by_account in movements.items():
        if max(map(abs, by_account.values())) > MAX_AMOUNT:
            raise InputError(f"an amount in {code} exceeds the limit of 2^96 - 1 minor units")
        if rest := by_account.total():
            rests.append(f"{to_decimal(rest, currencies.places(code)):f} {code}")
    if rests:
        advice = "; export a conversion with hledger's --infer-equity or --cost" if len(rests) > 1 else ""
        raise InputError(f"the transaction's postings add up to {' and '.join(rests)}, not to zero{advice}")


def _pair(by_account: Mapping[str, int], code: str) -> list[TransferPart]:
    """Matches debits with credits by the order of their names, so the order of rows is irrelevant."""
    left = dict(sorted(by_account.items()))
    credited = deque(account for account in left if left[account] < 0)
    parts: list[TransferPart] = []
    for debited in left:
        while left[debited] > 0:
            amount = min(left[debited], -left[credited[0]])
            parts.append({"from": debited, "to": credited[0], "amount": amount, "currency": code})
            left[debited] -= amount
            left[credited[0]] += amount
            if left[credited[0]] == 0:
                credited.popleft()
    return parts


def _digest(*content: object) -> str:
    """Returns a hash in the alphabet of ULIDs, which has no I, L, O or U."""
    digest = hashlib.sha256(json.dumps(content, sort_keys=True).encode()).digest()
    return base64.b32encode(digest).decode().translate(str.maketrans("ILOU", "0189"))
