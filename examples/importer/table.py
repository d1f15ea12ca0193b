"""Finds the rows and columns of a CSV file, whatever its encoding and separator."""

import codecs
import csv
import io
import re
import unicodedata
from collections.abc import Iterator, Mapping
from contextlib import contextmanager, suppress
from dataclasses import dataclass

# The headers by which each column is recognized. Other columns are ignored.
HEADERS = {
    "transaction": ("txnidx", "transaction", "transaction id", "entry", "journal number"),
    "date": ("date",),
    "account": ("account", "account name"),
    "amount": ("amount",),
    "debit": ("debit",),
    "credit": ("credit",),
    "commodity": ("commodity", "currency"),
    "description": ("description", "narration"),
    "posting-comment": ("posting comment",),
}
MAX_TITLE_LINES = 20


class InputError(Exception):
    """The file cannot be booked as it is. Each argument describes one problem."""


class Problems:
    """Collects problems, so that one run reports many. A cause is reported at its first line."""

    def __init__(self) -> None:
        self._lines: dict[str, int] = {}

    @contextmanager
    def at(self, line: int) -> Iterator[None]:
        """Records an InputError of the block, and continues after it."""
        try:
            yield
        except InputError as error:
            self._lines.setdefault(str(error), line)

    def check(self) -> None:
        """Raises all that has been recorded."""
        if self._lines:
            raise InputError(*(f"line {line}: {cause}" for cause, line in self._lines.items()))


@dataclass(frozen=True)
class Row:
    """A row has a cell for each key of HEADERS. It is empty if the file lacks that column."""

    line: int
    cells: dict[str, str]


def decode(data: bytes, encoding: str | None) -> str:
    """Returns a file's text. Only Unicode is detected, because code pages look alike."""
    if data.startswith((b"PK\x03\x04", b"\xd0\xcf\x11\xe0")):
        raise InputError("the file is a workbook or an archive; save it as CSV")
    if data.startswith((codecs.BOM_UTF32_LE, codecs.BOM_UTF32_BE)):
        encoding = "utf-32"
    elif data.startswith((codecs.BOM_UTF16_LE, codecs.BOM_UTF16_BE)):
        encoding = "utf-16"
    elif data.startswith(codecs.BOM_UTF8) or not encoding:
        encoding = "utf-8"
    try:
        text = data.decode(encoding)
    except LookupError:
        raise InputError(f"--encoding: {encoding!r} is not a text encoding") from None
    except UnicodeDecodeError as error:
        line = data.count(b"\n", 0, error.start) + 1
        raise InputError(f"line {line}: the text is not {encoding}; give its --encoding, such as cp1252") from None
    if "\0" in text:
        line = text.count("\n", 0, text.index("\0")) + 1
        raise InputError(
            f"line {line}: the text has a NUL character; remove it or give its --encoding, such as utf-16-le"
        )
    return unicodedata.normalize("NFC", text.removeprefix("\ufeff"))


def read_rows(text: str, headers: Mapping[str, str]) -> list[Row]:
    """Returns the rows below the header. headers replaces entries of HEADERS."""
    if unknown := headers.keys() - HEADERS.keys():
        raise InputError(f"--column: {min(unknown)!r} is not one of {', '.join(HEADERS)}")
    lines = io.StringIO(text, newline=None).readlines()
    start, separator, columns = _find_header(lines, headers)
    reader = csv.reader(lines[start:], delimiter=separator, skipinitialspace=True, strict=True)
    width = len(next(reader))
    rows = []
    problems = Problems()
    line = start + 2
    try:
        for record in reader:
            cells = [" ".join(cell.split()) for cell in record]
            if any(cells):
                with problems.at(line):
                    if len(cells) != width:
                        raise InputError(f"the row has {len(cells)} cells, but the header has {width}")
                    found = {name: cells[index] for index, name in columns.items()}
                    rows.append(Row(line, dict.fromkeys(HEADERS, "") | found))
            line = start + reader.line_num + 1
    except csv.Error as error:
        raise InputError(f"line {line}: invalid CSV: {error}") from None
    problems.check()
    if not rows:
        raise InputError("the file has no postings")
    return rows


def _find_header(lines: list[str], headers: Mapping[str, str]) -> tuple[int, str, dict[int, str]]:
    """Returns the index of the header's line, the separator, and the columns by position."""
    known = {header: name for name, usual in HEADERS.items() if name not in headers for header in usual}
    known |= {_words(header): name for name, header in headers.items()}
    candidates = [(0, ",", dict[int, str]())]
    for start, line in enumerate(lines[: MAX_TITLE_LINES + 1]):
        for separator in ",;\t|":
            with suppress(csv.Error):
                cells = map(_words, next(csv.reader([line], delimiter=separator, skipinitialspace=True, strict=True)))
                candidates.append((start, separator, {i: known[cell] for i, cell in enumerate(cells) if cell in known}))
    start, separator, columns = max(candidates, key=lambda candidate: len(candidate[2]))
    names = list(columns.values())
    amounts = [] if "debit" in names and "credit" in names else ["amount"]
    for name in ["transaction", "date", "account", *amounts, *headers, *names]:
        if names.count(name) != 1:
            count = "more than one" if name in names else "no"
            raise InputError(f"line {start + 1}: the header has {count} {name} column; give --column {name}=HEADER")
    return start, separator, columns


def _words(header: str) -> str:
    return re.sub(r"[\s_-]+", " ", header).strip().casefold()
