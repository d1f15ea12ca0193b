import datetime
import enum
from decimal import Decimal, localcontext

import pytest

from raftbank import InvalidArgumentError, to_decimal, to_minor


@pytest.mark.parametrize("amount", [12.0, True, Decimal(12), "12", "12.50", None, "none"])
def test_only_integers_are_sent_as_amounts(bank, script, amount):
    with pytest.raises(InvalidArgumentError, match=r"transfers\[0\].parts\[0\].amount must be an int"):
        bank.batch(transfers=[{"id": "x", "parts": ({"from": "a", "to": "b", "amount": amount},)}])
    assert not script.requests


@pytest.mark.parametrize("id", ["", ".", "..", "x/text", None, 7, "\ud800", pytest.param("x" * 70000, id="long")])
def test_id_that_cannot_be_one_path_segment_is_refused(bank, id):
    with pytest.raises(InvalidArgumentError):
        bank.cancel_transfer(id)


@pytest.mark.parametrize("names", [[], (), {}, "", "ana", [""], ["ana", ""], ["ana,ben"], [None], [17], {"a": "b"}])
def test_names_that_the_query_would_change_are_refused(bank, script, names):
    with pytest.raises(InvalidArgumentError, match="names"):
        bank.list_accounts(names=names)
    with pytest.raises(InvalidArgumentError, match="names"):
        list(bank.iter_accounts(names=names))
    assert not script.requests


def test_path_is_escaped(bank, script):
    script.replies = [{"account": "1", "name": "a?b#%2F"}]
    bank.get_account("a?b#%2F")
    assert script.requests[0].target == "/prefix/v1/accounts/a%3Fb%23%252F"


def test_enum_is_sent_as_its_value_in_path_query_and_body(bank, script):
    def calls(text, number):
        script.replies = [
            {"transfers": []},
            {"accounts": [], "epoch": 7},
            {"id": "web", "key": "K", "status": "committed"},
        ]
        bank.search_transfers(owner=text, metadata={text: text}, limit=number)
        bank.list_closing_balances(number)
        bank.transfer(text, parts=[{"from": text, "to": "b", "amount": number}], metadata={text: text})
        return script.requests[-3:]

    channel = enum.Enum("Channel", {"WEB": "web"}, type=str)
    count = enum.Enum("Count", {"SEVEN": 7}, type=int)
    assert calls(channel.WEB, count.SEVEN) == calls("web", 7)


def test_time_without_a_zone_is_refused(bank):
    with pytest.raises(InvalidArgumentError, match="time zone"):
        bank.extend_hold("x", expires_at=datetime.datetime.fromisoformat("2030-01-01T12:00"))


def test_only_the_schemas_amounts_are_converted_and_unknown_data_is_kept(bank, script):
    text = {"account": "1", "state": "dormant", "metadata": {"balance": "5"}, "future": {"amount": "5"}}
    script.replies = [text | {"balance": str(2**96 - 1), "balances": {"EUR": "-5"}}]
    assert bank.get_account("1") == text | {"balance": 2**96 - 1, "balances": {"EUR": -5}}


@pytest.mark.parametrize(
    ("text", "places", "minor"),
    [
        ("12.50", 2, 1250),
        ("-0.001", 3, -1),
        ("0.00", 2, 0),
        ("7", 0, 7),
        ("792281625142643375935439503.35", 2, 2**96 - 1),
    ],
)
def test_decimals_are_exact_in_any_context(text, places, minor):
    with localcontext(prec=2):
        assert to_minor(text, places) == to_minor(Decimal(text), places) == minor
        assert str(to_decimal(minor, places)) == text


@pytest.mark.parametrize("amount", ["0.001", "1,50", "1e2", "1_0", "", 12, 1.5, Decimal("NaN"), Decimal("1e999999999")])
def test_inexact_or_ambiguous_decimal_is_refused(amount):
    with pytest.raises(InvalidArgumentError):
        to_minor(amount, 2)


def test_decimal_places_are_the_banks_and_are_fetched_once(bank, script):
    script.replies = [{"currency": "EUR", "decimal_places": 4, "withdrawn": False}]
    assert bank.to_minor("1.5", "EUR") == 15000
    assert bank.to_decimal(1, "EUR") == Decimal("0.0001")
    assert len(script.requests) == 1
