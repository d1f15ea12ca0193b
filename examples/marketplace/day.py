"""Plays one day of a marketplace and checks every result. See README.md."""

import argparse
import csv
import io
import os
import secrets
import tempfile
import threading
import time
from collections.abc import Callable
from datetime import UTC, datetime, timedelta
from decimal import Decimal
from http import HTTPStatus
from http.client import HTTPConnection
from pathlib import Path

from raftbank import Bank, RefusedError
from raftbank.types import Transfer

from market import Marketplace, Order
from receiver import Inbox, listen


def refusal(call: Callable[[], object]) -> str:
    """Returns the code with which the bank refuses a call."""
    try:
        call()
    except RefusedError as error:
        assert error.problem["applied"] == "no", error
        return error.code
    raise AssertionError("the bank accepted the call")


def amounts(transfer: Transfer) -> list[int]:
    return [int(part["amount"]) for part in transfer["parts"]]


class Day:
    """All names and ids contain a random tag, so that the example can run again in the same bank."""

    def __init__(self, bank: Bank) -> None:
        self.bank, self.market = bank, Marketplace(bank)
        self.tag = "m" + secrets.token_hex(4)
        self.mia = self.market.open_account(f"{self.tag}-mia", "EUR")
        self.mia_usd = self.market.open_account(f"{self.tag}-mia", "USD")
        self.shop = self.market.open_account(f"{self.tag}-bookshop", "EUR")
        self.courier = self.market.open_account(f"{self.tag}-courier", "EUR")
        self.market.top_up(f"{self.tag}-1", self.mia, 20_000)

    def available(self, account: str) -> int:
        return self.bank.get_account(account)["available"]

    def split_and_refund(self) -> None:
        order = Order(f"{self.tag}-4711", self.mia, self.shop)
        payment = self.market.pay(order, 4500, self.courier, 500)
        assert amounts(payment) == [4050, 500, 450]
        assert self.market.pay(order, 4500, self.courier, 500)["key"] == payment["key"]  # a retry
        assert self.available(self.mia) == 15_000
        print("Mia paid 50.00: 40.50 to the shop, 5.00 to the courier and 4.50 in commission")

        refund = self.market.refund(payment, f"{self.tag}-1", 1000, "Damaged cover")
        assert amounts(refund) == [810, 100, 90] and refund["refund_of"] == payment["key"]
        assert refusal(lambda: self.market.refund(payment, f"{self.tag}-2", 4001, "Typo")) == "refund_exceeded"
        assert [found["refundable"] for found in self.market.find(order)] == [[3240, 400, 360]]
        print("She got 10.00 back; a refund of more than the remaining 40.00 was refused")

    def ship_in_parcels(self) -> None:
        order = Order(f"{self.tag}-4712", self.mia, self.shop)
        self.market.reserve(order, 8000, until=datetime.now(UTC) + timedelta(days=7))
        assert self.available(self.mia) == 8000
        too_large = Order(f"{self.tag}-4713", self.mia, self.shop)
        assert refusal(lambda: self.market.pay(too_large, 8000, self.courier, 500)) == "insufficient_funds"
        self.market.ship(order, 1, 3000)
        second = self.market.ship(order, 2, 2000, last=True)
        assert self.available(self.mia) == 11_000
        print("Of 80.00 reserved, two parcels captured 50.00 and the rest was released")

        self.market.refund(second, f"{self.tag}-3", None, "Parcel lost")
        assert (self.available(self.mia), self.available(self.shop)) == (13_000, 5940)
        print("The second parcel was refunded in full, including its commission")

    def exchange_and_pay_out(self) -> None:
        self.market.exchange(f"{self.tag}-1", sell=(self.mia, 1000), buy=(self.mia_usd, 1100))
        assert self.market.pay_out("today", self.shop) == 5940
        print("Mia exchanged 10.00 EUR for 11.00 USD, and the shop was paid out 59.40")

    def close(self) -> None:
        end = datetime.now(UTC)  # in production, the last moment of yesterday
        books = self.market.close(end, self.tag)
        assert books.balances == {self.mia: 12_000, self.mia_usd: 1100, self.shop: 0, self.courier: 400}
        self.market.top_up(f"{self.tag}-2", self.mia, 500)
        assert self.market.close(end, self.tag) == books
        export = self.bank.export_entries(self.shop, to=end, format="csv")
        statement = list(csv.DictReader(io.StringIO(export.decode("utf-8-sig"))))
        moved = [line["amount"] for line in statement if Decimal(line["amount"])]
        assert moved == ["40.50", "-8.10", "27.00", "18.00", "-18.00", "-59.40"], statement
        print("The books closed to zero, and a later payment did not change them")

    def check_webhooks(self, inbox: Inbox) -> None:
        names = ["top-up-#-1", "order-#-4711", "refund-#-1", "order-#-4712:parcel-1", "order-#-4712:parcel-2"]
        names += ["refund-#-3", "exchange-#-1", f"payout-today-{self.shop}", "top-up-#-2"]
        expected = sorted(name.replace("#", self.tag) for name in names)
        deadline = time.monotonic() + 60
        while (received := sorted(p["id"] for p in inbox.payments() if self.tag in p["id"])) != expected:
            assert time.monotonic() < deadline, f"is raftbank webhook running? Received only {received}"
            time.sleep(0.1)
        print(f"A signed webhook arrived for each of the {len(expected)} payments")

        # After a restore, a payment that is resent arrives again under another event id.
        before = inbox.payments()
        again = next(event for event in inbox.events() if event["type"] == "committed")
        again["id"] = "evt_resent"
        inbox.add("", again)
        inbox.add("bookshop", again)  # for another owner, it is not a duplicate
        assert inbox.payments().count(before[0]) == 1 and inbox.payments("bookshop") == before[:1]


def check_wrong_signature(port: int) -> None:
    connection = HTTPConnection("127.0.0.1", port, timeout=10)
    headers = {"webhook-id": "1", "webhook-timestamp": str(int(time.time())), "webhook-signature": "v1,AAAA"}
    connection.request("POST", "/", b"{}", headers)
    assert connection.getresponse().status == HTTPStatus.UNAUTHORIZED
    connection.close()


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("url", nargs="?", default="http://127.0.0.1:9000", help="of the bank's client server")
    parser.add_argument("--port", type=int, default=8090, help="of the webhook receiver")
    parser.add_argument("--secret-file", type=Path, default=Path("webhook.secret"))
    args = parser.parse_args()
    with tempfile.TemporaryDirectory() as directory:
        inbox = Inbox(Path(directory) / "inbox.db")
        with listen(args.port, {"": args.secret_file.read_text().strip()}, inbox) as server:
            threading.Thread(target=server.serve_forever, daemon=True).start()
            check_wrong_signature(args.port)
            day = Day(Bank(args.url, os.environ.get("RAFTBANK_TOKEN")))
            day.split_and_refund()
            day.ship_in_parcels()
            day.exchange_and_pay_out()
            day.close()
            day.check_webhooks(inbox)
            server.shutdown()


if __name__ == "__main__":
    main()
