"""A small client for raftbank's HTTP API that retries safely. It needs only the standard library."""

import http.client
import json
import time
import urllib.error
import urllib.parse
import urllib.request
from collections.abc import Iterator, Mapping
from typing import Any


class BankError(Exception):
    """A final answer of the bank. Retrying the same request would fail again."""

    def __init__(self, problem: Mapping[str, Any]) -> None:
        super().__init__(f"{problem['code']}: {problem.get('detail', problem['title'])}")
        self.status: int = problem["status"]
        self.code: str = problem["code"]
        self.account: str | None = problem.get("account")  # the one that caused a refusal


class OutcomeUnknownError(Exception):
    """The bank gave no final answer in time. Repeat the call later, with the same id."""


class Bank:
    """A connection to a client server. An open bank needs no token."""

    def __init__(self, url: str, token: str = "", patience_seconds: float = 60) -> None:
        self._url = url.rstrip("/")
        self._headers = {"Authorization": f"Bearer {token}"} if token else {}
        self._patience_seconds = patience_seconds

    def get(self, path: str, query: Mapping[str, str] | None = None) -> Any:
        return json.loads(self.download(path, query or {}))

    def put(self, path: str, body: Mapping[str, object]) -> Any:
        return json.loads(self._send("PUT", path, {}, json.dumps(body).encode()))

    def post(self, path: str, body: Mapping[str, object]) -> Any:
        return json.loads(self._send("POST", path, {}, json.dumps(body).encode()))

    def download(self, path: str, query: Mapping[str, str]) -> bytes:
        return self._send("GET", path, query, None)

    def items(self, path: str, field: str, query: Mapping[str, str]) -> Iterator[Any]:
        """Yields the items of every page of a list."""
        while True:
            page = self.get(path, query)
            yield from page[field]
            if "next" not in page:
                return
            query = {**query, "after": page["next"]}

    def _send(self, method: str, path: str, query: Mapping[str, str], body: bytes | None) -> bytes:
        """Repeats a request until the answer is final. Every request of this example is idempotent."""
        url = f"{self._url}{urllib.parse.quote(path)}?{urllib.parse.urlencode(query)}"
        request = urllib.request.Request(
            url, body, {**self._headers, "Content-Type": "application/json"}, method=method
        )
        deadline, delay = time.monotonic() + self._patience_seconds, 0.1
        while True:
            failure: Exception
            try:
                with urllib.request.urlopen(request, timeout=60) as response:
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
