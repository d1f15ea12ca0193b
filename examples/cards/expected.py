"""What a wallet must show after each message, worked out without raftbank."""

from issuer import Answer, Message


class Wallet:
    """The rules of a card account, in memory."""

    def __init__(self, balance: int) -> None:
        self.balance = balance
        self._holds: dict[str, int] = {}  # by authorization; 0 once it is declined or has ended
        self._answers: dict[Message, Answer] = {}

    @property
    def held(self) -> int:
        """The sum of the open authorizations."""
        return sum(self._holds.values())

    def receive(self, message: Message) -> Answer:
        """A duplicate changes nothing, and gets the first answer."""
        if message.kind in ("increment", "partial-reversal") and message.authorization not in self._holds:
            return Answer("later")
        if message not in self._answers:
            self._answers[message] = self._apply(message)
        return self._answers[message]

    def _apply(self, message: Message) -> Answer:
        purchase = message.authorization
        rest = self._holds.get(purchase, 0)
        covered = message.cents if message.advice else min(message.cents, max(self.balance - self.held, 0))
        match message.kind:
            case "authorization" if purchase in self._holds:
                return Answer("obsolete")
            case "authorization":
                approved = covered if covered == message.cents or message.allows_partial else 0
                self._holds[purchase] = approved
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
                if message.final:
                    self._holds[purchase] = 0
                elif rest:
                    self._holds[purchase] = max(rest - message.cents, 0)
            case "force-post":
                self.balance -= message.cents
            case "credit":
                self.balance += message.cents
        return Answer("accepted")
