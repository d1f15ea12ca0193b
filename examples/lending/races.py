"""Tests lending.py: lets another payment arrive between each read and the payment that depends on it."""

import sys
from collections.abc import Callable
from datetime import date

from raftbank import Bank

from lending import Debts, Loan, set_up

DAY = date(2026, 2, 1)


class InterruptedLoan(Loan):
    """A loan of 100.00 whose next read is outdated at once."""

    def __init__(self, bank: Bank, name: str, interruption: Callable[[Loan], None]) -> None:
        super().__init__(bank, name, f"customer-{name}:eur")
        self.interruptions = [interruption]
        self.check_out(100_00, DAY)

    def debts(self) -> Debts:
        debts = super().debts()
        if self.interruptions:
            self.interruptions.pop()(self)
        return debts

    def expect(self, *, refused: str, principal: int, wallet: int) -> None:
        first = self.bank.get_transfer(f"{self.name}:{refused}:1")
        assert first["reason"] == "condition_failed", first
        assert self.debts() == {self.fees: 0, self.interest: 0, self.principal: principal}, self.debts()
        assert self.bank.get_account(self.wallet)["balance"] == wallet


def charge_fee(loan: Loan) -> None:
    loan.charge_late_fee(DAY, allowed=0)


with Bank(sys.argv[1]) as bank:
    set_up(bank)
    repaid = InterruptedLoan(bank, "repaid", charge_fee)
    returned = InterruptedLoan(bank, "returned", lambda loan: loan.repay("payment", 60_00, DAY))
    lost = InterruptedLoan(bank, "lost", charge_fee)
    for _ in "the first run", "a run after a crash":
        repaid.repay("payment", 25_00, DAY)
        repaid.expect(refused="payment", principal=80_00, wallet=0)
        returned.refund("return", 70_00, DAY)
        returned.expect(refused="return", principal=0, wallet=30_00)
        lost.write_off(DAY)
        lost.expect(refused="write-off", principal=0, wallet=0)
