import asyncio
import pickle

import pytest

from raftbank import (
    AlreadyCommittedError,
    BatchError,
    RefusedError,
    UnavailableError,
    UnknownOutcomeError,
    UnverifiedServerError,
)
from raftbank._dialer import VerificationError
from raftbank._messages import Response


def problem(status, code, applied, retry):
    return {"status": status, "title": code, "code": code, "applied": applied, "retry": retry}


def result(id, problem=None):
    if problem:
        return {"id": id, "key": "K", "status": "aborted", "problem": problem}
    return {"id": id, "key": "K", "status": "committed"}


PARTS = [{"from": "a", "to": "b", "amount": 1}]
BATCH = [{"id": id, "parts": PARTS} for id in "abc"]
LOST = ConnectionResetError("lost")
DOWN = ConnectionRefusedError("down")
UNTRUSTED = VerificationError("another key")
BUSY = problem(503, "unavailable", "unknown", "same_id")
NO_FUNDS = problem(422, "insufficient_funds", "no", "new_id")
EXPIRED = problem(401, "unauthorized", "unknown", "no")
NO_PATH = problem(404, "no_such_path", "no", "no")


@pytest.mark.parametrize(
    "failure",
    [
        LOST,
        BUSY,
        NO_FUNDS | {"id": "other"},
        502,
        429,
        Response(200, {}, b"<html>"),
        {},
        result("other"),
        result("x") | {"status": "in-doubt"},
    ],
)
def test_retry_repeats_the_same_request(bank, script, failure):
    script.replies = [failure, result("x")]
    assert bank.transfer("x", parts=PARTS) == result("x")
    first, second = script.requests
    assert first.target == second.target == "/prefix/v1/transfers/x"
    assert first.body == second.body == b'{"parts":[{"from":"a","to":"b","amount":"1"}]}'


@pytest.mark.parametrize(
    ("replies", "kind"),
    [
        ([NO_FUNDS], RefusedError),
        ([LOST, NO_FUNDS], RefusedError),
        ([DOWN, NO_PATH], RefusedError),
        ([problem(422, "future_code", "no", "new_id")], RefusedError),
        ([LOST, NO_PATH], UnknownOutcomeError),
        ([LOST, problem(400, "invalid_request", "no", "no")], UnknownOutcomeError),
        ([LOST, problem(409, "id_conflict", "no", "no")], RefusedError),
        ([EXPIRED], UnknownOutcomeError),
        ([403], UnknownOutcomeError),
        ([Response(307, {"location": "/"}, b"")], UnknownOutcomeError),
        ([UNTRUSTED], UnverifiedServerError),
        ([LOST, UNTRUSTED], UnknownOutcomeError),
        ([problem(409, "committed", "yes", "no")], AlreadyCommittedError),
    ],
)
def test_final_failure_ends_the_call_with_its_own_id(bank, script, replies, kind):
    script.replies = list(replies)
    with pytest.raises(kind) as raised:
        bank.capture("hold", "capture", amount=1)
    assert raised.value.id == "capture"
    assert len(script.requests) == len(replies)


@pytest.mark.parametrize(
    ("replies", "kind", "code"),
    [
        ([DOWN], UnavailableError, None),
        ([LOST, DOWN], UnknownOutcomeError, None),
        ([BUSY, DOWN], UnknownOutcomeError, "unavailable"),
    ],
)
def test_deadline_is_an_unknown_outcome_once_a_copy_was_sent(bank, script, replies, kind, code):
    script.replies = list(replies)
    with pytest.raises(kind) as raised:
        bank.with_options(deadline=10).transfer("x", parts=PARTS)
    assert raised.value.code == code
    assert raised.value.__cause__ is DOWN
    assert 8 <= script.now() < 10
    assert script.requests[-1].timeout <= 2


def test_retry_after_sets_the_pause(bank, script):
    script.replies = [Response(503, {"retry-after": "7"}, b""), result("x")]
    bank.transfer("x", parts=PARTS)
    assert script.pauses == [7]


def test_refused_retry_of_an_unrecorded_write_is_unknown(bank, script):
    script.replies = [LOST, problem(409, "other_settings", "no", "no")]
    for kind in UnknownOutcomeError, RefusedError:
        with pytest.raises(kind):
            bank.change_account("a", version=1, state="frozen")


@pytest.mark.parametrize(("reply", "kind"), [(LOST, UnavailableError), (EXPIRED, RefusedError)])
def test_read_never_has_an_unknown_outcome(bank, script, reply, kind):
    script.replies = [reply]
    with pytest.raises(kind):
        bank.get_transfer("x")


def test_cancellation_passes_through_with_the_id(bank, script):
    script.replies = [asyncio.CancelledError()]
    with pytest.raises(asyncio.CancelledError, match="transfer x: the outcome is unknown"):
        bank.transfer("x", parts=PARTS)


def test_batch_is_repeated_until_every_transfer_has_committed(bank, script):
    script.replies = [
        {"results": [result("a")]},
        {"results": [result("a"), result("b", BUSY), result("c")]},
        {"results": [result("a", BUSY), result("b"), result("c")]},
    ]
    assert bank.batch(transfers=BATCH) == {"results": [result(id) for id in "abc"]}


@pytest.mark.parametrize("later", [LOST, EXPIRED, UNTRUSTED, problem(400, "invalid_request", "no", "no")])
def test_batch_error_keeps_earlier_results_and_can_be_pickled(bank, script, later):
    results = [result("a"), result("b", NO_FUNDS), result("c", BUSY)]
    script.replies = [{"results": results}, later]
    with pytest.raises(BatchError, match="1 committed, 1 refused, 1 unknown") as raised:
        bank.batch(transfers=BATCH)
    error = pickle.loads(pickle.dumps(raised.value))
    assert error.results == results
    assert [error.committed, error.refused, error.unknown] == [[one] for one in results]


def test_batch_without_results_is_unknown_with_all_ids(bank, script):
    script.replies = [LOST]
    with pytest.raises(UnknownOutcomeError) as raised:
        bank.batch(transfers=BATCH)
    assert raised.value.ids == ["a", "b", "c"]


def test_plain_request_to_a_tls_port_suggests_https(bank, script):
    script.replies = [Response(400, {}, b"Client sent an HTTP request to an HTTPS server.")]
    with pytest.raises(UnknownOutcomeError, match="https://"):
        bank.transfer("x", parts=PARTS)


def test_early_adjustment_can_be_reported_at_once_without_changing_other_retries(bank, script):
    script.replies = [BUSY, LOST, problem(409, "hold_not_placed", "unknown", "same_id")]
    with pytest.raises(UnknownOutcomeError) as raised:
        bank.with_options(wait_for_hold=False).adjust_hold("hold", "x", increase=1)
    assert raised.value.code == "hold_not_placed"
    assert len(script.requests) == 3
