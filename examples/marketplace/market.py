"""What a marketplace does with money. Amounts are in cents.

Every id is derived from something that the application has already stored, such as the order's
number. After a crash or an OutcomeUnknownError, call the same method again: money moves only once.
"""

from dataclasses import dataclass
from datetime import datetime

from bank import Bank, Part, Transfer, part

COMMISSION_PERCENT = 10


@dataclass(frozen=True)
class Order:
    number: str
    buyer: str  # accounts
    shop: str

    def text(self) -> dict[str, object]:
        """The reference appears in statements, and search finds both it and the metadata."""
        return {"reference": f"Order {self.number}", "metadata": {"order": self.number}}


@dataclass(frozen=True)
class Closing:
    """The books at one moment. Reading them again, however much later, gives the same result."""

    balances: dict[str, int]  # by account
    totals: dict[str, int]  # what all customers hold, by currency


def commission(cents: int) -> int:
    return cents * COMMISSION_PERCENT // 100


class Marketplace:
    def __init__(self, bank: Bank) -> None:
        self._bank = bank

    def open_account(self, owner: str, currency: str) -> str:
        name = f"{owner}:{currency.lower()}"
        self._bank.put(f"/v1/accounts/{name}", {"currency": currency})
        return name

    def top_up(self, receipt: str, account: str, cents: int) -> Transfer:
        """Books money that a card processor has collected. @world is everything outside the bank."""
        return self._transfer(f"top-up-{receipt}", [part("@world", account, cents)], {"reference": "Top-up"})

    def pay(self, order: Order, price: int, courier: str, delivery: int) -> Transfer:
        """Splits one payment between the shop, the courier and the marketplace: all or nothing."""
        parts = [
            part(order.buyer, order.shop, price - commission(price)),
            part(order.buyer, courier, delivery),
            part(order.buyer, "@fees", commission(price)),
        ]
        return self._transfer(f"order-{order.number}", parts, order.text())

    def reserve(self, order: Order, cents: int, until: datetime) -> None:
        """Sets the price aside until the goods ship. Store until: a retry must send the same time."""
        hold = {"from": order.buyer, "to": order.shop, "amount": str(cents), "expires_at": until.isoformat()}
        self._bank.put(f"/v1/holds/order-{order.number}", hold | order.text())

    def ship(self, order: Order, parcel: int, cents: int, *, last: bool = False) -> Transfer:
        """Captures the price of one parcel. The last one releases what is left of the hold."""
        capture: dict[str, object] = {"amount": str(cents), "release_rest": last}
        if fee := commission(cents):
            capture["parts"] = [part(order.shop, "@fees", fee)]
        path = f"/v1/holds/order-{order.number}/captures/order-{order.number}:parcel-{parcel}"
        paid: Transfer = self._bank.put(path, capture | order.text())
        return paid

    def refund(self, payment: Transfer, case: str, cents: int | None, reason: str) -> Transfer:
        """Returns some cents, or with None all that is left. Every party gives back its share.

        The bank refuses to refund more than was paid, even if two agents try at the same moment.
        """
        amount: dict[str, object] = {"all": True} if cents is None else {"amount": str(cents)}
        path = f"/v1/transfers/{payment['key']}/refunds/refund-{case}"
        refunded: Transfer = self._bank.put(path, amount | {"reference": reason})
        return refunded

    def exchange(self, quote: str, sell: tuple[str, int], buy: tuple[str, int]) -> Transfer:
        """Converts at a quoted rate: sell and buy are each an account and an amount."""
        parts = [part(sell[0], "@fx", sell[1]), part("@fx", buy[0], buy[1])]
        return self._transfer(f"exchange-{quote}", parts, {"reference": "Exchange"})

    def pay_out(self, run: str, account: str) -> int:
        """Empties an account, and returns the amount to send to its owner's bank."""
        everything: Part = {"from": account, "to": "@world", "amount": "all"}
        paid = self._transfer(f"payout-{run}-{account}", [everything], {"reference": "Payout"})
        return int(paid["parts"][0]["amount"])

    def find(self, order: Order) -> list[Transfer]:
        """Returns an order's payments, oldest first. The export fails rather than omit one."""
        lines = self._bank.export("/v1/transfers", {"metadata[order]": order.number})
        return [self._bank.get(f"/v1/transfers/{line['key']}") for line in lines]

    def close(self, end_of_day: datetime, prefix: str) -> Closing:
        """Checks that the books balanced at a past moment, and lists the accounts with a prefix."""
        at = end_of_day.isoformat()
        audit = self._bank.get("/v1/audit", {"at": at})  # waits until that moment is final
        if not audit["ok"]:
            raise RuntimeError(f"the books do not balance: {audit}")
        accounts = self._bank.items("/v1/accounts", "accounts", {"at": at, "prefix": prefix})
        return Closing(
            balances={account["name"]: int(account["balance"]) for account in accounts},
            totals={total.get("currency", ""): int(total["customers"]) for total in audit["totals"]},
        )

    def _transfer(self, transfer_id: str, parts: list[Part], text: dict[str, object]) -> Transfer:
        sent: Transfer = self._bank.put(f"/v1/transfers/{transfer_id}", {"parts": parts} | text)
        return sent
