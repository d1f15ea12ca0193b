"""The time limits of one call."""

from collections.abc import Callable

PASSED = "the deadline has passed"


class Deadline:
    """Limits a whole call to seconds, and each wait for the server to timeout."""

    def __init__(self, seconds: float, timeout: float, clock: Callable[[], float]) -> None:
        self._end = clock() + seconds
        self._timeout = timeout
        self._clock = clock

    def remaining(self) -> float:
        """Returns the seconds that are left, which can be zero."""
        return max(self._end - self._clock(), 0)

    def shared_wait(self, pause: float) -> float:
        """Returns how long a call may wait for a pause and a batch, and still be sent singly."""
        return pause + min(self._timeout, (self.remaining() - pause) / 2)

    def next_wait(self) -> float:
        """Returns how long the server may now be silent. Raises TimeoutError at the deadline."""
        remaining = self.remaining()
        if not remaining:
            raise TimeoutError(PASSED)
        return min(self._timeout, remaining)
