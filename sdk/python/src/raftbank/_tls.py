"""The ways to verify a server, and TLS over memory buffers.

No socket is wrapped, so verification does not depend on the classes that gevent, eventlet or
truststore put in place of ssl.SSLSocket, or on when they do so.
"""

import hashlib
import os
import ssl
from contextlib import suppress
from typing import NamedTuple

from cryptography import x509
from cryptography.exceptions import UnsupportedAlgorithm
from cryptography.hazmat.primitives.serialization import Encoding, PublicFormat

from ._errors import InvalidArgumentError

RECORD_BYTES = 16384


class Trust(NamedTuple):
    """One way to verify the server: by the hash of its key, or else by a certificate authority."""

    context: ssl.SSLContext
    server_name: str
    pin: bytes | None = None


def trusts_for(host: str, pin: bytes | None, ca_file: str | os.PathLike[str] | None) -> list[Trust]:
    """Returns the ways to verify a host, in the order in which to try them."""
    try:
        authorities = Trust(ssl.create_default_context(cafile=ca_file), host)
    except OSError as error:
        raise InvalidArgumentError(f"cannot load ca_file {ca_file}: {error}") from None
    authorities.context.set_alpn_protocols(["http/1.1"])
    if pin is None:
        return [authorities]
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.minimum_version = ssl.TLSVersion.TLSv1_3
    context.check_hostname = False
    context.verify_mode = ssl.CERT_NONE
    context.set_alpn_protocols(["http/1.1"])
    # During a key rotation the server has several keys, and the first name selects the token's.
    # A proxy that routes by name knows only the host.
    return [Trust(context, "bank-" + pin[:16].hex(), pin), authorities, Trust(context, host, pin)]


def is_rejection(error: BaseException) -> bool:
    """Reports whether a handshake was rejected, as opposed to interrupted."""
    return type(error) in (ssl.SSLError, ssl.SSLCertVerificationError)


class Session:
    """The TLS state of one connection. It does no I/O."""

    def __init__(self, trust: Trust) -> None:
        self._pin = trust.pin
        self._incoming = ssl.MemoryBIO()
        self._outgoing = ssl.MemoryBIO()
        self._tls = trust.context.wrap_bio(self._incoming, self._outgoing, server_hostname=trust.server_name)
        self.verified = False
        self.ended = False

    def handshake(self, received: bytes) -> bytes:
        """Returns the next bytes to send, and sets verified at the end. Raises ssl.SSLError."""
        self._incoming.write(received)
        with suppress(ssl.SSLWantReadError):
            self._tls.do_handshake()
            if self._pin is not None:
                _check_pin(self._tls.getpeercert(binary_form=True), self._pin)
            self.verified = True
        return self._outgoing.read()

    def encrypt(self, data: memoryview) -> bytes:
        """Returns the records to send."""
        while data:
            data = data[self._tls.write(data) :]
        return self._outgoing.read()

    def decrypt(self, received: bytes) -> bytes:
        """Returns the data of the complete records, and sets ended after the server's last one."""
        self._incoming.write(received)
        records = []
        with suppress(ssl.SSLWantReadError):
            while record := self._tls.read(RECORD_BYTES):
                records.append(record)
            self.ended = True
        return b"".join(records)


def _check_pin(certificate: bytes | None, pin: bytes) -> None:
    mismatch = ssl.SSLCertVerificationError(ssl.SSL_ERROR_SSL, "the server does not have the key that the token names")
    try:
        key = x509.load_der_x509_certificate(certificate or b"").public_key()
    except (ValueError, UnsupportedAlgorithm, x509.InvalidVersion) as error:
        raise mismatch from error
    if hashlib.sha256(key.public_bytes(Encoding.DER, PublicFormat.SubjectPublicKeyInfo)).digest() != pin:
        raise mismatch
