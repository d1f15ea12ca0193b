"""Calls every operation through the generated client: python drive.py URL"""

import datetime
import json
import os
import sys

from raftbank_client import AuthenticatedClient
from raftbank_client import models as m
from raftbank_client.api.accounts import (
    change_account,
    erase_account_metadata,
    erase_account_text,
    erase_accounts,
    get_account,
    get_currency,
    get_dated_balance,
    list_account_changes,
    list_accounts,
    list_entries,
    open_account,
)
from raftbank_client.api.audits import audit, get_past_audit, list_closing_balances, list_past_balances
from raftbank_client.api.books import (
    change_company_account,
    close_period,
    get_balance_sheet,
    get_books,
    get_income_statement,
    get_trial_balance,
    list_group_accounts,
    list_journal,
    open_company_account,
    remove_group,
    reopen_period,
    set_group,
    set_time_zone,
)
from raftbank_client.api.events import list_events
from raftbank_client.api.holds import (
    adjust_hold,
    cancel_hold,
    capture,
    erase_hold_text,
    extend_hold,
    get_hold,
    hold,
    list_holds,
    list_incoming_holds,
    release_hold,
    search_holds,
)
from raftbank_client.api.status import get_status, list_clusters
from raftbank_client.api.streams import get_closing, get_events
from raftbank_client.api.transfers import (
    batch,
    cancel_transfer,
    erase_transfer_text,
    get_totals,
    get_transfer,
    refund,
    search_transfers,
    transfer,
)
from raftbank_client.types import UNSET, File, Unset

bank = AuthenticatedClient(base_url=sys.argv[1], token=os.environ["RAFTBANK_TOKEN"], raise_on_unexpected_status=True)
ANN, BOB = "py-ann:eur", "py-bob:eur"


def expect[T](kind: type[T], value: object) -> T:
    assert isinstance(value, kind), f"expected {kind.__name__}, got {value!r}"
    return value


def part(payer: str, payee: str, amount: int) -> list[m.TransferPart]:
    return [m.TransferPart(from_=payer, to=payee, amount=str(amount))]


def accounts() -> None:
    for name in ANN, BOB:
        opened = expect(m.Account, open_account.sync(name, client=bank, body=m.OpenAccountRequest(currency="EUR")))
    change = m.ChangeAccountRequest(version=expect(int, opened.version), state=m.AccountState.NO_DEBITS)
    assert expect(m.Account, change_account.sync(BOB, client=bank, body=change)).state == m.AccountState.NO_DEBITS
    assert expect(m.Currency, get_currency.sync("JPY", client=bank)).decimal_places == 0
    first = expect(m.AccountPage, list_accounts.sync(client=bank, prefix="py-", limit=1))
    second = expect(m.AccountPage, list_accounts.sync(client=bank, after=first.next_))
    assert [a.name for a in first.accounts + second.accounts] == [ANN, BOB]
    named = expect(m.AccountPage, list_accounts.sync(client=bank, names=[BOB, ANN]))
    assert [a.name for a in named.accounts] == [BOB, ANN]
    assert expect(m.Problem, get_account.sync("nobody", client=bank)).code == m.ProblemCode.ACCOUNT_NOT_FOUND


def transfers() -> None:
    metadata = m.Metadata.from_dict({"channel": "web"})
    deposit = m.TransferRequest(parts=part("@world", ANN, 5000), reference="Zoë's deposit", metadata=metadata)
    for _ in range(2):
        sent = expect(m.Transfer, transfer.sync("py:1", client=bank, body=deposit))
        assert (sent.status, sent.reference, sent.metadata) == (m.TransferStatus.COMMITTED, deposit.reference, metadata)
    assert expect(m.Transfer, get_transfer.sync("py:1", client=bank)).steps
    assert expect(m.Transfer, erase_transfer_text.sync("py:1", client=bank)).reference is UNSET
    assert expect(m.Transfer, cancel_transfer.sync("py:2", client=bank)).reason == m.AbortReason.CANCELLED
    refused = expect(m.Problem, transfer.sync("py:3", client=bank, body=m.TransferRequest(parts=part(ANN, BOB, 9999))))
    assert (refused.code, refused.retry) == (m.ProblemCode.INSUFFICIENT_FUNDS, m.ProblemRetry.NEW_ID)

    lines = [m.BatchTransfer(id=f"py-batch:{i}", parts=part(ANN, BOB if i else "nobody", 1)) for i in range(201)]
    results = expect(m.BatchResult, batch.sync(client=bank, body=m.BatchRequest(transfers=lines))).results
    assert [r.id for r in results] == [line.id for line in lines]
    assert [r.status for r in results] == ["aborted"] + ["committed"] * 200
    assert expect(m.Problem, results[0].problem).code == m.ProblemCode.NO_ACCOUNT
    assert expect(m.Account, get_account.sync(ANN, client=bank)).balance == "4800"
    since = datetime.datetime(2020, 1, 1, tzinfo=datetime.UTC)
    assert len(expect(m.StatementPage, list_entries.sync(ANN, client=bank, from_=since, limit=7)).entries) == 7

    future = expect(m.Transfer, get_transfer.sync("future", client=bank))
    assert (future.status, expect(m.Problem, future.problem).code) == ("scheduled", "new_code")


def holds() -> str:
    end = datetime.datetime.now(datetime.UTC).replace(microsecond=0) + datetime.timedelta(hours=1)
    request = m.HoldRequest(from_=ANN, to=BOB, amount="100", expires_at=end, reference="Room 12")
    placed = expect(m.Hold, hold.sync("py-hold", client=bank, body=request))
    assert expect(m.HoldPage, list_holds.sync(ANN, client=bank)).holds == [placed]
    assert expect(m.HoldPage, list_incoming_holds.sync(BOB, client=bank, limit=5)).holds == [placed]
    later = m.HoldExtensionRequest(expires_at=end + datetime.timedelta(hours=1))
    assert expect(m.Hold, extend_hold.sync("py-hold", client=bank, body=later)).expires_at == later.expires_at
    more = m.AdjustmentRequest(increase="5")
    assert expect(m.Adjustment, adjust_hold.sync("py-hold", "py-up", client=bank, body=more)).increase == "5"
    assert expect(m.Hold, cancel_hold.sync("py-late", client=bank, from_=ANN)).status == m.HoldStatus.CANCELLED
    paid = expect(m.Transfer, capture.sync("py-hold", "py-capture", client=bank, body=m.CaptureRequest(amount="60")))
    assert paid.hold == placed.key
    assert expect(m.Hold, release_hold.sync("py-hold", client=bank)).status == m.HoldStatus.ENDED
    assert expect(m.Hold, get_hold.sync("py-hold", client=bank)).captured == "60"
    return placed.key


def events(after: str, hold_key: str) -> None:
    stream = expect(File, get_events.sync(client=bank, after=after, limit=3))
    assert stream.payload.read().count(b"\ndata: ") == 3
    seen: dict[str, m.Transfer] = {}
    while len(seen) < 201:  # the batch and the capture
        page = expect(m.EventPage, list_events.sync(client=bank, after=after, limit=50, wait=30))
        assert 0 < len(page.events) <= 50
        payments = [expect(m.Transfer, e.transfer) for e in page.events]
        seen |= {p.id: p for p in payments if p.id.startswith("py-")}
        after = page.next_
    assert seen["py-capture"].hold == hold_key


def account_details() -> None:
    change = m.ChangeAccountRequest(version=1, state=m.AccountState.OPEN, metadata=m.Metadata.from_dict({"crm": "42"}))
    assert expect(m.Account, change_account.sync(BOB, client=bank, body=change)).metadata == change.metadata
    changes = expect(m.AccountChangePage, list_account_changes.sync(BOB, client=bank)).changes
    assert [c.state for c in changes] == ["open", "no_debits", "open"]
    assert expect(m.Account, erase_account_metadata.sync(BOB, client=bank)).metadata is UNSET


def refunds_and_search() -> None:
    request = m.RefundRequest(amount="25", reference="Minibar", metadata=m.Metadata.from_dict({"case": "py 7"}))
    back = expect(m.Transfer, refund.sync("py-capture", "py-refund", client=bank, body=request))
    paid = expect(m.Transfer, get_transfer.sync("py-capture", client=bank))
    assert (back.refund_of, paid.refundable) == (paid.key, ["35"])
    refused = expect(m.Problem, refund.sync("py-capture", "py-more", client=bank, body=m.RefundRequest(amount="36")))
    assert refused.code == m.ProblemCode.REFUND_EXCEEDED
    found = expect(m.TransferPage, search_transfers.sync(client=bank, q="minibar", account=ANN))
    assert [t.id for t in found.transfers] == ["py-refund"]
    assert [h.key for h in expect(m.HoldSearchPage, search_holds.sync(client=bank, account=ANN)).holds] == [paid.hold]
    yesterday = datetime.datetime.now(datetime.UTC).date() - datetime.timedelta(days=1)
    totals = expect(m.PaymentTotals, get_totals.sync(client=bank, owner="py-bob", from_=yesterday)).totals
    assert sum(int(t.volume) for t in totals) == 235


def books() -> None:
    day = datetime.datetime.now(datetime.UTC).date() - datetime.timedelta(days=20)
    date, sales = day.isoformat(), "@py-sales"
    opening = m.OpenCompanyAccountRequest(name=sales, type_=m.CompanyAccountType.LIABILITY, refundable=True)
    expect(m.CompanyAccount, open_company_account.sync(client=bank, body=opening))
    change = m.ChangeCompanyAccountRequest(type_=m.CompanyAccountType.REVENUE)
    account = expect(m.CompanyAccount, change_company_account.sync(sales, client=bank, body=change))
    assert account.type_ == m.AccountType.REVENUE and account in expect(m.Chart, get_books.sync(client=bank)).accounts
    assert expect(m.Chart, set_time_zone.sync(client=bank, body=m.TimeZoneRequest(time_zone="UTC"))).time_zone_fixed
    loans = m.SetGroupRequest(type_=m.GroupType.ASSET)
    assert expect(m.Chart, set_group.sync("*:loan", client=bank, body=loans)).groups
    assert not expect(m.Chart, remove_group.sync("*:loan", client=bank)).groups

    lines = [
        m.BatchTransfer(id="py-old:1", parts=part("@world", BOB, 9000), effective_date=date),
        m.BatchTransfer(id="py-old:2", parts=part(BOB, sales, 7000), effective_date=date),
    ]
    imported = expect(m.BatchResult, batch.sync(client=bank, body=m.BatchRequest(transfers=lines, ordered=True)))
    assert [r.status for r in imported.results] == ["committed"] * 2
    closed = expect(m.Chart, close_period.sync(client=bank, body=m.ClosePeriodRequest(through=date)))
    late = m.TransferRequest(parts=part(BOB, sales, 1), effective_date=date)
    assert expect(m.Problem, transfer.sync("py-late", client=bank, body=late)).code == m.ProblemCode.PERIOD_LOCKED

    trial = expect(m.TrialBalance, get_trial_balance.sync(client=bank, from_=day, to=day, groups="py-*"))
    assert (closed.closed_through, trial.closed, trial.currencies[0].total.debits) == (date, True, "16000")
    income = expect(m.IncomeStatement, get_income_statement.sync(client=bank, from_=day, to=day))
    assert income.currencies[0].net_income == "7000"
    sheet = expect(m.BalanceSheet, get_balance_sheet.sync(client=bank, to=day, known_at=trial.known_at))
    assert sheet.currencies[0].claims == sheet.currencies[0].assets.total
    group = expect(m.GroupPage, list_group_accounts.sync(client=bank, name="py-*", groups="py-*", to=day))
    assert [(line.name, line.closing_credit) for line in group.lines] == [(BOB, "2000")]
    journal = expect(m.JournalPage, list_journal.sync(client=bank, from_=day, to=day))
    assert sorted(str(p.id) for p in journal.payments) == [line.id for line in lines]
    found = expect(m.TransferPage, search_transfers.sync(client=bank, effective_from=day, effective_to=day)).transfers
    assert [t.effective_date for t in found] == [date] * 2
    assert expect(m.DatedBalance, get_dated_balance.sync(BOB, client=bank, effective_date=day)).balance == "2000"
    reopened = expect(m.Chart, reopen_period.sync(client=bank, body=m.ReopenPeriodRequest(from_=date)))
    assert reopened.changes[-1].action == m.PeriodAction.REOPENED


def past() -> None:
    at = datetime.datetime.now(datetime.UTC)
    assert expect(m.PastAudit, get_past_audit.sync(client=bank, at=at)).ok
    assert expect(m.ClosingBalancePage, list_past_balances.sync(client=bank, at=at)).accounts


def audits() -> None:
    result = expect(m.Audit, audit.sync(client=bank))
    assert result.ok
    balances: list[m.ClosingBalance] = []
    after: str | Unset = ""
    while not isinstance(after, Unset):
        page = expect(m.ClosingBalancePage, list_closing_balances.sync(result.epoch, client=bank, after=after))
        balances += page.accounts
        after = page.next_
    assert len(balances) > 3000 and sum(int(a.balance) for a in balances) == 0
    download = expect(File, get_closing.sync(result.epoch, client=bank))
    assert [json.loads(line) for line in download.payload] == [a.to_dict() for a in balances]
    assert len(expect(m.BankStatus, get_status.sync(client=bank)).shards) == 3
    assert sum(c.accounts for c in expect(m.ClusterList, list_clusters.sync(client=bank)).clusters) > 3000


start = expect(m.EventPage, list_events.sync(client=bank, after="now")).next_
accounts()
transfers()
events(start, holds())
account_details()
refunds_and_search()
books()
past()
audits()
assert expect(m.Hold, erase_hold_text.sync("py-hold", client=bank)).reference is UNSET
assert expect(m.AccountErasure, erase_account_text.sync(BOB, client=bank)).erased > 0
assert expect(m.Erasure, erase_accounts.sync(client=bank, body=m.ErasureRequest(accounts=[BOB]))).erased > 0
