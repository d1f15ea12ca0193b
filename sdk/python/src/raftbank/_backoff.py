"""The pause before a retry."""

import random
import re

from ._replies import Reply

FIRST_DELAY_SECONDS = 0.1
MAX_DELAY_SECONDS = 2.0
MAX_DOUBLINGS = 16  # more could overflow a float


def pause_seconds(earlier_pauses: int, reply: Reply | None) -> float:
    """Returns a growing, random pause, or a longer one if the reply asks for it."""
    backoff = min(FIRST_DELAY_SECONDS * 2.0 ** min(earlier_pauses, MAX_DOUBLINGS), MAX_DELAY_SECONDS)
    seconds = reply.response.headers.get("retry-after", "") if reply else ""
    retry_after = float(seconds) if re.fullmatch("[0-9]+", seconds) else 0.0
    return max(backoff * random.uniform(0.5, 1), retry_after)
