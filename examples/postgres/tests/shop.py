"""The application of the disaster test. `shop.py FIRST END` places these orders, and may be repeated."""

import os
import sys

import outbox
from database import connect
from steps import pay

ORDERS_PER_CUSTOMER = 25


def price(number):
    return 100 + 20 * (number % 37)


def place(db, number):
    """Places a sale. Each customer also has a refused order, a top-up, a refund and a payout."""
    customer, nth = divmod(number, ORDERS_PER_CUSTOMER)
    wallet = f"customer-{customer}:wallet"
    if nth == 0:
        outbox.open_account(db, "shop", {"currency": "EUR"})
        outbox.open_account(db, wallet, {"currency": "EUR"})
        pay(db, f"refused-{customer}", f"{wallet} shop 1")
        pay(db, f"top-up-{customer}", f"@world {wallet} 100000")
    sale = f"{wallet} shop {price(number)}, shop @fees {price(number) // 10}"
    pay(db, f"sale-{number}", sale, reference=f"sale-{number}")
    if nth == ORDERS_PER_CUSTOMER - 1:
        outbox.refund(db, f"return-{customer}", f"sale-{number}", {"amount": price(number) // 2})
        pay(db, f"payout-{customer}", "shop @world all")


def expected_balances(orders):
    """Computes the balances after whole customers, without the bank or the database."""
    balances = {"shop": 0, "@fees": 0}
    for customer, first in enumerate(range(0, orders, ORDERS_PER_CUSTOMER)):
        prices = [price(first + nth) for nth in range(ORDERS_PER_CUSTOMER)]
        spent = sum(prices) - prices[-1] // 2
        balances[f"customer-{customer}:wallet"] = 100000 - spent
        balances["@fees"] += spent // 10
    return balances | {"@world": -sum(balances.values())}


if __name__ == "__main__":
    with connect(os.environ["DATABASE_URL"]) as db:
        for number in range(int(sys.argv[1]), int(sys.argv[2])):
            with db.transaction():
                place(db, number)
