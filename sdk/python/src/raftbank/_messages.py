"""Encodes a request, and recognizes the bank's response to it."""

import datetime
import json
import re
from collections.abc import Mapping
from typing import Any, NamedTuple, cast
from urllib.parse import quote, urlencode

import httpx

from . import types
from ._amounts import decode, encode, is_integer, is_list
from ._errors import InvalidArgumentError
from ._routes import ROUTES

JSON = "application/json"
NDJSON = "application/x-ndjson"
FILE_TYPES = {
    "csv": "text/csv",
    "xlsx": "application/vnd.openxmlformats-officedocument.spreadsheetml.sheet",
    "hledger": "text/plain",
}
MAX_WAIT_SECONDS = 30

# The bank records the outcome of these writes under their ids, so a retry gets the first outcome.
RECORDED = {"transfer", "refund", "hold", "capture", "adjust_hold", "batch"}


class Response(NamedTuple):
    """An HTTP response that has been read to its end."""

    status: int
    headers: httpx.Headers
    body: bytes

    def problem(self) -> types.Problem | None:
        """Returns the bank's error, or None if the response is something else, such as a proxy's."""
        try:
            problem = cast(types.Problem, parse(json.loads(self.body), "Problem"))
        except ValueError:
            return None
        return problem if problem["status"] == self.status else None


class Request:
    """A request that is encoded once, so that all attempts send the same bytes."""

    def __init__(self, operation: str, arguments: dict[str, Any]) -> None:
        self.operation = operation
        self.route = ROUTES[operation]
        self.is_write = self.route.method != "GET"
        names = re.findall(r"{(\w+)}", self.route.path)
        self.path = {name: _segment(name, arguments[name]) for name in names}
        self.id = self.path[names[-1]] if "id" in names else None

        given = {name: value for name, value in arguments.items() if value is not None and name not in names}
        query = {name: value for name, value in given.items() if name in self.route.query or not self.route.body}
        body = {name: value for name, value in given.items() if name not in query}
        try:
            self.target = self.route.path.format_map({name: quote(text, ":@") for name, text in self.path.items()})
            if query:
                self.target += "?" + _query_string(query)
            self.body = _json(encode(body, self.route.body)) if self.route.body else None
        except (TypeError, ValueError) as error:
            raise InvalidArgumentError(str(error), id=self.id) from None
        self.ids = _batch_ids(arguments["transfers"]) if operation == "batch" else []
        self.accept = _media_type(operation, arguments)

        wait = query.get("wait", MAX_WAIT_SECONDS if operation == "get_events" else 0)
        self.wait_seconds = max(wait, 0) if is_integer(wait) else 0

    def result(self, response: Response) -> Any:
        """Decodes a 200. Raises ValueError unless it is a complete response to this request."""
        if self.accept != JSON:
            return self._download(response)
        result = parse(json.loads(response.body), self.route.response)
        if self.operation == "batch":
            _check_batch(result["results"], self.ids)
        elif self.is_write and self.id:
            _check_id(result, self.id)
            if self.operation in RECORDED and result.get("status") in ("aborted", "in-doubt", "unknown"):
                raise ValueError(f"the status is {result['status']}")
        return result

    def _download(self, response: Response) -> Any:
        # httpx detects a truncated body, unless only the end of the connection delimits it.
        if "content-length" not in response.headers and "transfer-encoding" not in response.headers:
            raise ValueError("the download may be truncated, because it has neither a length nor chunks")
        if self.accept == NDJSON:
            return [parse(json.loads(line), self.route.response) for line in response.body.splitlines()]
        if not response.headers.get("content-type", "").startswith(self.accept):
            raise ValueError(f"the content type is not {self.accept}")
        return response.body


def parse(value: Any, type_name: str) -> Any:
    """Converts JSON to one of raftbank.types. Raises ValueError if it is something else."""
    _check_fields(value, type_name)
    return decode(value, type_name)


def _check_fields(value: Any, type_name: str) -> None:
    if not isinstance(value, dict) or not getattr(types, type_name).__required_keys__ <= value.keys():
        raise ValueError(f"the body lacks the fields of {type_name}")


def _check_id(result: Any, id: str) -> None:
    if result["id"] != id and result["key"] != id.upper():
        raise ValueError("the result has another id")


def _check_batch(results: Any, ids: list[str]) -> None:
    if not isinstance(results, list) or len(results) != len(ids):
        raise ValueError("the batch does not have one result for each transfer")
    for result, id in zip(results, ids, strict=True):
        _check_fields(result, "Transfer")
        _check_id(result, id)
        if "problem" in result:
            _check_fields(result["problem"], "Problem")


def _batch_ids(transfers: object) -> list[str]:
    if not is_list(transfers) or not all(isinstance(t, Mapping) and isinstance(t.get("id"), str) for t in transfers):
        raise InvalidArgumentError('transfers must be a list of dicts, each with a string as its "id"')
    return [transfer["id"] for transfer in transfers]


def _media_type(operation: str, arguments: dict[str, Any]) -> str:
    if "format" not in arguments:
        return NDJSON if operation == "get_closing" else JSON
    if arguments["format"] not in FILE_TYPES:
        raise InvalidArgumentError(f"invalid format {arguments['format']!r}: use one of {', '.join(FILE_TYPES)}")
    return FILE_TYPES[arguments["format"]]


def _segment(name: str, value: object) -> str:
    if name == "audit" and is_integer(value):
        return str(value)
    # Escaping these is not enough, because proxies decode and normalize paths.
    if not isinstance(value, str) or value in ("", ".", "..") or "/" in value:
        raise InvalidArgumentError(f'invalid {name} {value!r}: must be a string without "/", and not "", "." or ".."')
    return value


def _query_string(query: dict[str, Any]) -> str:
    pairs = []
    for name, value in query.items():
        if isinstance(value, Mapping):
            pairs += [(f"{name}[{key}]", _text(item)) for key, item in value.items()]
        elif is_list(value):
            pairs.append((name, ",".join(value)))
        else:
            pairs.append((name, _text(value)))
    return urlencode(pairs)


def _json(body: object) -> bytes:
    return json.dumps(body, default=_text, ensure_ascii=False, allow_nan=False, separators=(",", ":")).encode()


def _text(value: object) -> str:
    match value:
        case str():
            return value
        case int():
            return json.dumps(value)
        case datetime.datetime() if value.utcoffset() is None:
            raise ValueError(f"the time {value} needs a time zone")
        case datetime.date():
            return value.isoformat()
    raise TypeError(f"cannot send a value of type {type(value).__name__}")
