"""Tells the bank's response to a request from anything else that may arrive."""

import json
import re
from collections.abc import Mapping
from typing import Any, NamedTuple, cast

from . import types
from ._amounts import decode
from ._export import new_export
from ._messages import JSON, NDJSON, RECORDED, Request, Response

# These have the name of their account, if it has one. Lists and erasures have only its number.
NAMED_ACCOUNTS = {"Account", "CompanyAccount", "DatedBalance"}


class Reply(NamedTuple):
    """A response with its meaning. A proxy's error has none of the last three fields."""

    response: Response
    result: Any = None
    problem: types.Problem | None = None
    invalid: ValueError | None = None  # why it counts as lost


def recognize(request: Request, response: Response) -> Reply:
    """Decodes a response, unless it is garbled or answers another request."""
    try:
        if response.status == 200:
            return Reply(response, result=_result(request, response))
        return Reply(response, problem=_problem(request, response))
    except ValueError as error:
        return Reply(response, invalid=error)


def parse(value: Any, type_name: str) -> Any:
    """Converts JSON to one of raftbank.types. Raises ValueError if it is something else."""
    _check_fields(value, type_name)
    return decode(value, type_name)


def _problem(request: Request, response: Response) -> types.Problem | None:
    try:
        problem = cast(types.Problem, parse(json.loads(response.body), "Problem"))
    except ValueError:
        return None
    if problem["status"] != response.status:
        return None
    # Its account is the one that caused the refusal, which need not be the one in the path.
    _check_id(problem, request.id)
    return problem


def _result(request: Request, response: Response) -> Any:
    if request.accept != JSON:
        return _download(request, response)
    result = parse(json.loads(response.body), request.route.response)
    if request.id:
        _check_id(result, request.id)
    if request.operation == "batch":
        _check_batch(result["results"], request.ids)
    if request.operation in RECORDED and result.get("status") in ("aborted", "in-doubt", "unknown"):
        raise ValueError(f"the status is {result['status']}")
    if "currency" in request.path and result["currency"] != request.path["currency"]:
        raise ValueError("the response is about another currency")
    if not _has_account(result, request):
        raise ValueError("the response is about another account")
    return result


def _download(request: Request, response: Response) -> Any:
    # h11 detects a truncated body, unless only the end of the connection delimits it.
    if "content-length" not in response.headers and "transfer-encoding" not in response.headers:
        raise ValueError("the download may be truncated, because it has neither a length nor chunks")
    if request.accept == NDJSON:
        return [parse(json.loads(line), request.route.response) for line in response.body.splitlines()]
    if not response.headers.get("content-type", "").startswith(request.accept):
        raise ValueError(f"the content type is not {request.accept}")
    return new_export(response.body, response.headers)


def _check_fields(value: Any, type_name: str) -> None:
    if not isinstance(value, dict) or not getattr(types, type_name).__required_keys__ <= value.keys():
        raise ValueError(f"the body lacks the fields of {type_name}")


def _check_id(body: Mapping[str, Any], id: str | None) -> None:
    if "id" not in body or body["id"] == id:
        return
    if id is None or body.get("key") != id.upper():
        raise ValueError("the response has another id")


def _has_account(result: Mapping[str, Any], request: Request) -> bool:
    if request.account is None or "account" not in result:
        return True
    if re.fullmatch("[0-9]+", request.account):
        return str(result["account"]).lstrip("0") == request.account.lstrip("0")
    return request.route.response not in NAMED_ACCOUNTS or result.get("name") == request.account


def _check_batch(results: Any, ids: list[str]) -> None:
    if not isinstance(results, list) or len(results) != len(ids):
        raise ValueError("the batch does not have one result for each transfer")
    for result, id in zip(results, ids, strict=True):
        _check_fields(result, "Transfer")
        _check_id(result, id)
        if "problem" in result:
            _check_fields(result["problem"], "Problem")
