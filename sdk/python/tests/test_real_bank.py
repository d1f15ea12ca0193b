"""Tests against temporary banks, which need the program raftbank."""

import asyncio
import datetime
import re
import subprocess
import typing
from pathlib import Path
from types import UnionType

import pytest

import raftbank
from raftbank._methods import Methods
from raftbank.testing import temporary_bank


def conforms(value, kind):
    """Reports whether a value has a generated type."""
    origin = typing.get_origin(kind)
    arguments = typing.get_args(kind)
    if typing.is_typeddict(kind):
        fields = typing.get_type_hints(kind)
        return kind.__required_keys__ <= value.keys() and all(conforms(value[name], fields[name]) for name in value)
    if origin in (typing.Union, UnionType):
        return any(conforms(value, option) for option in arguments)
    if origin is typing.Literal:
        return value in arguments
    if origin is dict:
        return all(conforms(item, arguments[1]) for item in value.values())
    if origin in (list, raftbank.Items):
        return all(conforms(item, arguments[0]) for item in value)
    return isinstance(value, int | float if kind is float else kind)


class Checked:
    """Records the methods that are called, and checks the type of each result."""

    def __init__(self, bank):
        self.bank = bank
        self.called = set()

    def __getattr__(self, name):
        def call(*args, **fields):
            result = getattr(self.bank, name)(*args, **fields)
            if name.startswith("iter_"):
                result = list(result)
            assert conforms(result, typing.get_type_hints(getattr(Methods, name))["return"]), name
            return result

        self.called.add(name)
        return call


def parts(payer, payee, amount):
    return [{"from": payer, "to": payee, "amount": amount}]


def check_list(bank, method, key, *args, **filters):
    """Checks that a list has items, and reads them as a page, by iterator and as a file."""
    name = method.removeprefix("list_")
    first = getattr(bank, method)(*args, **filters)[key]
    paging = {} if name in ("holds", "past_balances") else {"limit": 1}
    items = getattr(bank, f"iter_{name}")(*args, **filters, **paging)
    assert items
    assert items[: len(first)] == first
    assert getattr(bank, f"export_{name}")(*args, **filters).count(b"\n") > 1


def use_accounts(bank):
    bank.open_account("ana:eur", currency="EUR", metadata={"amount": "5"})
    shop = bank.open_account("shop:eur", currency="EUR", max_balance=10)
    assert (
        bank.change_account("shop:eur", version=shop["version"], credit_line=7, max_balance="none")["credit_line"] == 7
    )
    merged = bank.patch_account("ana:eur", metadata={"tier": "gold", "crm": "7"}, credit_line=0)
    assert merged["metadata"] == {"amount": "5", "tier": "gold", "crm": "7"}
    assert bank.patch_account("ana:eur", metadata={"tier": None, "crm": None})["metadata"] == {"amount": "5"}
    assert bank.get_currency("JPY")["decimal_places"] == 0
    check_list(bank, "list_accounts", "accounts", currency="EUR")
    page = bank.list_accounts(names=("shop:eur", "nobody", "ana:eur"))
    assert [account["name"] for account in page["accounts"]] == ["shop:eur", "ana:eur"]
    assert page["not_found"] == ["nobody"]
    assert bank.export_accounts().provisional is False
    assert bank.export_accounts(at="2100-01-01T00:00:00Z").provisional is True
    check_list(bank, "list_account_changes", "changes", "shop:eur")


def use_transfers(bank):
    bank.transfer("deposit", parts=parts("@world", "ana:eur", 2**80))
    bank.batch(
        transfers=[{"id": "order", "parts": parts("ana:eur", "shop:eur", 100), "metadata": {"for": "Zoë & co"}}],
        ordered=True,
    )
    bank.refund("order", "refund", amounts=[30], from_="ana:eur")
    assert bank.get_transfer("order")["refundable"] == [70]
    with pytest.raises(raftbank.RefusedError) as raised:
        bank.transfer("large", parts=parts("shop:eur", "ana:eur", 78))
    assert raised.value.problem["available"] == 77
    assert bank.transfer("sweep", parts=parts("shop:eur", "ana:eur", "all"))["parts"][0]["amount"] == 70
    assert bank.get_account("ana:eur")["balance"] == 2**80
    assert bank.cancel_transfer("unused")["reason"] == "cancelled"
    assert bank.get_transfer("unused")["status"] == "aborted"
    with pytest.raises(raftbank.AlreadyCommittedError):
        bank.cancel_transfer("order")
    check_list(bank, "search_transfers", "transfers", metadata={"for": "Zoë & co"})
    assert [t["id"] for t in bank.search_transfers(account="shop:eur", net=100)["transfers"]] == ["order"]
    declined = bank.search_transfers(account="shop:eur", declined=True)["transfers"][0]
    assert (declined["id"], declined["reason_account"]) == ("large", "shop:eur")
    check_list(bank, "list_entries", "entries", "ana:eur")
    assert bank.list_entries("@world", currency="EUR")["entries"][0]["available"] == "unlimited"


def use_holds(bank):
    hour = datetime.timedelta(hours=1)
    expiry = datetime.datetime.now(datetime.UTC) + hour
    bank.hold("room", from_="ana:eur", to="shop:eur", amount=100, expires_at=expiry)
    bank.extend_hold("room", expires_at=expiry + hour)
    bank.adjust_hold("room", "minibar", increase=5)
    bank.capture("room", "night", amount=60, from_="ana:eur")
    assert bank.get_hold("room")["rest"] == 45
    check_list(bank, "list_holds", "holds", "ana:eur")
    check_list(bank, "list_incoming_holds", "holds", "shop:eur")
    check_list(bank, "search_holds", "holds", account="ana:eur")
    assert bank.release_hold("room")["ended_by"] == "released"
    assert bank.cancel_hold("late", from_="ana:eur")["status"] == "cancelled"


def use_books(bank):
    bank.set_group("*:principal", type="asset")
    bank.remove_group("*:principal")
    day = datetime.date.fromisoformat(bank.get_books()["today"]) - datetime.timedelta(days=9)
    bank.set_time_zone(time_zone="UTC")
    bank.open_company_account(name="@sales", type="liability", refundable=True)
    bank.change_company_account("@sales", type="revenue")
    bank.transfer("sale", parts=parts("ana:eur", "@sales", 9), effective_date=day)
    assert bank.close_period(through=day)["closed_through"] == str(day)
    assert bank.get_dated_balance("ana:eur", effective_date=day)["balance"] == -9
    for report in "books", "totals", "trial_balance", "income_statement", "balance_sheet":
        getattr(bank, f"get_{report}")()
        assert getattr(bank, f"export_{report}")(format="xlsx").startswith(b"PK")
    check_list(bank, "list_journal", "payments")
    check_list(bank, "list_group_accounts", "lines", name="*:eur")
    assert b"0.09" in bank.export_journal(format="hledger", to=day)
    bank.reopen_period(from_=day)


def use_events(bank):
    assert len(bank.get_events(limit=1)["events"]) == 1
    events = bank.list_events(types=["hold_placed", "hold_adjusted"])["events"]
    assert [event["type"] for event in events] == ["hold_placed", "hold_adjusted"]
    assert b"deposit" in bank.export_events(time_zone="UTC")


def use_audits(bank):
    epoch = bank.audit()["epoch"]
    assert bank.get_closing(epoch) == bank.iter_closing_balances(epoch)
    check_list(bank, "list_closing_balances", "accounts", epoch)
    at = datetime.datetime.fromisoformat(bank.get_transfer("sale")["committed_at"])
    assert bank.get_past_audit(at=at)["ok"]
    check_list(bank, "list_past_balances", "accounts", at=at)
    assert len(bank.get_status()["shards"]) == len(bank.list_clusters()["clusters"]) == 1


def use_erasures(bank):
    assert "metadata" not in bank.erase_transfer_text("order")
    assert "metadata" not in bank.erase_account_metadata("ana:eur")
    bank.erase_hold_text("room")
    assert bank.erase_account_text("shop:eur")["erased"]
    assert bank.erase_accounts(accounts=["ana:eur"])["erased"]


def test_every_method_works_and_returns_its_declared_type(connect):
    with temporary_bank(clusters=1, empty=True) as server:
        bank = Checked(connect(server.url))
        for use in use_accounts, use_transfers, use_holds, use_books, use_events, use_audits, use_erasures:
            use(bank)
    assert bank.called == {name for name in vars(Methods) if not name.startswith("_")}


@pytest.mark.parametrize("combine", [False, True])
def test_id_with_another_reference_has_already_committed(raftbank_bank, combine):
    async def pay_rents(reference):
        async with raftbank.AsyncBank(raftbank_bank.url, combine_transfers=combine) as bank:
            calls = [bank.transfer(id, parts=parts("1", "2", 1), reference=reference) for id in ("ana", "ben")]
            return await asyncio.gather(*calls, return_exceptions=True)

    asyncio.run(pay_rents("January"))
    for error in asyncio.run(pay_rents("February")):
        assert isinstance(error, raftbank.AlreadyCommittedError)
        assert error.code == "reference_differs"
        assert error.problem["stored_reference"] == "January"

    # A retry may leave the reference out.
    assert [paid["text_differs"] for paid in asyncio.run(pay_rents(None))] == [True, True]


def test_batch_reports_ids_that_have_paid_another_month(raftbank_bank):
    def rent(id, month):
        return {"id": id, "parts": parts("1", "2", 1), "reference": month}

    raftbank_bank.batch(transfers=[rent("ana", "January")])
    with pytest.raises(raftbank.BatchError, match="1 conflicting, 1 committed") as raised:
        raftbank_bank.batch(transfers=[rent("ana", "February"), rent("ben", "February")])
    assert raised.value.code == "reference_differs"
    assert [result["reference"] for result in raised.value.conflicting] == ["January"]
    assert [result["id"] for result in raised.value.committed] == ["ben"]


def test_cancelled_payment_is_called_off(raftbank_bank):
    raftbank_bank.cancel_transfer("order")
    with pytest.raises(raftbank.CalledOffError, match="do not send it under another id") as raised:
        raftbank_bank.transfer("order", parts=parts("1", "2", 1))
    assert isinstance(raised.value, raftbank.RefusedError)


def test_reversal_asks_about_company_parts(raftbank_bank):
    bank = raftbank_bank
    bank.transfer("sale", parts=parts("1", "@fees", 3) + parts("@fees", "@world", 1))
    with pytest.raises(raftbank.CorrectionNeededError, match="set company_parts") as raised:
        bank.refund("sale", "undo", all=True)
    assert raised.value.code == "amount_ambiguous"
    assert bank.refund("sale", "undo", all=True, company_parts=False)["not_refunded"]


def test_response_is_recognized_for_every_form_of_id(raftbank_bank):
    bank = raftbank_bank
    expiry = datetime.datetime.now(datetime.UTC) + datetime.timedelta(hours=1)
    for id in "A.b_c-d:e@f", "0B6E7C1A-52F1-4C0E-9D7B-3A1F2E4D5C6B", "01jq3v5w7x9y1z3a5b7c9d1e3f", "007":
        key = bank.transfer(id, parts=parts("1", "2", 1))["key"]
        for spelling in id, key, key.lower():
            assert bank.get_transfer(spelling)["key"] == key
        bank.erase_transfer_text(key)
        bank.transfer(id, parts=parts("1", "2", 1))
        bank.batch(transfers=[{"id": id, "parts": parts("1", "2", 1)}])
        hold = bank.hold(id[:-1] + "0", from_="1", to="2", amount=1, expires_at=expiry)
        for spelling in hold["id"], hold["key"], hold["key"].lower():
            assert bank.get_hold(spelling)["key"] == hold["key"]
        assert bank.release_hold(hold["key"])["status"] == "ended"
    assert bank.get_transfer("0b6e7c1a-52f1-4c0e-9d7b-3a1f2e4d5c6b")["status"] == "committed"


def test_response_is_recognized_for_every_form_of_account(raftbank_bank):
    bank = raftbank_bank
    bank.open_account("ana:eur", currency="EUR")
    bank.open_company_account(name="@vat", type="liability", refundable=True)
    paid = bank.transfer("x", parts=parts("@world", "ana:eur", 2) + parts("ana:eur", "@vat", 1))
    for name in "7", "ana:eur", "@world", "@vat":
        number = bank.get_account(name)["account"]
        for spelling in name, number, "0" + number:
            assert bank.get_account(spelling, at=paid["committed_at"])["account"] == number
            assert bank.get_dated_balance(spelling, effective_date="2020-01-01")["account"] == number
            assert bank.list_entries(spelling)["account"] == number


@pytest.mark.raftbank(clusters=1, decimals={"USD": 9, "GEM": 0})
def test_fixture_takes_decimal_places(raftbank_bank):
    assert raftbank_bank.to_minor("0.000000001", "USD") == 1
    assert raftbank_bank.open_account("ana:gem", currency="GEM")["currency"] == "GEM"


def test_readme_runs(raftbank_bank, capsys):
    readme = (Path(__file__).parent.parent / "README.md").read_text(encoding="utf-8")
    # lab/suites/clients runs the blocks that begin with a file name, in real servers.
    code = "\n".join(re.findall(r"```python\n(?!# \w+\.py)(.*?)```", readme, re.DOTALL))
    exec(code.replace("http://127.0.0.1:9000", raftbank_bank.url), {})
    output = capsys.readouterr().out
    assert "declined: insufficient_funds 5000" in output
    assert "1 paid, 1 refused, 0 to send again" in output
    assert "deposit-1" in output


def test_temporary_bank_stops_when_the_test_fails(monkeypatch):
    processes = []

    class Recorded(subprocess.Popen):
        def __init__(self, *args, **options):
            super().__init__(*args, **options)
            processes.append(self)

    monkeypatch.setattr(subprocess, "Popen", Recorded)
    with pytest.raises(KeyError), temporary_bank(clusters=1, empty=True):
        raise KeyError
    assert [process.returncode for process in processes] == [0]


def test_temporary_bank_says_why_it_cannot_start(tmp_path):
    with pytest.raises(raftbank.RaftbankError, match="RAFTBANK_PROGRAM"), temporary_bank(tmp_path / "missing"):
        pass
    with pytest.raises(raftbank.RaftbankError, match="clusters"), temporary_bank(clusters=-1):
        pass
