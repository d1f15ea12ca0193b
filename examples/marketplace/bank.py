"""A small client for raftbank's HTTP API that retries safely. It needs only the standard library."""

import csv
import http.client
import io
import json
import time
import urllib.error
import urllib.parse
import urllib.request
from collections.abc import Iterator, Mapping
from typing import Any, NotRequired, TypedDict

# "from" is a keyword, so this type cannot be written as a class. Amounts are in minor units.
Part = TypedDict("Part", {"from": str, "to": str, "amount": str, "currency": NotRequired[str]})


class Transfer(TypedDict):
    """The fields of a transfer that this example uses. /docs lists all of them."""

    id: str
    key: str
    status: str
    parts: list[Part]
    reference: NotRequired[str]
    refund_of: NotRequired[str]
    refundable: NotRequired[list[str]]


def part(payer: str, payee: str, cents: int) -> Part:
    return {"from": payer, "to": payee, "amount": str(cents)}


class BankError(Exception):
    """A final answer of the bank. Retrying the same request would fail again."""

    def __init__(self, problem: Mapping[str, Any]) -> None:
        super().__init__(f"{problem['code']}: {problem.get('detail', problem['title'])}")
        self.code: str = problem["code"]
        self.applied: str = problem["applied"]  # only "no" guarantees that no money moved


class OutcomeUnknownError(Exception):
    """The bank gave no final answer in time. Repeat the call later, with the same id."""


class Bank:
    """A connection to a client server. An open bank, such as the demo, needs no token."""

    def __init__(self, url: str, token: str = "", patience_seconds: float = 60) -> None:
        self._url = url.rstrip("/")
        self._headers = {"Authorization": f"Bearer {token}"} if token else {}
        self._patience_seconds = patience_seconds

    def get(self, path: str, query: Mapping[str, str] | None = None) -> Any:
        return json.loads(self._send("GET", path, query))

    def put(self, path: str, body: Mapping[str, object]) -> Any:
        return json.loads(self._send("PUT", path, body=json.dumps(body).encode()))

    def items(self, path: str, field: str, query: Mapping[str, str]) -> Iterator[Any]:
        """Yields the items of every page of a list."""
        while True:
            page = self.get(path, query)
            yield from page[field]
            if "next" not in page:
                return
            query = {**query, "after": page["next"]}

    def export(self, path: str, query: Mapping[str, str]) -> list[dict[str, str]]:
        """Returns a whole list from its CSV form, in which amounts are decimal."""
        text = self._send("GET", path, query, accept="text/csv").decode()
        return list(csv.DictReader(io.StringIO(text)))

    def _send(
        self,
        method: str,
        path: str,
        query: Mapping[str, str] | None = None,
        body: bytes | None = None,
        accept: str = "application/json",
    ) -> bytes:
        """Repeats a request until the answer is final. The id in its path makes that safe."""
        url = f"{self._url}{urllib.parse.quote(path)}?{urllib.parse.urlencode(query or {})}"
        headers = {**self._headers, "Accept": accept, "Content-Type": "application/json"}
        request = urllib.request.Request(url, body, headers, method=method)
        deadline, delay = time.monotonic() + self._patience_seconds, 0.1
        while True:
            failure: Exception
            try:
                with urllib.request.urlopen(request, timeout=30) as response:
                    return bytes(response.read())
            except urllib.error.HTTPError as error:
                problem = _read_problem(error)
                if problem and problem["retry"] != "same_id":
                    raise BankError(problem) from None
                failure = BankError(problem) if problem else error
            except (OSError, http.client.HTTPException) as error:
                failure = error
            if time.monotonic() + delay > deadline:
                raise OutcomeUnknownError(f"{method} {path}") from failure
            time.sleep(delay)
            delay = min(2 * delay, 5)


def _read_problem(error: urllib.error.HTTPError) -> dict[str, Any] | None:
    """Returns the bank's description of an error, or None if a proxy answered or the body broke off."""
    with error:
        if error.headers.get_content_type() != "application/problem+json":
            return None
        try:
            return dict(json.load(error))
        except (OSError, ValueError, http.client.HTTPException):
            return None
