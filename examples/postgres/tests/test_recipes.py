from datetime import date

import pytest

import funds
import metering
import mirror
import outbox
from steps import balances, parts, pay, send_all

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
