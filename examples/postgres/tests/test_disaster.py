"""Orders and metered jobs through crashes, and a restore from an older backup."""

import os
import subprocess
import sys
from collections import Counter
from contextlib import ExitStack
from pathlib import Path

import check
import jobs
import metering
import outbox
import recovery
import shop
from database import connect
from servers import PATIENCE_SECONDS, Process, ReplicatedBank, wait_until
from steps import balances, column, pay, row

EXAMPLE = Path(__file__).parent.parent
ORDERS_PER_ROUND = 500
JOBS_PER_ROUND = 100


class Application(ExitStack):
    """The example's processes."""

    def __init__(self, postgres, url, bank):
        super().__init__()
        self.postgres = postgres
        self.url = url
        self.bank = bank
        self.db = self.enter_context(connect(url))
        settings = {"DATABASE_URL": url, "BANK": bank.client.url, "PYTHONPATH": os.pathsep.join(sys.path)}
        self.options = {"cwd": EXAMPLE, "env": os.environ | settings}
        self.workers = []

    def start(self):
        self.run("init")
        self.workers = [self.spawn("main.py", command) for command in ("send", "send", "mirror")]

    def spawn(self, *arguments):
        return self.enter_context(Process(sys.executable, *arguments, **self.options))

    def run(self, command, exit_code=0):
        arguments = [sys.executable, "main.py", command]
        done = subprocess.run(arguments, stdout=subprocess.PIPE, text=True, timeout=PATIENCE_SECONDS, **self.options)
        assert done.returncode == exit_code, done.stdout
        return done.stdout

    def await_row(self, source):
        wait_until(lambda: self.db.execute(f"SELECT FROM {source} LIMIT 1").rowcount, source)

    def await_answer(self, order):
        self.await_row(f"outbox WHERE order_id = '{order}' AND state <> 'pending'")

    def sell_through_crashes(self, numbers, cluster):
        for first in numbers[::ORDERS_PER_ROUND]:
            end = min(first + ORDERS_PER_ROUND, numbers.stop)
            quarter = (end - first) // 4
            seller = self.spawn("tests/shop.py", first, end)
            self.await_answer(f"sale-{first}")
            for process in (seller, *self.workers):
                process.crash()
            self.await_answer(f"sale-{first + quarter}")
            self.postgres.crash()
            self.db = self.enter_context(connect(self.url))
            seller.crash()  # unlike the workers, it does not reconnect
            self.await_answer(f"sale-{first + 2 * quarter}")
            self.bank.crash_leader(cluster)
            self.await_answer(f"sale-{first + 3 * quarter}")
            assert seller.child.wait(PATIENCE_SECONDS) == 0

    def meter_through_crashes(self, numbers):
        for first in numbers[::JOBS_PER_ROUND]:
            end = min(first + JOBS_PER_ROUND, numbers.stop)
            runner = self.spawn("tests/jobs.py", first, end)
            self.await_answer(f"job-{(first + end) // 2}")
            for process in (runner, *self.workers):
                process.crash()
            assert runner.child.wait(PATIENCE_SECONDS) == 0

    def await_all_answers(self):
        wait_until(lambda: not column(self.db, "SELECT seq FROM outbox WHERE state = 'pending'"), "all answers")


def assert_paid_once(app, orders, erased):
    """erased has the numbers of the sales whose text is gone."""
    bank = app.bank.client
    customers = orders // shop.ORDERS_PER_CUSTOMER
    app.await_answer(f"payout-{customers - 1}")
    app.run("check")
    expected = shop.expected_balances(orders)
    company = {name: bank.get_account(name)["balances"]["EUR"] for name in ("@fees", "@world")}
    assert balances(bank) | company == expected
    mirrored = app.db.execute("SELECT * FROM mirror.balances WHERE currency = 'EUR'")
    assert {row["account"]: row["balance"] for row in mirrored} == expected

    references = Counter(f"sale-{number}" for number in range(orders) if number not in erased)
    references[None] = len(erased) + 3 * customers + 1  # with top-ups, refunds, payouts and founding balances
    assert Counter(entry.get("reference") for entry in bank.iter_journal(limit=1000)) == references
    assert Counter(column(app.db, "SELECT reference FROM mirror.payments")) == references
    unpaid = column(app.db, "SELECT order_id FROM outbox WHERE state <> 'committed' ORDER BY turn")
    assert unpaid == [f"refused-{customer}" for customer in range(customers)]


def test_each_order_is_paid_once(postgres, url, tmp_path, pytestconfig, capsys):
    orders = pytestconfig.getoption("orders")
    each = shop.ORDERS_PER_CUSTOMER
    assert orders >= 200 and orders % (2 * each) == 0, "--orders must be a multiple of 50, and at least 200"
    half = orders // 2
    with ReplicatedBank(tmp_path) as bank, Application(postgres, url, bank) as app:
        bank.start()
        app.start()
        app.sell_through_crashes(range(half), cluster=1)
        bank.run("backup", "backups")

        # The backup has the first of these customers, and lacks the other.
        app.spawn("tests/shop.py", half, half + each)
        app.await_answer(f"payout-{half // each}")
        bank.client.erase_accounts(accounts=["customer-0:wallet", f"customer-{half // each}:wallet"])
        erased = {*range(each), *range(half, half + each)}
        bank.split()
        app.sell_through_crashes(range(half + each, orders - each), cluster=2)
        assert_paid_once(app, orders - each, erased)

        app.run("pause")
        app.spawn("tests/shop.py", orders - each, orders)
        bank.restore("backups")
        missing = app.run("check", exit_code=1).splitlines()
        assert f"order sale-{half} was paid, but its payment is missing" in missing
        assert all(line.endswith("is missing") for line in missing)
        with app.spawn("main.py", "resend"):  # killed halfway
            app.await_row(f"outbox WHERE order_id = 'sale-{half + half // 2}' AND request ? 'effective_date'")
        app.run("resend")
        bank.client.erase_account_text("customer-0:wallet")
        assert_paid_once(app, orders, erased)
        assert bank.client.audit()["ok"]
        [repeated] = column(app.db, "SELECT count(*) FROM outbox WHERE attempts > 1")
    with capsys.disabled():
        print(f"{orders} sales; crashes interrupted {repeated} requests; the restore lost {len(missing)} payments")


def assert_wallets(app, expected):
    bank = app.bank.client
    assert balances(bank) == expected
    assert [wallet for wallet in expected if bank.get_account(wallet)["held"]] == []


def test_each_wallet_is_exact_or_the_check_names_the_payment(postgres, url, tmp_path, pytestconfig, capsys):
    count = pytestconfig.getoption("jobs")
    half = count // 2
    frozen = "frozen:wallet"
    leaving = "leaving:wallet"
    purchase = 200 * count
    # Some wallets use up their grant, and the others have a rest that expires.
    grants = {wallet: 5 * count * (number + 1) for number, wallet in enumerate(jobs.WALLETS)} | {frozen: 500}
    expected = dict.fromkeys(jobs.WALLETS, purchase)
    unused = dict(grants)
    for wallet, cost, day in map(jobs.job, range(count)):
        covered = min(cost, unused[wallet]) if day <= jobs.LAST_DAY else 0
        unused[wallet] -= covered
        expected[wallet] -= cost - covered
    expected |= {frozen: purchase, leaving: 0}

    with ReplicatedBank(tmp_path) as servers, Application(postgres, url, servers) as app:
        servers.start()
        app.start()
        db = app.db
        bank = servers.client
        metering.set_up(db)
        for wallet in expected:
            outbox.open_account(db, wallet, {"currency": "USD"})
            pay(db, f"purchase-{wallet}", f"@world {wallet} {purchase}")
        for wallet, amount in grants.items():
            metering.grant(db, f"grant-{wallet}", wallet, amount, first_day=jobs.FIRST_DAY, last_day=jobs.LAST_DAY)
        app.await_all_answers()
        app.meter_through_crashes(range(half))

        def refund_by_staff(id, number):
            refund = bank.refund(row(db, f"job-{number}")["id"], id, amount=7)
            db.execute("INSERT INTO reviewed VALUES (%s) ON CONFLICT DO NOTHING", (refund["key"],))
            return refund["key"]

        # The backup has a refund, the freeze, and the holds of two jobs that are still running.
        refund_by_staff("kept", 0)
        expected[jobs.WALLETS[0]] += 7
        for wallet in (frozen, leaving):
            assert metering.reserve(bank, f"long-{wallet}", wallet, jobs.ESTIMATE, expires_at=jobs.EXPIRES_AT)
        bank.change_account(frozen, version=0, state="frozen")
        servers.run("backup", "backups")

        for wallet in (frozen, leaving):
            metering.charge(db, f"long-{wallet}", wallet, 60, model="large", day=jobs.LAST_DAY)
        app.meter_through_crashes(range(half, count))
        app.await_all_answers()
        metering.release_charged(db, bank)
        pay(db, "payout", f"{leaving} @world all")  # needs the money that was held
        for wallet in grants:
            assert metering.expire_grant(db, bank, f"grant-{wallet}", jobs.LAST_DAY)
        lost = refund_by_staff("lost", half)
        refunded = jobs.job(half)[0]
        expected[refunded] += 7
        app.await_all_answers()
        assert_wallets(app, expected)
        assert check.differences(db, bank) == []

        recovery.pause(db)
        [before_ns] = column(db, "SELECT max(committed_ns) FROM mirror.payments")
        servers.restore("backups")
        metering.release_charged(db, bank)
        with app.spawn("main.py", "resend"):  # killed halfway
            halfway = row(db, f"job-{half + half // 2}")["id"]
            app.await_row(f"mirror.payments WHERE key = '{halfway}' AND committed_ns > {before_ns}")
        app.run("resend")
        line = f"payment {lost} was lost in a restore: {metering.REVENUE} to {refunded} 7 USD (in minor units)"
        [found] = app.run("check", exit_code=1).splitlines()
        assert found.startswith(f"{line}; it was a refund of ")
        assert_wallets(app, expected | {refunded: expected[refunded] - 7})

        refund_by_staff("lost", half)
        assert check.differences(db, bank) == []
        assert_wallets(app, expected)
        assert bank.audit()["ok"]
    with capsys.disabled():
        print(f"{count} metered jobs; the check named the refund that the restore lost")
