"""The retry rule. It does no I/O, so Bank and AsyncBank share it.

Once a copy of a write may have been sent, only the bank can settle its outcome. Every other way
in which the call ends is an unknown outcome, whatever happened to the later copies.
"""

import random
import re
from collections import Counter
from collections.abc import Callable, Generator
from typing import Any, NamedTuple

import httpx

from ._errors import (
    AlreadyCommittedError,
    BatchError,
    RaftbankError,
    RefusedError,
    UnavailableError,
    UnknownOutcomeError,
    UnverifiedServerError,
    outcome,
)
from ._messages import RECORDED, Request, Response
from ._server import Server, Trust, failed_verification
from .types import Problem, Transfer

FIRST_DELAY_SECONDS = 0.1
MAX_DELAY_SECONDS = 2.0

# httpx raises these before it writes any part of a request.
NOT_SENT = (httpx.ConnectError, httpx.ConnectTimeout, httpx.PoolTimeout)


class Timing(NamedTuple):
    """The limits of a call in seconds, and the clock that measures them."""

    deadline: float
    timeout: float
    clock: Callable[[], float]


class Attempt(NamedTuple):
    """A request to send over the connections of trust."""

    request: httpx.Request
    trust: Trust


class Call:
    """One call of an operation with all its attempts.

    The driver iterates over steps(). For a float, it sleeps that many seconds. For an Attempt, it
    sends the request and sets reply. If the iteration ends without an error, result is set.
    """

    reply: Response | Exception
    result: Any

    def __init__(self, request: Request, server: Server, timing: Timing) -> None:
        self._request = request
        self._server = server
        self._clock = timing.clock
        self._timeout = timing.timeout + request.wait_seconds
        self._end = timing.clock() + timing.deadline + request.wait_seconds
        self._copies = 0  # that may have reached the bank
        self._results: list[Transfer] = []  # of a batch, combined over all attempts
        self._reason = "the deadline has passed"
        self._problem: Problem | None = None
        self._status: int | None = None
        self._cause: Exception | None = None

    def steps(self) -> Generator[Attempt | float, None, None]:
        """Yields what the driver must do next, and raises a RaftbankError if the call fails."""
        backoff = FIRST_DELAY_SECONDS
        while True:
            response = yield from self._send()
            if response and self._succeeded(response):
                return
            delay = max(backoff * random.uniform(0.5, 1), _retry_after(response))
            if self._clock() + delay >= self._end:
                raise self._unsettled(UnavailableError)
            yield delay
            backoff = min(2 * backoff, MAX_DELAY_SECONDS)

    def check_deadline(self) -> None:
        """Ends an attempt whose response is still arriving at the deadline."""
        if self._clock() > self._end:
            raise httpx.ReadTimeout("the response was not complete by the deadline")

    def annotate(self, interruption: BaseException) -> None:
        """Adds the id of a write to a cancellation, which must keep its type to take effect."""
        if self._request.is_write and not isinstance(interruption, RaftbankError):
            interruption.add_note(f"{self._subject()}: the outcome is unknown; repeat the same request")

    def _send(self) -> Generator[Attempt, None, Response | None]:
        """Sends at most one copy, using the first way of verifying the server that works."""
        failures: list[Exception] = []
        for trust in self._server.trusts:
            remaining = self._end - self._clock()
            if remaining <= 0:
                return None
            yield Attempt(self._server.build(self._request, trust, min(self._timeout, remaining)), trust)
            if isinstance(self.reply, Exception):
                failures.append(self.reply)
                self._cause = self.reply
                self._reason = "; ".join(dict.fromkeys(str(error) or type(error).__name__ for error in failures))
            if not isinstance(self.reply, NOT_SENT):
                self._copies += 1
                self._server.prefer(trust)
                return self.reply if isinstance(self.reply, Response) else None
        # A handshake that was only interrupted may be the one that would have verified the server.
        if all(map(failed_verification, failures)):
            self._reason = f"cannot verify the server, so check the URL, the token and ca_file: {self._reason}"
            raise self._unsettled(UnverifiedServerError)
        return None

    def _succeeded(self, response: Response) -> bool:
        """Returns True for a success and False for a retry, and raises any other outcome."""
        self._status = response.status
        if response.status != 200:
            self._raise_if_final(response)
            return False
        try:
            self.result = self._request.result(response)
        except ValueError as error:
            self._cause = error
            self._reason = f"invalid response: {error}"
            return False
        return self._request.operation != "batch" or self._batch_succeeded()

    def _raise_if_final(self, response: Response) -> None:
        problem = response.problem()
        if problem is None:
            self._reason = f"HTTP status {response.status} without an error of the bank"
            if response.status == 400 and b"HTTPS" in response.body:
                self._reason += "; the server may need an https:// URL"
            if 300 <= response.status < 500 and response.status not in (408, 429):
                raise self._unsettled(UnavailableError)
            return
        self._problem = problem
        self._reason = _describe(problem)
        if problem["retry"] == "same_id":
            return
        if problem["applied"] == "yes":
            raise self._error(AlreadyCommittedError, "has already committed")
        if self._is_refusal(problem):
            raise self._error(RefusedError, "was refused")
        raise self._unsettled(UnavailableError)

    def _is_refusal(self, problem: Problem) -> bool:
        if not self._request.is_write:
            return True
        if problem["applied"] != "no" or self._results:
            return False
        if self._copies == 1:
            return True
        # Only the ledger's verdict on the id covers the earlier copies. For example, an older
        # client server can reject a field of a request that a newer one has already applied.
        from_ledger = problem["retry"] == "new_id" or problem["code"] == "id_conflict"
        return from_ledger and self._request.operation in RECORDED

    def _batch_succeeded(self) -> bool:
        latest: list[Transfer] = self.result["results"]
        self._results = list(map(_more_certain, self._results or latest, latest))
        self.result["results"] = self._results
        failed = [result for result in self._results if outcome(result) != "committed"]
        if not failed:
            return True
        first = failed[0]
        self._reason = f"{first['id']}: {_describe(first['problem']) if 'problem' in first else first['status']}"
        if any("problem" in result and result["problem"]["retry"] == "same_id" for result in failed):
            return False
        raise self._unsettled(UnavailableError)

    def _unsettled(self, harmless: type[RaftbankError]) -> RaftbankError:
        """Returns the error of a call that gives up, which is harmless if it changed nothing."""
        if self._results:
            counts = Counter(map(outcome, self._results))
            summary = ", ".join(f"{counts[word]} {word}" for word in ("committed", "refused", "unknown"))
            return self._error(BatchError, f"ended with {summary}", results=self._results)
        if self._request.is_write and self._copies:
            return self._error(UnknownOutcomeError, "has an unknown outcome; fix any cause and repeat the same request")
        return self._error(harmless, f"{'failed at' if self._copies else 'was not sent to'} {self._server.url}")

    def _error(self, kind: type[RaftbankError], verdict: str, **details: Any) -> RaftbankError:
        error = kind(
            f"{self._subject()} {verdict}: {self._reason}",
            id=self._request.id,
            ids=self._request.ids,
            problem=self._problem,
            status=self._status,
            **details,
        )
        if self._cause:
            error.__cause__ = self._cause
        return error

    def _subject(self) -> str:
        return f"{self._request.operation} {self._request.id or ''}".strip()


def _more_certain(earlier: Transfer, later: Transfer) -> Transfer:
    ranks = ["unknown", "refused", "committed"]
    return max(later, earlier, key=lambda result: ranks.index(outcome(result)))


def _describe(problem: Problem) -> str:
    return f"{problem.get('detail') or problem['title']} ({problem['code']})"


def _retry_after(response: Response | None) -> float:
    seconds = response.headers.get("retry-after", "") if response else ""
    return float(seconds) if re.fullmatch("[0-9]+", seconds) else 0.0
