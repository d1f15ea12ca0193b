"""Books the messages of a card network, in any order and however often they arrive.

Each request is built from its message alone, so a duplicate becomes the same request, and the issuer
needs no lock or database. docs/manual/11-cards.md explains the requests. Amounts are in euro cents.
"""

from dataclasses import dataclass
from datetime import datetime, timedelta
from http import HTTPStatus
from typing import Literal, assert_never

from raftbank import Bank, RefusedError, UnknownOutcomeError
from raftbank.types import TransferPart

NETWORK = "@network"  # what the issuer owes the card network
HOLD_LIFETIME = timedelta(days=7)

Kind = Literal["authorization", "increment", "partial-reversal", "reversal", "clearing", "force-post", "credit"]


@dataclass(frozen=True)
class Message:
    """What the card processor sends."""

    kind: Kind
    id: str
    authorization: str  # the processor's id for all messages of one purchase
    wallet: str
    time: datetime
    cents: int = 0
    fee: int = 0  # the issuer's fee for a clearing
    advice: bool = False  # the network has approved it already, so it cannot be declined
    allows_partial: bool = False  # the merchant accepts an approval of less
    final: bool = False  # no further clearing follows


@dataclass(frozen=True)
class Answer:
    """For "later", queue the message again, a limited number of times: its hold has not arrived."""

    status: Literal["accepted", "declined", "obsolete", "later"]
    approved: int = 0  # by an authorization


class Issuer:
    """Any number of issuers can work on the same wallets at once."""

    def __init__(self, bank: Bank) -> None:
        # An early adjustment must not block the messages behind it.
        self._bank = bank.with_options(wait_for_hold=False)
        bank.open_company_account(name=NETWORK, type="liability", refundable=False)

    def open_wallet(self, wallet: str, cents: int) -> None:
        """Opens a cardholder's account with its first top-up."""
        self._bank.open_account(wallet, currency="EUR")
        self._bank.transfer(f"load-{wallet}", parts=[{"from": "@world", "to": wallet, "amount": cents}])

    def handle(self, message: Message) -> Answer:
        """Books a message. After an UnknownOutcomeError, handle it again; never treat it as declined.

        A RefusedError needs an operator: for example, a clearing has arrived for a closed wallet.
        """
        try:
            return self._send(message)
        except UnknownOutcomeError as error:
            if error.code != "hold_not_placed":
                raise
            return Answer("later")
        except RefusedError as error:
            moves_money = message.kind in ("clearing", "force-post", "credit")
            if moves_money or error.status != HTTPStatus.UNPROCESSABLE_ENTITY:  # not a business refusal
                raise
            if error.code in ("cancelled", "no_hold"):  # the purchase has ended already
                return Answer("obsolete")
            if message.advice:
                raise
            return Answer("declined")

    def _send(self, message: Message) -> Answer:
        # Adjustments, captures and transfers share one set of ids, so each kind has a prefix.
        request_id = f"{message.kind}-{message.id}"
        hold_id = f"auth-{message.authorization}"
        wallet = message.wallet
        match message.kind:
            case "authorization":
                return self._authorize(hold_id, message)
            case "increment":
                self._bank.adjust_hold(hold_id, request_id, from_=wallet, increase=message.cents, force=message.advice)
            case "partial-reversal":
                self._bank.adjust_hold(hold_id, request_id, from_=wallet, decrease=message.cents)
            case "reversal":
                self._bank.cancel_hold(hold_id, from_=wallet)
            case "clearing":
                self._clear(hold_id, request_id, message)
            case "force-post":
                self._force(request_id, {"from": wallet, "to": NETWORK, "amount": message.cents})
            case "credit":  # not a refund, because it can precede its purchase
                self._force(request_id, {"from": NETWORK, "to": wallet, "amount": message.cents})
            case _:
                assert_never(message.kind)
        return Answer("accepted")

    def _authorize(self, hold_id: str, message: Message) -> Answer:
        hold = self._bank.hold(
            hold_id,
            from_=message.wallet,
            to=NETWORK,
            amount=message.cents,
            expires_at=message.time + HOLD_LIFETIME,  # our clock would differ in a duplicate
            up_to=message.allows_partial and not message.advice,
            force=message.advice,
        )
        # A duplicate gets the hold as it is now, which may have been adjusted.
        return Answer("accepted", approved=hold.get("initial", hold["amount"]))

    def _clear(self, hold_id: str, capture_id: str, message: Message) -> None:
        self._bank.capture(
            hold_id,
            capture_id,
            from_=message.wallet,
            to=NETWORK,
            amount=message.cents,
            parts=[{"from": message.wallet, "to": "@fees", "amount": message.fee}] if message.fee else [],
            force=True,
            release_rest=message.final,
        )

    def _force(self, transfer_id: str, part: TransferPart) -> None:
        self._bank.transfer(transfer_id, parts=[part], force=True)
