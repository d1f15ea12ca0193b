from datetime import UTC, date, datetime, timedelta

import pytest
from psycopg.errors import ExclusionViolation

import check
import funds
import metering
import mirror
import outbox
import recovery
from steps import balances, column, parts, pay, row, send_all

WALLET = "ben:wallet"
FIRST = date(2025, 3, 1)
LAST = date(2025, 3, 31)
LATER = date(2025, 4, 1)


@pytest.fixture
def db(db):
    metering.set_up(db)
    outbox.open_account(db, WALLET, {"currency": "USD"})
    pay(db, "purchase", f"@world {WALLET} 1000")
    return db


def test_usage_below_a_cent_by_metadata(db, bank):
    price = bank.to_minor("0.00000015", "USD")
    metering.charge(db, "call-1", WALLET, 3 * price, model="small", day=FIRST)
    metering.charge(db, "call-2", WALLET, 4 * price, model="small", day=LAST)
    metering.charge(db, "call-3", WALLET, 2000, model="large", day=LAST)
    metering.charge(db, "call-4", WALLET, 2000, model="large", day=LATER)
    outbox.refund(db, "goodwill", "call-3", {"amount": 500, "effective_date": str(LAST)})
    send_all(db, bank)
    mirror.catch_up(db, bank)
    assert metering.usage_by(db, "model", WALLET, (FIRST, LAST)) == {"small": 1050, "large": 1500}


@pytest.mark.parametrize(("used", "used_later", "left"), [(200, 50, 950), (700, 50, 750), (200, 1200, -200)])
def test_grant_is_spent_first_and_expires_once(db, bank, used, used_later, left):
    metering.grant(db, "welcome", WALLET, 500, first_day=FIRST)
    metering.charge(db, "call-1", WALLET, used, model="small", day=LAST)
    metering.charge(db, "call-2", WALLET, used_later, model="small", day=LATER)
    assert not metering.expire_grant(db, bank, "welcome", LAST)
    send_all(db, bank)
    assert not metering.expire_grant(db, bank, "welcome", date.max)
    for _ in range(2):
        assert metering.expire_grant(db, bank, "welcome", LAST)
        send_all(db, bank)
        assert balances(bank)[WALLET] == left


def test_hold_lasts_until_its_charge_has_committed(db, bank):
    send_all(db, bank)
    expires_at = datetime.now(UTC) + timedelta(hours=1)
    assert metering.reserve(bank, "job", WALLET, 900, expires_at=expires_at)
    metering.charge(db, "job", WALLET, 800, model="small", day=LAST)
    metering.release_charged(db, bank)
    assert bank.get_account(WALLET)["available"] == 100
    send_all(db, bank)
    metering.release_charged(db, bank)
    assert bank.get_account(WALLET)["available"] == 200
    assert not metering.reserve(bank, "job", WALLET, 900, expires_at=expires_at)


def test_usage_is_booked_or_listed(db, bank):
    send_all(db, bank)
    bank.change_account(WALLET, version=0, state="frozen")
    bank.set_time_zone(time_zone="UTC")
    bank.close_period(through=LAST)
    for order, day in [("frozen", LATER), ("closed", LAST), ("future", date(2100, 1, 1))]:
        metering.charge(db, order, WALLET, 10, model="small", day=day)
    pay(db, "declined", "ana shop 101")
    send_all(db, bank)
    assert balances(bank)[WALLET] == 990
    assert check.differences(db, bank) == [
        f"order closed is not booked: payment {row(db, 'closed')['id']} was refused as period_locked",
        f"order future is not booked: payment {row(db, 'future')['id']} was refused as invalid_request",
    ]
    for order in ("closed", "future"):
        metering.charge(db, f"{order}:2", WALLET, 10, model="small", day=LATER)
        db.execute("INSERT INTO reviewed VALUES (%s)", (row(db, order)["id"],))
    send_all(db, bank)
    assert balances(bank)[WALLET] == 970
    assert check.differences(db, bank) == []


def test_statement_says_what_each_line_is(db, bank):
    metering.grant(db, "welcome", WALLET, 500, first_day=FIRST)
    metering.charge(db, "call", WALLET, 200, model="small", day=LAST)
    send_all(db, bank)
    assert metering.expire_grant(db, bank, "welcome", LAST)
    send_all(db, bank)
    references = {entry.get("reference") for entry in bank.iter_entries(WALLET)}
    assert references >= {"Granted credit", "Usage of small", "Expired credit"}


def test_grants_cannot_overlap(db, bank):
    metering.grant(db, "march", WALLET, 500, first_day=FIRST)
    with pytest.raises(ExclusionViolation):
        metering.grant(db, "april", WALLET, 500, first_day=LATER)
    assert row(db, "april") is None
    send_all(db, bank)
    assert metering.expire_grant(db, bank, "march", LAST)
    with pytest.raises(ExclusionViolation):
        metering.grant(db, "april", WALLET, 500, first_day=LAST, last_day=LATER)
    for _ in range(2):
        metering.grant(db, "april", WALLET, 500, first_day=LATER, last_day=LATER)
    metering.grant(db, "may", WALLET, 500, first_day=date(2025, 5, 1))
    send_all(db, bank)
    with pytest.raises(ExclusionViolation):
        metering.expire_grant(db, bank, "april", date(2025, 5, 1))


def test_refused_grant_has_nothing_to_expire_and_frees_its_days(db, bank):
    metering.grant(db, "zero", WALLET, 0, first_day=FIRST)
    send_all(db, bank)
    assert metering.expire_grant(db, bank, "zero", LAST)
    metering.grant(db, "welcome", WALLET, 500, first_day=FIRST)
    assert column(db, "SELECT id FROM grants") == ["welcome"]


def test_grant_does_not_expire_during_a_restore(db, bank):
    metering.grant(db, "welcome", WALLET, 500, first_day=FIRST)
    send_all(db, bank)
    recovery.pause(db)
    assert not metering.expire_grant(db, bank, "welcome", LAST)


def test_one_notice_each_time_the_balance_falls(db, bank):
    notices = []
    for number, change in enumerate([-900, -1, -1, 500, -500]):
        pay(db, str(number), f"@world {WALLET} {change}" if change > 0 else f"{WALLET} @world {-change}")
        send_all(db, bank)
        mirror.catch_up(db, bank)
        notices.append(metering.newly_low(db, 100))
    assert notices == [[], [WALLET], [], [], [WALLET]]


def test_overdrawn_customer_does_not_hide_a_shortfall(bank):
    bank.open_company_account(name=funds.SAFEGUARDED, type="asset")
    bank.open_account("ana", currency="EUR")
    bank.open_account("ben", currency="EUR")
    bank.transfer("deposit", parts=parts("@bank:customers ana 100"), effective_date=FIRST)
    bank.transfer("chargeback", parts=parts("ben @bank:customers 30"), effective_date=LAST, overdraw=True)
    for day, real_balance, want in [(FIRST, 100, (0, 0)), (FIRST, 105, (0, 5)), (LAST, 70, (30, 0))]:
        found = funds.check_funds(bank, day, "EUR", real_balance)
        assert (found.shortfall, found.unbooked) == want
    with pytest.raises(ValueError, match="no GBP"):
        funds.check_funds(bank, LAST, "GBP", 0)
