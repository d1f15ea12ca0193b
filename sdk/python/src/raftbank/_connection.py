"""One HTTP/1.1 connection, which one call uses at a time.

Error trackers record local variables, so the bytes of a request, which contain the token, are
passed around as a memoryview, whose repr does not show them.
"""

import socket
import zlib
from contextlib import suppress

import h11

from ._deadline import Deadline
from ._messages import Request, Response
from ._runtime import CHUNK_BYTES, AddressInfo, Runtime
from ._server import Server
from ._tls import Session, Trust

GZIP_OR_ZLIB = 32 + zlib.MAX_WBITS


class Connection:
    """A connected socket. Its methods raise OSError; close it after any exception."""

    def __init__(self, sock: socket.socket, address: AddressInfo, runtime: Runtime) -> None:
        self.address = address
        self.generation = 0  # that of its pool when it was dialed
        self._socket = sock
        self._runtime = runtime
        self._tls: Session | None = None
        self._http = h11.Connection(h11.CLIENT)

    def close(self) -> None:
        """Closes the descriptor and sends nothing, because a parent process may share the socket."""
        self._socket.close()

    async def start_tls(self, trust: Trust, deadline: Deadline) -> None:
        """Returns only if the server is verified."""
        self._tls = Session(trust)
        received = b""
        while True:
            await self._write(memoryview(self._tls.handshake(received)), deadline)
            if self._tls.verified:
                return
            received = await self._runtime.receive(self._socket, deadline.next_wait())
            if not received:
                raise ConnectionError("the server closed the connection during the TLS handshake")

    async def exchange(self, server: Server, request: Request, deadline: Deadline) -> Response:
        """Sends a request once, and reads the whole response."""
        # A server that refuses a large body can answer and close before it has read all of it.
        with suppress(ConnectionError):
            await self._write(self._encode(server, request), deadline)
        # The parser's error is dropped: it quotes the response, which could repeat the token.
        with suppress(h11.RemoteProtocolError, zlib.error):
            return await self._read_response(deadline)
        raise ConnectionError("the response is missing, incomplete or not valid HTTP")

    def reset(self) -> bool:
        """Prepares for another request, and reports whether the last response allows one."""
        unread, ended = self._http.trailing_data
        if unread or ended or self._http.their_state is not h11.DONE:
            return False
        self._http.start_next_cycle()
        return True

    def is_quiet(self) -> bool:
        """Reports whether the server has neither closed an idle connection nor sent anything."""
        try:
            self._socket.setblocking(False)
            self._socket.recv(1)
        except OSError as error:
            return isinstance(error, BlockingIOError)
        return False

    def _encode(self, server: Server, request: Request) -> memoryview:
        target = server.prefix + request.target
        head = h11.Request(method=request.route.method, target=target, headers=server.headers(request))
        events = [head, h11.Data(request.body or b""), h11.EndOfMessage()]
        data = memoryview(b"".join([self._http.send(event) or b"" for event in events]))
        return memoryview(self._tls.encrypt(data)) if self._tls else data

    async def _write(self, data: memoryview, deadline: Deadline) -> None:
        for start in range(0, len(data), CHUNK_BYTES):
            await self._runtime.send(self._socket, data[start : start + CHUNK_BYTES], deadline.next_wait())

    async def _read_response(self, deadline: Deadline) -> Response:
        status = 0
        headers: dict[str, str] = {}
        chunks: list[bytes] = []
        await self._receive(deadline)
        while True:
            match self._http.next_event():
                case h11.NEED_DATA:
                    await self._runtime.checkpoint()  # a fast download would otherwise occupy the loop
                    await self._receive(deadline)
                case h11.Response() as head:
                    status = head.status_code
                    headers = {
                        name.decode().lower(): value.decode("latin-1") for name, value in head.headers.raw_items()
                    }
                case h11.Data() as chunk:
                    chunks.append(chunk.data)
                case h11.EndOfMessage():
                    return Response(status, headers, _decompress(b"".join(chunks), headers))

    async def _receive(self, deadline: Deadline) -> None:
        received = await self._runtime.receive(self._socket, deadline.next_wait())
        data = self._tls.decrypt(received) if self._tls else received
        if data:
            self._http.receive_data(data)
        if not received or (self._tls and self._tls.ended):
            self._http.receive_data(b"")


def _decompress(body: bytes, headers: dict[str, str]) -> bytes:
    # Some proxies compress although the request asks them not to.
    if headers.get("content-encoding", "identity").lower() == "identity":
        return body
    return zlib.decompress(body, GZIP_OR_ZLIB)
