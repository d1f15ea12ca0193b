"""The idle connections of one process, and the calls that wait for one.

No operation here takes longer when more calls wait. The locks are reentrant, because a signal
handler or the garbage collector can run inside them.
"""

import threading
import time
from collections import OrderedDict, deque
from collections.abc import Hashable
from weakref import WeakSet, WeakValueDictionary

from ._connection import Connection
from ._runtime import Waiter

# This is below the idle timeout of common proxies, so that requests rarely meet a closing socket.
IDLE_SECONDS = 4.0


class Slots:
    """Admits a limited number of calls at once, in the order of their arrival."""

    def __init__(self, limit: int) -> None:
        self._limit = limit
        self._lock = threading.RLock()  # guards _waiting and _admitted
        self._waiting: OrderedDict[Waiter, None] = OrderedDict()
        # A job's time limit can raise an exception between any two lines, even in leave. With weak
        # references, that does not lose the slot permanently.
        self._admitted: WeakSet[Waiter] = WeakSet()

    def enter(self, waiter: Waiter) -> bool:
        """Reports whether a call is admitted now. Otherwise it is woken when it is."""
        with self._lock:
            self._waiting[waiter] = None
            self._admit()
            return waiter in self._admitted

    def leave(self, waiter: Waiter) -> None:
        """Gives up a slot or a place in the queue, if the call has one."""
        with self._lock:
            self._waiting.pop(waiter, None)
            self._admitted.discard(waiter)
            self._admit()

    def _admit(self) -> None:
        while self._waiting and len(self._admitted) < self._limit:
            waiter, _ = self._waiting.popitem(last=False)
            self._admitted.add(waiter)
            waiter.wake()


class Pool:
    """A call needs a slot to take or open a connection, and returns the connection first."""

    def __init__(self, limit: int) -> None:
        self._limit = limit
        self._lock = threading.RLock()  # guards the following
        self._slots: WeakValueDictionary[Hashable, Slots] = WeakValueDictionary()
        self._idle: deque[tuple[float, Connection]] = deque()  # with their expiry, oldest first
        self._closed = False
        self.generation = 0  # connections of earlier generations are retired

    def slots(self, scheduler: Hashable) -> Slots:
        """Each event loop has its own slots, so the tasks of a stopped loop block no other loop."""
        with self._lock:
            return self._slots.get(scheduler) or self._slots.setdefault(scheduler, Slots(self._limit))

    def take(self) -> Connection | None:
        """Returns the most recently used connection that is still open."""
        self._close_expired()
        while True:
            with self._lock:
                if not self._idle:
                    return None
                _, connection = self._idle.pop()
            if connection.is_quiet():
                return connection
            connection.close()

    def put(self, connection: Connection) -> None:
        """Keeps a connection for the next call, or closes it if it is retired."""
        with self._lock:
            retired = self.is_retired(connection)
            if not retired:
                self._idle.append((time.monotonic() + IDLE_SECONDS, connection))
        if retired:
            connection.close()
        self._close_expired()

    def retire_all(self) -> None:
        """Closes the idle connections now, and those in use when their calls return them."""
        with self._lock:
            self.generation += 1
        self.close_idle()

    def is_retired(self, connection: Connection) -> bool:
        """Reports whether a connection was dialed before the last retire_all."""
        return connection.generation != self.generation

    def close_idle(self) -> None:
        """Closes the connections that are idle now."""
        while connection := self.take():
            connection.close()

    def close(self) -> None:
        """Closes the idle connections now, and the others when their calls return them."""
        with self._lock:
            self._closed = True
        self._close_expired()

    def _close_expired(self) -> None:
        expired = []
        with self._lock:
            while self._idle and (self._closed or self._idle[0][0] < time.monotonic()):
                expired.append(self._idle.popleft())
        for _, connection in expired:
            connection.close()
