"""The pause before a retry."""

import random
import re
import time
from datetime import UTC
from email.utils import parsedate_to_datetime

from ._replies import Reply

FIRST_DELAY_SECONDS = 0.1
MAX_DELAY_SECONDS = 2.0
MAX_DOUBLINGS = 16  # more could overflow a float


def pause_seconds(earlier_pauses: int, reply: Reply | None) -> float:
    """Returns a growing, random pause, or a longer one if the reply asks for it."""
    backoff = min(FIRST_DELAY_SECONDS * 2.0 ** min(earlier_pauses, MAX_DOUBLINGS), MAX_DELAY_SECONDS)
    retry_after = _retry_after(reply) if reply else 0.0
    return max(backoff * random.uniform(0.5, 1), retry_after)


def _retry_after(reply: Reply) -> float:
    """A date is compared with the response's own, because the two clocks may differ."""
    headers = reply.response.headers
    value = headers.get("retry-after", "")
    if re.fullmatch("[0-9]+", value):
        return float(value)
    return _time_of(value) - (_time_of(headers.get("date", "")) or time.time())


def _time_of(text: str) -> float:
    """Returns the time of an HTTP date, or 0. All its forms are in GMT."""
    try:
        return parsedate_to_datetime(text).replace(tzinfo=UTC).timestamp()
    except ValueError, OverflowError:
        return 0.0
