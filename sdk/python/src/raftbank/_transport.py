"""Sends single attempts. There are no redirects, cookies, proxies or hidden retries.

Each piece of a client's state has one owner:

- A process owns its Pool, with all locks and idle connections. It never touches an inherited one.
- An event loop owns its Slots. For Bank, the threads of a process share one.
- A call owns the connection that it has taken. It returns the connection only after a complete
  response to its own request, and closes it in every other case.
- The Server and the Dialer have no locks or sockets, so all processes, threads and loops share them.
"""

import os
from dataclasses import dataclass
from typing import NoReturn

from ._connection import Connection
from ._deadline import Deadline
from ._dialer import Dialer
from ._messages import Request, Response
from ._pool import Pool
from ._replies import Reply, recognize
from ._runtime import Runtime, Waiter
from ._server import Server


@dataclass
class Delivery:
    """A request, and the number of its copies that may have reached the bank."""

    request: Request
    deadline: Deadline
    copies: int = 0


class Transport:
    """The connections to one server, which a client shares with its with_options copies."""

    def __init__(self, server: Server, runtime: Runtime, max_connections: int) -> None:
        self.server = server
        self.runtime = runtime
        self._max_connections = max_connections
        self._dialer = Dialer(server, runtime)
        # By process id, because servers such as uWSGI fork without running Python's fork hooks.
        self._pools: dict[int, Pool] = {}

    def __reduce__(self) -> NoReturn:
        raise TypeError("a client cannot be pickled, because that would store its token; create one in each process")

    async def send(self, delivery: Delivery) -> Reply:
        """Sends at most one copy, which it counts before writing. Raises OSError without a response."""
        await self.runtime.checkpoint()
        pool = self._own_pool()
        slots = pool.slots(self.runtime.scheduler())
        waiter = self.runtime.new_waiter()
        try:
            if not slots.enter(waiter):
                await self._wait_for_slot(waiter, delivery.deadline)
            return await self._exchange(pool, delivery)
        finally:
            slots.leave(waiter)

    def close(self) -> None:
        """Closes this process's connections. A later call opens new ones."""
        pool = self._pools.pop(os.getpid(), None)
        if pool:
            pool.close()

    def _own_pool(self) -> Pool:
        pid = os.getpid()
        return self._pools.get(pid) or self._pools.setdefault(pid, Pool(self._max_connections))

    async def _wait_for_slot(self, waiter: Waiter, deadline: Deadline) -> None:
        try:
            await waiter.wait(deadline.remaining())
        except TimeoutError:
            limit = f"max_connections is {self._max_connections}"
            raise TimeoutError(f"no connection became free by the deadline; {limit}") from None

    async def _exchange(self, pool: Pool, delivery: Delivery) -> Reply:
        connection = pool.take() or await self._connect(pool, delivery.deadline)
        reusable = False
        try:
            delivery.deadline.next_wait()  # a call that is out of time is not sent
            delivery.copies += 1
            response = await self._response(connection, pool, delivery)
            reply = recognize(delivery.request, response)
            reusable = reply.invalid is None and connection.reset()
            return reply
        finally:
            if reusable:
                pool.put(connection)
            else:
                connection.close()

    async def _connect(self, pool: Pool, deadline: Deadline) -> Connection:
        generation = pool.generation  # read first, because another call can retire it during the dial
        connection = await self._dialer.connect(deadline)
        connection.generation = generation
        return connection

    async def _response(self, connection: Connection, pool: Pool, delivery: Delivery) -> Response:
        addresses = self._dialer.addresses
        try:
            response = await connection.exchange(self.server, delivery.request, delivery.deadline)
        except BaseException as error:  # also a cancellation, which may be the caller's own timeout
            addresses.record_failure(connection.address)
            if isinstance(error, TimeoutError) and addresses.has_several:
                pool.close_idle()  # they probably lead to the same silent address
            raise
        if _is_unready(response):
            addresses.record_failure(connection.address)
        # A late response must neither clear its address's failure nor retire the new connections.
        if pool.is_retired(connection):
            return response
        if _is_unready(response):
            pool.retire_all()  # behind a load balancer, any of them may lead to the same server
        else:
            addresses.record_response(connection.address)
        return response


def _is_unready(response: Response) -> bool:
    """An unready client server closes the connection with its 503. A ready one keeps it open."""
    if response.status != 503:
        return False
    options = response.headers.get("connection", "").lower().split(",")
    return "close" in map(str.strip, options)
