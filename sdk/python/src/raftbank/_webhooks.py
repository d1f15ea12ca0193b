"""Verifies webhook requests, which follow the Standard Webhooks specification."""

import base64
import hmac
import json
import re
import time
from collections.abc import Iterable
from typing import Protocol, cast

from ._errors import InvalidArgumentError, WebhookVerificationError
from ._replies import parse
from .types import Event

MIN_SECRET_BYTES = 24


class Headers(Protocol):
    """A dict, or the request headers of a web framework."""

    def items(self) -> Iterable[tuple[str, str]]:
        """Returns the names and values."""


def verify_webhook(body: bytes | str, headers: Headers, secret: str, *, tolerance: float = 300) -> Event:
    """Returns the event of an authentic request, and raises WebhookVerificationError otherwise.

    Args:
        body: The body exactly as it was received.
        headers: The request's headers, whose names can have any case.
        secret: The endpoint's secret, or several that are separated by white space.
        tolerance: By how many seconds the request's timestamp may differ from this machine's time.
    """
    keys = _keys(secret)
    if isinstance(body, str):
        body = body.encode(errors="replace")
    if not isinstance(body, bytes | bytearray):
        raise InvalidArgumentError("body must be the bytes that were received, not parsed JSON")
    values = {name.lower(): value.encode(errors="replace") for name, value in headers.items()}
    for name in "webhook-id", "webhook-timestamp", "webhook-signature":
        if not values.get(name):
            raise WebhookVerificationError(f"the header {name} is missing")

    timestamp = values["webhook-timestamp"]
    recent = re.fullmatch(b"[0-9]{1,18}", timestamp) and abs(time.time() - int(timestamp)) <= tolerance
    if not recent:
        raise WebhookVerificationError(f"webhook-timestamp is not within {tolerance} seconds of this machine's time")

    signed = b".".join([values["webhook-id"], timestamp, body])
    expected = [b"v1," + base64.b64encode(hmac.digest(key, signed, "sha256")) for key in keys]
    signatures = values["webhook-signature"].split()
    if not any(hmac.compare_digest(ours, theirs) for ours in expected for theirs in signatures):
        raise WebhookVerificationError("no signature matches; check the secret, and pass the body unchanged")
    try:
        return cast(Event, parse(json.loads(body), "Event"))
    except ValueError as error:
        raise WebhookVerificationError("the body is not an event") from error


def _keys(secret: str) -> list[bytes]:
    try:
        keys = [base64.b64decode(word.removeprefix("whsec_"), validate=True) for word in secret.split()]
    except AttributeError, TypeError, ValueError:
        keys = []
    if not keys or min(map(len, keys)) < MIN_SECRET_BYTES:
        raise InvalidArgumentError(f"secret must be whsec_ followed by at least {MIN_SECRET_BYTES} bytes in base64")
    return keys
