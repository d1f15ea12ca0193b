"""What a marketplace does with money. Amounts are in cents.

Every id is derived from something that the application has already stored, such as the order's
number. After a crash or an UnknownOutcomeError, call the same method again: money moves only once.
"""

from dataclasses import dataclass
from datetime import datetime
from typing import TypedDict

from raftbank import Bank
from raftbank.types import Transfer, TransferPart

COMMISSION_PERCENT = 10


class Text(TypedDict):
    reference: str
    metadata: dict[str, str]


@dataclass(frozen=True)
class Order:
    number: str
    buyer: str  # accounts
    shop: str

    def text(self) -> Text:
        """The reference appears in statements, and search finds both it and the metadata."""
        return {"reference": f"Order {self.number}", "metadata": {"order": self.number}}


@dataclass(frozen=True)
class Closing:
    """The books at one moment. Reading them again, however much later, gives the same result."""

    balances: dict[str, int]  # by account
    totals: dict[str, int]  # what all customers hold, by currency


def part(payer: str, payee: str, cents: int) -> TransferPart:
    return {"from": payer, "to": payee, "amount": cents}


def commission(cents: int) -> int:
    return cents * COMMISSION_PERCENT // 100


class Marketplace:
    def __init__(self, bank: Bank) -> None:
        self._bank = bank

    def open_account(self, owner: str, currency: str) -> str:
        name = f"{owner}:{currency.lower()}"
        self._bank.open_account(name, currency=currency)
        return name

    def top_up(self, receipt: str, account: str, cents: int) -> Transfer:
        """Books money that a card processor has collected. @world is everything outside the bank."""
        return self._bank.transfer(f"top-up-{receipt}", parts=[part("@world", account, cents)], reference="Top-up")

    def pay(self, order: Order, price: int, courier: str, delivery: int) -> Transfer:
        """Splits one payment between the shop, the courier and the marketplace: all or nothing."""
        parts = [
            part(order.buyer, order.shop, price - commission(price)),
            part(order.buyer, courier, delivery),
            part(order.buyer, "@fees", commission(price)),
        ]
        return self._bank.transfer(f"order-{order.number}", parts=parts, **order.text())

    def reserve(self, order: Order, cents: int, until: datetime) -> None:
        """Sets the price aside until the goods ship. Store until: a retry must send the same time."""
        self._bank.hold(
            f"order-{order.number}", from_=order.buyer, to=order.shop, amount=cents, expires_at=until, **order.text()
        )

    def ship(self, order: Order, parcel: int, cents: int, *, last: bool = False) -> Transfer:
        """Captures the price of one parcel. The last one releases what is left of the hold."""
        fee = commission(cents)
        return self._bank.capture(
            f"order-{order.number}",
            f"order-{order.number}:parcel-{parcel}",
            amount=cents,
            release_rest=last,
            parts=[part(order.shop, "@fees", fee)] if fee else None,
            **order.text(),
        )

    def refund(self, payment: Transfer, case: str, cents: int | None, reason: str) -> Transfer:
        """Returns some cents, or with None all that is left. Every party gives back its share.

        The bank refuses to refund more than was paid, even if two agents try at the same moment.
        """
        if cents is None:
            return self._bank.refund(payment["key"], f"refund-{case}", all=True, reference=reason)
        return self._bank.refund(payment["key"], f"refund-{case}", amount=cents, reference=reason)

    def exchange(self, quote: str, sell: tuple[str, int], buy: tuple[str, int]) -> Transfer:
        """Converts at a quoted rate: sell and buy are each an account and an amount."""
        parts = [part(sell[0], "@fx", sell[1]), part("@fx", buy[0], buy[1])]
        return self._bank.transfer(f"exchange-{quote}", parts=parts, reference="Exchange")

    def pay_out(self, run: str, account: str) -> int:
        """Empties an account, and returns the amount to send to its owner's bank."""
        paid = self._bank.transfer(
            f"payout-{run}-{account}", parts=[{"from": account, "to": "@world", "amount": "all"}], reference="Payout"
        )
        return int(paid["parts"][0]["amount"])

    def find(self, order: Order) -> list[Transfer]:
        """Returns an order's payments, newest first. The search fails rather than omit one."""
        found = self._bank.iter_search_transfers(metadata={"order": order.number})
        return [self._bank.get_transfer(transfer["key"]) for transfer in found]

    def close(self, end_of_day: datetime, prefix: str) -> Closing:
        """Checks that the books balanced at a past moment, and lists the accounts with a prefix."""
        audit = self._bank.get_past_audit(at=end_of_day)  # waits until that moment is final
        if not audit["ok"]:
            raise RuntimeError(f"the books do not balance: {audit}")
        accounts = self._bank.iter_accounts(at=end_of_day, prefix=prefix)
        return Closing(
            balances={account["name"]: account["balance"] for account in accounts},
            totals={total.get("currency", ""): total["customers"] for total in audit["totals"]},
        )
