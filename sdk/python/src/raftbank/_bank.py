"""The two clients. They differ only in how they wait; see _runtime.py."""

import copy
import os
import threading
import time
from collections.abc import Sequence
from decimal import Decimal
from typing import Any, Self

from ._amounts import is_integer, to_decimal, to_minor
from ._async_methods import AsyncMethods
from ._combiner import Combiner
from ._deadline import Deadline
from ._errors import InvalidArgumentError
from ._messages import Request
from ._methods import Methods
from ._paging import AsyncEvents, Events
from ._retry import Call
from ._runtime import Asyncio, Blocking, Runtime, run_blocking
from ._server import Server
from ._transport import Delivery, Transport
from .types import EventType

DEADLINE_SECONDS = 60.0
TIMEOUT_SECONDS = 35.0
MAX_CONNECTIONS = 100

# This is below the idle timeout of common proxies.
FOLLOW_WAIT_SECONDS = 25


class _Client:
    _runtime: Runtime
    _clock = staticmethod(time.monotonic)

    def __init__(
        self,
        url: str,
        token: str | None = None,
        *,
        deadline: float = DEADLINE_SECONDS,
        timeout: float = TIMEOUT_SECONDS,
        ca_file: str | os.PathLike[str] | None = None,
        plain_http: bool = False,
        max_connections: int = MAX_CONNECTIONS,
        wait_for_hold: bool = True,
    ) -> None:
        """Checks the arguments. The first call connects.

        Args:
            url: The address of a client server, with any path prefix.
            token: The token for a protected bank. It also identifies the bank's TLS key.
            deadline: The seconds after which a call ends, including all waits and retries.
            timeout: The seconds of silence after which an attempt counts as lost.
            ca_file: A PEM file with the certificate authorities to trust instead of the system's.
            plain_http: Allows sending the token unencrypted to a host other than loopback.
            max_connections: The limit for each process, or for each event loop. Further calls wait.
            wait_for_hold: If False, an adjustment that precedes its hold is not retried. It raises
                UnknownOutcomeError with the code "hold_not_placed" at once.
        """
        if not is_integer(max_connections) or max_connections < 1:
            raise InvalidArgumentError(f"invalid max_connections {max_connections!r}: must be a positive int")
        self._deadline = _seconds("deadline", deadline)
        self._timeout = _seconds("timeout", timeout)
        self._wait_for_hold = _flag("wait_for_hold", wait_for_hold)
        self._transport = Transport(Server(url, token, ca_file, plain_http), self._runtime, max_connections)
        self._places: dict[str, int] = {}

    def __repr__(self) -> str:
        return f"{type(self).__name__}({self.url!r})"

    @property
    def url(self) -> str:
        """The address of the client server."""
        return self._transport.server.url

    def with_options(
        self, *, deadline: float | None = None, timeout: float | None = None, wait_for_hold: bool | None = None
    ) -> Self:
        """Returns a client with other options that shares the connections of this one."""
        other = copy.copy(self)
        if deadline is not None:
            other._deadline = _seconds("deadline", deadline)
        if timeout is not None:
            other._timeout = _seconds("timeout", timeout)
        if wait_for_hold is not None:
            other._wait_for_hold = _flag("wait_for_hold", wait_for_hold)
        return other

    def _begin(self, operation: str, arguments: dict[str, Any]) -> Call:
        request = Request(operation, arguments)
        deadline = Deadline(self._deadline + request.wait_seconds, self._timeout + request.wait_seconds, self._clock)
        return Call(Delivery(request, deadline), self._transport, self._wait_for_hold)


class Bank(_Client, Methods):
    """A client that threads, greenlets and forked processes can share. Close it, or use `with`."""

    _runtime = Blocking()

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self.close()

    def close(self) -> None:
        """Closes this process's connections. Calls in progress continue."""
        self._transport.close()

    def iter_events(
        self,
        *,
        after: str | None = None,
        types: Sequence[EventType] | None = None,
        limit: int | None = None,
        follow: bool = False,
    ) -> Events:
        """Iterates over the event feed.

        Args:
            after: A stored position, or "now". The default is the beginning.
            types: The types of events. The default is committed transfers.
            limit: The size of a page.
            follow: Waits for new events instead of ending after the last one.
        """
        arguments = {"after": after, "types": types, "limit": limit, "wait": FOLLOW_WAIT_SECONDS if follow else 0}
        return Events(self._call, "list_events", arguments, "events")

    def decimal_places(self, currency: str) -> int:
        """Returns the bank's decimal places for a currency, which it fetches only once."""
        if currency not in self._places:
            self._places[currency] = self.get_currency(currency)["decimal_places"]
        return self._places[currency]

    def to_minor(self, amount: str | Decimal, currency: str) -> int:
        """Converts a decimal to minor units. Raises InvalidArgumentError instead of rounding."""
        return to_minor(amount, self.decimal_places(currency))

    def to_decimal(self, amount: int, currency: str) -> Decimal:
        """Converts minor units to an exact decimal."""
        return to_decimal(amount, self.decimal_places(currency))

    def _call(self, operation: str, arguments: dict[str, Any]) -> Any:
        return run_blocking(self._begin(operation, arguments).run())


class AsyncBank(_Client, AsyncMethods):
    """Like Bank, for the tasks of any asyncio loops. A cancelled write may have been applied."""

    _runtime = Asyncio()

    def __init__(
        self,
        url: str,
        token: str | None = None,
        *,
        deadline: float = DEADLINE_SECONDS,
        timeout: float = TIMEOUT_SECONDS,
        ca_file: str | os.PathLike[str] | None = None,
        plain_http: bool = False,
        max_connections: int = MAX_CONNECTIONS,
        wait_for_hold: bool = True,
        combine_transfers: bool = False,
    ) -> None:
        """Takes the arguments of Bank, and one more.

        Args:
            combine_transfers: If True, calls of transfer that wait at the same moment share a
                request. Each keeps its own id, deadline, cancellation, result and error.
        """
        super().__init__(
            url,
            token,
            deadline=deadline,
            timeout=timeout,
            ca_file=ca_file,
            plain_http=plain_http,
            max_connections=max_connections,
            wait_for_hold=wait_for_hold,
        )
        combines = _flag("combine_transfers", combine_transfers)
        self._combiner = Combiner(self._transport, self._clock) if combines else None

    async def __aenter__(self) -> Self:
        return self

    async def __aexit__(self, *_: object) -> None:
        await self.aclose()

    async def aclose(self) -> None:
        """Closes this process's connections. Calls in progress continue."""
        self._transport.close()

    def iter_events(
        self,
        *,
        after: str | None = None,
        types: Sequence[EventType] | None = None,
        limit: int | None = None,
        follow: bool = False,
    ) -> AsyncEvents:
        """Iterates over the event feed. See Bank.iter_events."""
        arguments = {"after": after, "types": types, "limit": limit, "wait": FOLLOW_WAIT_SECONDS if follow else 0}
        return AsyncEvents(self._call, "list_events", arguments, "events")

    async def decimal_places(self, currency: str) -> int:
        """Returns the bank's decimal places for a currency, which it fetches only once."""
        if currency not in self._places:
            self._places[currency] = (await self.get_currency(currency))["decimal_places"]
        return self._places[currency]

    async def to_minor(self, amount: str | Decimal, currency: str) -> int:
        """Converts a decimal to minor units. Raises InvalidArgumentError instead of rounding."""
        return to_minor(amount, await self.decimal_places(currency))

    async def to_decimal(self, amount: int, currency: str) -> Decimal:
        """Converts minor units to an exact decimal."""
        return to_decimal(amount, await self.decimal_places(currency))

    async def _call(self, operation: str, arguments: dict[str, Any]) -> Any:
        combiner = self._combiner if operation == "transfer" else None
        return await self._begin(operation, arguments).run(combiner)


def _flag(name: str, value: bool) -> bool:
    if not isinstance(value, bool):
        raise InvalidArgumentError(f"invalid {name} {value!r}: must be True or False")
    return value


def _seconds(name: str, value: float) -> float:
    if isinstance(value, bool) or not isinstance(value, int | float) or not 0 < value < threading.TIMEOUT_MAX:
        raise InvalidArgumentError(f"invalid {name} {value!r}: must be a positive, finite number of seconds")
    return value
