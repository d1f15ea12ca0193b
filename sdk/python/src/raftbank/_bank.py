"""The two clients, which do the I/O that the retry rule asks for.

They use the transports of httpx without its Client, so there are no redirects, no cookies, and no
proxies or credentials from the environment.
"""

import asyncio
import copy
import os
import threading
import time
from collections.abc import Callable, Sequence
from contextlib import aclosing, closing
from decimal import Decimal
from typing import Any, Generic, Self, TypeVar

import httpx

from ._amounts import to_decimal, to_minor
from ._async_methods import AsyncMethods
from ._errors import InvalidArgumentError
from ._messages import Request, Response
from ._methods import Methods
from ._paging import AsyncEvents, Events
from ._retry import Attempt, Call, Timing
from ._server import Server
from .types import EventType

# This is below the idle timeout of common proxies.
FOLLOW_WAIT_SECONDS = 25

Transport = TypeVar("Transport")


class _Client(Generic[Transport]):
    _new_transport: Callable[..., Transport]
    _clock = staticmethod(time.monotonic)

    def __init__(
        self,
        url: str,
        token: str | None = None,
        *,
        deadline: float = 60.0,
        timeout: float = 35.0,
        ca_file: str | os.PathLike[str] | None = None,
        plain_http: bool = False,
    ) -> None:
        """Checks the arguments. The first call connects.

        Args:
            url: The address of a client server, with any path prefix.
            token: The token for a protected bank. It also identifies the bank's TLS key.
            deadline: The seconds after which a call stops retrying.
            timeout: The seconds of silence after which an attempt counts as lost.
            ca_file: A PEM file with the certificate authorities to trust instead of the system's.
            plain_http: Allows sending the token unencrypted to a host other than loopback.
        """
        self._deadline = _seconds("deadline", deadline)
        self._timeout = _seconds("timeout", timeout)
        self._server = Server(url, token, ca_file, plain_http)
        self._transports = {trust: self._new_transport(verify=trust.context) for trust in self._server.trusts}
        self._places: dict[str, int] = {}

    def __repr__(self) -> str:
        return f"{type(self).__name__}({self.url!r})"

    @property
    def url(self) -> str:
        """The address of the client server."""
        return self._server.url

    def with_options(self, *, deadline: float | None = None, timeout: float | None = None) -> Self:
        """Returns a client with other time limits that shares the connections of this one."""
        other = copy.copy(self)
        if deadline is not None:
            other._deadline = _seconds("deadline", deadline)
        if timeout is not None:
            other._timeout = _seconds("timeout", timeout)
        return other

    def _begin(self, operation: str, arguments: dict[str, Any]) -> Call:
        timing = Timing(self._deadline, self._timeout, self._clock)
        return Call(Request(operation, arguments), self._server, timing)


class Bank(_Client[httpx.BaseTransport], Methods):
    """A client of a bank, which threads can share. Close it, or use it in a `with` statement."""

    _new_transport = httpx.HTTPTransport
    _sleep = staticmethod(time.sleep)

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self.close()

    def close(self) -> None:
        """Closes the connections."""
        for transport in self._transports.values():
            transport.close()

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
        call = self._begin(operation, arguments)
        try:
            for step in call.steps():
                if isinstance(step, Attempt):
                    call.reply = self._send(step, call)
                else:
                    self._sleep(step)
        except BaseException as error:
            call.annotate(error)
            raise
        return call.result

    def _send(self, attempt: Attempt, call: Call) -> Response | Exception:
        chunks = []
        try:
            with closing(self._transports[attempt.trust].handle_request(attempt.request)) as response:
                for chunk in response.iter_bytes():
                    call.check_deadline()
                    chunks.append(chunk)
        except (httpx.HTTPError, OSError) as error:
            return error
        return Response(response.status_code, response.headers, b"".join(chunks))


class AsyncBank(_Client[httpx.AsyncBaseTransport], AsyncMethods):
    """Like Bank, for the tasks of one asyncio loop. A cancelled write has an unknown outcome."""

    _new_transport = httpx.AsyncHTTPTransport
    _sleep = staticmethod(asyncio.sleep)

    async def __aenter__(self) -> Self:
        return self

    async def __aexit__(self, *_: object) -> None:
        await self.aclose()

    async def aclose(self) -> None:
        """Closes the connections."""
        for transport in self._transports.values():
            await transport.aclose()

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
        call = self._begin(operation, arguments)
        try:
            for step in call.steps():
                if isinstance(step, Attempt):
                    call.reply = await self._send(step, call)
                else:
                    await self._sleep(step)
        except BaseException as error:
            call.annotate(error)
            raise
        return call.result

    async def _send(self, attempt: Attempt, call: Call) -> Response | Exception:
        chunks = []
        try:
            response = await self._transports[attempt.trust].handle_async_request(attempt.request)
            async with aclosing(response):
                async for chunk in response.aiter_bytes():
                    call.check_deadline()
                    chunks.append(chunk)
        except (httpx.HTTPError, OSError) as error:
            return error
        return Response(response.status_code, response.headers, b"".join(chunks))


def _seconds(name: str, value: float) -> float:
    if isinstance(value, bool) or not isinstance(value, int | float) or not 0 < value < threading.TIMEOUT_MAX:
        raise InvalidArgumentError(f"invalid {name} {value!r}: must be a positive, finite number of seconds")
    return value
