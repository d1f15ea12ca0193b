"""Tests of reading a file, which needs no bank."""

from datetime import date
from decimal import Decimal

import pytest

from journal import Notation, read_transactions
from table import InputError, decode, read_rows

HEADER = "txnidx;date;account;amount;commodity\n"
BOOKS = HEADER + "1;2026-01-02;expenses:café;1234.50;EUR\n1;2026-01-02;assets:bank;-1234.50;EUR\n"
SIDES = "Entry;Date;Account;Debit;Credit\n1;2026-01-02;expenses:café;1234.50;\n1;2026-01-02;assets:bank;0;1234.50\n"


def read(data, encoding=None, headers=None, **notation):
    text = decode(data.encode() if isinstance(data, str) else data, encoding)
    return read_transactions(read_rows(text, headers or {}), Notation(**notation))


@pytest.mark.parametrize(
    ("data", "options"),
    [
        *((BOOKS.replace(";", separator), {}) for separator in [",", "\t", "|", "; "]),
        *((BOOKS.replace("\n", end), {}) for end in ["\r\n", "\r", "\n\n", "\n;;;;\n"]),
        *((BOOKS.encode(encoding), {}) for encoding in ["utf-8-sig", "utf-16", "utf-32"]),
        *((BOOKS.replace("1234.50", n), {}) for n in ["1234,5", "1.234,50", "1,234.500", "1\xa0234,50", "1'234.50"]),
        *((BOOKS.replace("-1234.50", n), {}) for n in ["(1234.50)", "1234.50-", "\u22121234.50"]),
        (BOOKS.encode("cp1252"), {"encoding": "cp1252"}),
        (BOOKS.replace("é", "e\u0301"), {}),
        ("Journal, 2026\n\n" + BOOKS, {}),
        (BOOKS.replace("2026-01-02", "2.1.2026"), {}),
        (BOOKS.replace("2026-01-02", "01/02/2026"), {"date_format": "%m/%d/%Y"}),
        (BOOKS.replace("account", "Konto"), {"headers": {"account": "Konto"}}),
        (BOOKS + "1;2026-01-02;(a);1;EUR\n1;2026-01-02;[b];1;EUR", {"real": True}),
        (SIDES, {}),
    ],
)
def test_other_spellings_give_the_same_transaction(data, options):
    [transaction] = read(data, **options)
    assert transaction.day == date(2026, 1, 2)
    postings = [(posting.account, posting.amount) for posting in transaction.postings]
    assert postings == [("expenses:café", Decimal("1234.5")), ("assets:bank", Decimal("-1234.5"))]


@pytest.mark.parametrize(
    ("other", "mark", "want"),
    [("1,5", None, "1.234"), ("1.5", None, "1234"), ("1", ",", "1.234"), ("1", ".", "1234")],
)
def test_the_commodity_or_the_option_decides_the_decimal_mark(other, mark, want):
    [transaction] = read(f"{HEADER}1;2026-01-02;a;1,234;KWD\n1;2026-01-02;b;{other};KWD\n", decimal_mark=mark)
    assert transaction.postings[0].amount == Decimal(want)


@pytest.mark.parametrize(
    ("data", "problem"),
    [
        ("", "line 1: the header has no transaction column"),
        (HEADER, "no postings"),
        (b"PK\x03\x04", "save it as CSV"),
        (BOOKS.encode("cp1252"), "line 2: .*--encoding"),
        (BOOKS.replace("commodity", "Amount"), "line 1: .*more than one amount"),
        (BOOKS[:-8], "line 3: the row has 4 cells"),
        (BOOKS + '2;"open', "line 4: invalid CSV"),
        (BOOKS + "2;2026-01-02;a;1,234;KWD", "line 4: .*can mean 1.234 or 1234"),
        (BOOKS + "2;01/02/2026;a;1;EUR", "line 4: .*--date-format"),
        (BOOKS + "1;2026-01-03;a;1;EUR", "line 4: .*two dates"),
        (BOOKS + "2;2026-01-02;a;1;EUR\n1;2026-01-02;a;1;EUR", "line 5: .*began in line 2"),
        (BOOKS + ";;Total;0;EUR", "line 4: .*no transaction number"),
        (BOOKS + "2;2026-01-02;a;;EUR", "line 4: .*no amount"),
        (BOOKS + "2;2026-01-02;(a);1;EUR", "line 4: .*--real"),
        *((BOOKS + f"2;2026-01-02;a;{n};EUR", "line 4: .*not a plain number") for n in ["1E+5", "1,2,3", "-", "(-1)"]),
        (SIDES.replace(";1234.50\n", ";-1234.50\n"), "line 3: .*without a sign"),
        ("txnidx,date,account,amount,credit\n1,2026-01-02,a,5,5", "line 2: .*debit minus credit is -5"),
        ("txnidx,date,account,amount,posting-comment\n1,2026-01-02,a,5,date:2/1", "line 2: .*its own date"),
    ],
)
def test_a_refusal_names_the_line_and_the_cause(data, problem):
    with pytest.raises(InputError, match=problem):
        read(data)
