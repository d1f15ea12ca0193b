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
            self._record_reply(connection, pool, delivery.request, reply)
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
            return await connection.exchange(self.server, delivery.request, delivery.deadline)
        except BaseException as error:  # also a cancellation, which may be the caller's own timeout
            addresses.record_failure(connection.address)
            if isinstance(error, TimeoutError) and addresses.has_several:
                pool.close_idle()  # they probably lead to the same silent address
            raise

    def _record_reply(self, connection: Connection, pool: Pool, request: Request, reply: Reply) -> None:
        addresses = self._dialer.addresses
        sent_away = _sends_away(request, reply)
        unready = sent_away or "raftbank-unready" in reply.response.headers
        if unready:
            addresses.record_failure(connection.address)
        # A late response must neither clear its address's failure nor retire the new connections.
        if pool.is_retired(connection):
            return
        if sent_away:
            pool.retire_all()  # behind a load balancer, any of them may lead to the same server
        elif not unready:
            addresses.record_response(connection.address)


def _sends_away(request: Request, reply: Reply) -> bool:
    """Only an unready client server closes the connection with a 503, which a batch has in a 200."""
    options = reply.response.headers.get("connection", "").lower().split(",")
    if "close" not in map(str.strip, options):
        return False
    if request.operation == "batch" and reply.result:
        return any(result["problem"]["status"] == 503 for result in reply.result["results"] if "problem" in result)
    return reply.response.status == 503
