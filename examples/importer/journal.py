"""Turns rows into transactions. It needs no bank, and refuses a value that has two readings."""

import re
from collections import defaultdict
from contextlib import suppress
from dataclasses import dataclass, field
from datetime import UTC, date, datetime
from decimal import Decimal

from table import InputError, Problems, Row

_WHOLE = r"[0-9]*|[1-9][0-9]{0,2}(?:[G][0-9]{3})+|[1-9][0-9]?(?:[G][0-9]{2})+[G][0-9]{3}"
_NUMBER_BY_MARK = {
    mark: re.compile(rf"([-+]?)({_WHOLE})(?:[{mark}]([0-9]*))?".replace("G", group + " '\u2019"))
    for mark, group in [(".", ","), (",", ".")]
}
_POSTING_DATE = re.compile(r"(?:^|[\s,])date:|\[[0-9]+[-/.][0-9][-/.=0-9]*\]")


@dataclass(frozen=True)
class Notation:
    """What the user says about a file that leaves it open."""

    decimal_mark: str | None = None
    date_format: str | None = None
    ignore_posting_dates: bool = False
    real: bool = False  # leave out virtual postings


@dataclass(frozen=True)
class Posting:
    """A debit has a positive amount, and a credit a negative one."""

    line: int
    account: str
    amount: Decimal
    commodity: str


@dataclass(frozen=True)
class Transaction:
    """The adjacent rows with one transaction number. The first one gives the description."""

    line: int
    day: date
    description: str
    postings: list[Posting] = field(default_factory=list)


def read_transactions(rows: list[Row], notation: Notation) -> list[Transaction]:
    """Returns the transactions in the order of the file, without postings of zero."""
    amounts = _Amounts(rows, notation.decimal_mark)
    transactions: dict[str, Transaction] = {}
    problems = Problems()
    for row in rows:
        with problems.at(row.line):
            number = row.cells["transaction"]
            if not number:
                raise InputError("the row has no transaction number")
            day = _read_date(row.cells["date"], notation.date_format)
            transaction = transactions.setdefault(number, Transaction(row.line, day, row.cells["description"]))
            if number != next(reversed(transactions)):
                raise InputError(f"transaction {number!r} began in line {transaction.line}; its rows must be adjacent")
            if day != transaction.day:
                raise InputError(f"transaction {number!r} has two dates, {transaction.day} and {day}")
            if notation.real and re.fullmatch(r"\(.*\)|\[.*\]", row.cells["account"]):
                continue
            if _POSTING_DATE.search(row.cells["posting-comment"]) and not notation.ignore_posting_dates:
                raise InputError("the posting has its own date; --ignore-posting-dates uses that of its transaction")
            if amount := amounts.read(row):
                account = _read_account(row.cells["account"])
                transaction.postings.append(Posting(row.line, account, amount, row.cells["commodity"]))
    problems.check()
    return list(transactions.values())


def _read_account(text: str) -> str:
    if not text:
        raise InputError("the row has no account")
    if text.startswith("(") and text.endswith(")"):
        raise InputError(f"{text!r} is a virtual posting without a counterpart; --real leaves out virtual postings")
    if text.startswith("[") and text.endswith("]"):  # a balanced virtual posting
        return text[1:-1]
    return text


def _read_date(text: str, date_format: str | None) -> date:
    for pattern in [date_format] if date_format else ["%Y-%m-%d", "%Y/%m/%d", "%Y.%m.%d", "%d.%m.%Y"]:
        with suppress(ValueError, re.error):
            return datetime.strptime(text, pattern).replace(tzinfo=UTC).date()
    raise InputError(f"cannot read the date {text!r}; correct it, or give a --date-format such as %d/%m/%Y")


def _readings(text: str) -> dict[str, Decimal]:
    """Returns a number's value for each decimal mark with which it is well-formed."""
    text = text.replace("\N{MINUS SIGN}", "-")
    if text.startswith("(") and text.endswith(")"):
        text = "-" + text[1:-1]
    elif text.endswith("-"):
        text = "-" + text[:-1]
    readings = {}
    for mark, pattern in _NUMBER_BY_MARK.items():
        if match := pattern.fullmatch(text):
            sign, whole, fraction = match.groups("")
            if whole or fraction:
                readings[mark] = Decimal(f"{sign}{re.sub('[^0-9]', '', whole)}.{fraction}")
    return readings


class _Amounts:
    """Reads 1,234 by the other amounts of its commodity: in hledger, each has its own mark."""

    def __init__(self, rows: list[Row], decimal_mark: str | None) -> None:
        self._marks: dict[str, set[str]] = defaultdict(lambda: {decimal_mark} if decimal_mark else set())
        for row in rows:
            for column in "amount", "debit", "credit":
                readings = _readings(row.cells[column])
                if len(readings) == 1:
                    self._marks[row.cells["commodity"]].update(readings)

    def read(self, row: Row) -> Decimal:
        amount = self._number(row, "amount")
        debit = self._number(row, "debit")
        credit = self._number(row, "credit")
        if not row.cells["debit"] and not row.cells["credit"]:
            if not row.cells["amount"]:
                raise InputError("the row has no amount")
            return amount
        if debit < 0 or credit < 0 or (debit and credit):
            raise InputError("a row must have either a debit or a credit, without a sign")
        signed = debit or credit.copy_negate()  # the operator would round to 28 digits
        if row.cells["amount"] and amount != signed:
            raise InputError(f"the amount is {amount:f}, but debit minus credit is {signed:f}")
        return signed

    def _number(self, row: Row, column: str) -> Decimal:
        text = row.cells[column]
        readings = _readings(text or "0")
        values = set(readings.values())
        if not values:
            raise InputError(f"the {column} {text!r} is not a plain number such as -1234.50")
        if len(values) == 1:
            return values.pop()
        marks = self._marks[row.cells["commodity"]]
        if len(marks) != 1:
            advice = "its commodity has both decimal marks" if marks else "give the --decimal-mark"
            raise InputError(f"the {column} {text!r} can mean {min(values)} or {max(values)}; {advice}")
        return readings[min(marks)]
