"""The address of a client server, and the ways to verify it."""

import base64
import hashlib
import ipaddress
import json
import os
import re
import ssl
from typing import NamedTuple

import httpx
from cryptography import x509
from cryptography.exceptions import UnsupportedAlgorithm
from cryptography.hazmat.primitives.serialization import Encoding, PublicFormat

from ._errors import InvalidArgumentError
from ._messages import JSON, Request

INVALID_TOKEN = "this is not a valid raftbank token; create one with: raftbank token create"


class Trust(NamedTuple):
    """One way to verify the server. Each has its own connections."""

    context: ssl.SSLContext
    server_name: str | None = None


class Server:
    """A validated URL and token. trusts starts with the way of verifying that worked last."""

    def __init__(self, url: str, token: str | None, ca_file: str | os.PathLike[str] | None, plain_http: bool) -> None:
        address = _parse_url(url)
        self.url = str(address).rstrip("/")
        self._token = _clean_token(token)
        if address.scheme == "https":
            self.trusts = [_pinned_key(self._token)] if self._token else []
            self.trusts.append(_authorities(ca_file))
            return
        if ca_file is not None:
            raise InvalidArgumentError("ca_file needs an https:// URL")
        if self._token and not plain_http and not _is_loopback(address.host):
            raise InvalidArgumentError(
                f"the token would travel unencrypted to {address.host}; use https://, "
                "or pass plain_http=True if the network is protected in another way"
            )
        # This context is never used. It saves httpx from loading the certificate authorities.
        self.trusts = [Trust(ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT))]

    def prefer(self, trust: Trust) -> None:
        """Tries trust first from now on. It replaces the list, which other calls may be reading."""
        self.trusts = [trust, *(other for other in self.trusts if other is not trust)]

    def build(self, request: Request, trust: Trust, timeout_seconds: float) -> httpx.Request:
        """Returns one attempt at a request."""
        headers = {"Accept": request.accept, "Accept-Encoding": "identity", "User-Agent": "raftbank-python"}
        if request.body is not None:
            headers["Content-Type"] = JSON
        if self._token:
            headers["Authorization"] = f"Bearer {self._token}"
        try:
            url = httpx.URL(self.url + request.target)
        except httpx.InvalidURL as error:
            raise InvalidArgumentError(str(error), id=request.id) from None
        extensions = {"timeout": httpx.Timeout(timeout_seconds).as_dict(), "sni_hostname": trust.server_name}
        return httpx.Request(request.route.method, url, headers=headers, content=request.body, extensions=extensions)


def failed_verification(error: BaseException | None) -> bool:
    """Reports whether a handshake was rejected, as opposed to interrupted."""
    while error is not None and not isinstance(error, OSError):
        error = error.__cause__ or error.__context__
    return type(error) in (ssl.SSLError, ssl.SSLCertVerificationError)


def _parse_url(url: str) -> httpx.URL:
    # The message omits the URL, which could be a misplaced token or contain a password.
    invalid = InvalidArgumentError("url must have the form http[s]://HOST[:PORT][/PREFIX]")
    try:
        address = httpx.URL(url)
        address.raw_host.decode().encode("idna")
    except (httpx.InvalidURL, TypeError, UnicodeError):
        raise invalid from None
    if address.scheme not in ("http", "https") or not address.host or not 0 <= (address.port or 0) <= 65535:
        raise invalid
    if address.userinfo or re.search("[?#]", str(url)):
        raise invalid
    return address


def _clean_token(token: str | None) -> str:
    if token is None:
        return ""
    if not isinstance(token, str):
        raise InvalidArgumentError("token must be a string")
    token = token.removeprefix("\ufeff").strip()
    if not re.fullmatch("[A-Za-z0-9._-]*", token):
        raise InvalidArgumentError(INVALID_TOKEN)
    return token


def _is_loopback(host: str) -> bool:
    try:
        return ipaddress.ip_address(host).is_loopback
    except ValueError:
        return host == "localhost"


def _authorities(ca_file: str | os.PathLike[str] | None) -> Trust:
    try:
        return Trust(ssl.create_default_context(cafile=ca_file))
    except OSError as error:
        raise InvalidArgumentError(f"cannot load ca_file {ca_file}: {error}") from None


def _pinned_key(token: str) -> Trust:
    """Accepts only the token's key. The check is part of the handshake of every connection."""
    pin = _pin_of_token(token)

    class PinnedSocket(ssl.SSLSocket):
        def do_handshake(self, block: bool = False) -> None:
            super().do_handshake(block)
            _check_pin(self.getpeercert(binary_form=True), pin)

    class PinnedObject(ssl.SSLObject):
        def do_handshake(self) -> None:
            super().do_handshake()
            _check_pin(self.getpeercert(binary_form=True), pin)

    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.minimum_version = ssl.TLSVersion.TLSv1_3
    context.check_hostname = False
    context.verify_mode = ssl.CERT_NONE
    context.sslsocket_class = PinnedSocket
    context.sslobject_class = PinnedObject
    if not isinstance(context.wrap_bio(ssl.MemoryBIO(), ssl.MemoryBIO()), PinnedObject):
        # A library such as truststore has replaced ssl.SSLContext and would skip the check.
        context.check_hostname = True
    # During a key rotation the server has several keys, and this name selects the token's.
    return Trust(context, "bank-" + pin[:16].hex())


def _pin_of_token(token: str) -> bytes:
    try:
        _, payload, _ = token.split(".")
        claims = json.loads(base64.urlsafe_b64decode(payload + "=" * (-len(payload) % 4)))
        pin = base64.b64decode(claims["servers"], validate=True)
    except (KeyError, TypeError, ValueError):
        pin = b""
    if len(pin) != hashlib.sha256().digest_size:
        raise InvalidArgumentError(INVALID_TOKEN)
    return pin


def _check_pin(certificate: bytes | None, pin: bytes) -> None:
    mismatch = ssl.SSLCertVerificationError(ssl.SSL_ERROR_SSL, "the server does not have the key that the token names")
    try:
        key = x509.load_der_x509_certificate(certificate or b"").public_key()
    except (ValueError, UnsupportedAlgorithm, x509.InvalidVersion) as error:
        raise mismatch from error
    if hashlib.sha256(key.public_bytes(Encoding.DER, PublicFormat.SubjectPublicKeyInfo)).digest() != pin:
        raise mismatch
