"""What a wallet must show after each message, worked out without raftbank."""

from issuer import Answer, Message


class Wallet:
    """The rules of a card account, in memory."""

    def __init__(self, balance: int) -> None:
        self.balance = balance
        self._holds: dict[str, int] = {}  # by authorization; 0 once it has ended
        self._approved: dict[str, int] = {}  # by our own answer; 0 if it declined
        self._deducted: set[Message] = set()  # the clearings that have lowered a hold
        self._answers: dict[Message, Answer] = {}

    @property
    def held(self) -> int:
        """The sum of the open authorizations."""
        return sum(self._holds.values())

    def receive(self, message: Message) -> Answer:
        """A duplicate books nothing, and gets the first answer."""
        if message.kind in ("increment", "partial-reversal") and message.authorization not in self._holds:
            return Answer("later")
        if message not in self._answers:
            self._answers[message] = self._apply(message)
        elif message.kind == "clearing" and self._approved.get(message.authorization) == 0:
            self._deduct(message)  # an advice may have arrived since the first copy
        return self._answers[message]

    def _apply(self, message: Message) -> Answer:
        purchase = message.authorization
        rest = self._holds.get(purchase, 0)
        covered = message.cents if message.advice else min(message.cents, max(self.balance - self.held, 0))
        match message.kind:
            case "authorization" if message.cents == 0:
                if message.advice:
                    self._holds[purchase] = 0
            case "authorization" if message.advice and self._approved.get(purchase):
                more = message.cents - self._approved[purchase]
                if more and not rest:
                    return Answer("obsolete")
                self._holds[purchase] = max(rest + more, 0)
                return Answer("accepted", message.cents)
            case "authorization" if purchase in self._holds:
                return Answer("obsolete")
            case "authorization":
                approved = covered if covered == message.cents or message.allows_partial else 0
                if approved:
                    self._holds[purchase] = approved
                if not message.advice:
                    self._approved[purchase] = approved
                return Answer("accepted" if approved else "declined", approved)
            case "increment" | "partial-reversal" if not rest:
                return Answer("obsolete")
            case "increment" if covered < message.cents:
                return Answer("declined")
            case "increment":
                self._holds[purchase] += message.cents
            case "partial-reversal":
                self._holds[purchase] = max(rest - message.cents, 0)
            case "reversal":
                self._holds[purchase] = 0
            case "clearing":
                self.balance -= message.cents + message.fee
                self._deduct(message)
            case "force-post":
                self.balance -= message.cents
            case "credit":
                self.balance += message.cents
        return Answer("accepted")

    def _deduct(self, clearing: Message) -> None:
        purchase = clearing.authorization
        if clearing.final:
            self._holds[purchase] = 0
        elif purchase in self._holds and clearing not in self._deducted:
            self._holds[purchase] = max(self._holds[purchase] - clearing.cents, 0)
            self._deducted.add(clearing)
