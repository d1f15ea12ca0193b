"""Opens verified connections."""

import socket
from collections.abc import Sequence
from contextlib import suppress

from ._addresses import Addresses
from ._connection import Connection
from ._deadline import Deadline
from ._errors import message_of
from ._runtime import AddressInfo, Runtime
from ._server import Server
from ._tls import is_rejection

# How long one address of a host may be silent if there is another to try.
FALLBACK_SECONDS = 2.0


class VerificationError(OSError):
    """Every way to verify the server was rejected, so trying again would not help."""


class Dialer:
    """Connects to one server. It remembers what to try first, in values that it only replaces."""

    def __init__(self, server: Server, runtime: Runtime) -> None:
        self._server = server
        self._runtime = runtime
        self._trusts = server.trusts  # ends with the one that failed last
        self.addresses = Addresses()

    async def connect(self, deadline: Deadline) -> Connection:
        """Returns a new connection, or raises OSError. No part of a request is sent."""
        addresses = await self._runtime.resolve(self._server.host, self._server.port, deadline.next_wait())
        if not self._trusts:
            return await self._connect_to_any(addresses, deadline)
        failures: list[OSError] = []
        for trust in self._trusts:
            connection = await self._connect_to_any(addresses, deadline)
            try:
                await connection.start_tls(trust, deadline)
                return connection
            except BaseException as error:
                connection.close()
                self._trusts = [*(other for other in self._trusts if other is not trust), trust]
                if not is_rejection(error):
                    self.addresses.record_failure(connection.address)
                if not isinstance(error, OSError):
                    raise
                failures.append(error)
        reasons = "; ".join(dict.fromkeys(map(message_of, failures)))
        # A handshake that was only interrupted may be the one that would have verified the server.
        if not all(map(is_rejection, failures)):
            raise ConnectionError(reasons)
        raise VerificationError(f"cannot verify the server, so check the URL, the token and ca_file: {reasons}")

    async def _connect_to_any(self, addresses: Sequence[AddressInfo], deadline: Deadline) -> Connection:
        *others, last = self.addresses.order(addresses)
        for address in others:
            seconds = min(deadline.next_wait() / 2, FALLBACK_SECONDS)
            with suppress(OSError):
                return await self._connect_to(address, seconds)
        return await self._connect_to(last, deadline.next_wait())

    async def _connect_to(self, address: AddressInfo, seconds: float) -> Connection:
        family, kind, protocol, _, destination = address
        sock = socket.socket(family, kind, protocol)
        try:
            sock.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, True)
            await self._runtime.connect(sock, destination, seconds)
        except BaseException:
            sock.close()
            self.addresses.record_failure(address)
            raise
        return Connection(sock, address, self._runtime)
