"""Tests the client's settings, and its use of real sockets against a server on loopback."""

import asyncio
import base64
import datetime
import gzip
import hashlib
import json
import pickle
import socket
import ssl
import threading
import traceback
from contextlib import closing, contextmanager, suppress
from types import SimpleNamespace

import pytest
from cryptography import x509
from cryptography.hazmat.primitives import hashes
from cryptography.hazmat.primitives.asymmetric import ec
from cryptography.hazmat.primitives.serialization import Encoding, NoEncryption, PrivateFormat, PublicFormat

from raftbank import AsyncBank, Bank, InvalidArgumentError, UnavailableError, UnverifiedServerError

OK = b"HTTP/1.1 200 OK\r\nConnection: close\r\n"
ACCOUNT = OK + b'\r\n{"account":"1"}'
CSV = OK + b"Content-Type: text/csv\r\n"


@contextmanager
def serving(*responses, context=None):
    """Sends one raw response per connection. Yields the port and the requests that have arrived."""
    requests = []
    done = threading.Event()

    def serve():
        while True:
            connection, _ = listener.accept()
            with connection, suppress(OSError):
                if done.is_set():
                    return
                with context.wrap_socket(connection, server_side=True) if context else connection as stream:
                    if request := stream.recv(65536):
                        requests.append(request)
                        stream.sendall(responses[len(requests) - 1])

    with socket.create_server(("127.0.0.1", 0)) as listener:
        thread = threading.Thread(target=serve)
        thread.start()
        try:
            yield listener.getsockname()[1], requests
        finally:
            done.set()
            socket.create_connection(listener.getsockname()).close()
            thread.join()


def token_for(pin):
    claims = json.dumps({"servers": base64.b64encode(pin).decode()}).encode()
    return f"header.{base64.urlsafe_b64encode(claims).decode().rstrip('=')}.signature"


@pytest.fixture
def tls(tmp_path):
    """A server's context with a self-signed certificate for localhost."""
    key = ec.generate_private_key(ec.SECP256R1())
    name = x509.Name.from_rfc4514_string("CN=localhost")
    now = datetime.datetime.now(datetime.UTC)
    day = datetime.timedelta(days=1)
    builder = x509.CertificateBuilder(name, name, key.public_key(), 1, now - day, now + day)
    builder = builder.add_extension(x509.SubjectAlternativeName([x509.DNSName("localhost")]), critical=False)
    certificate = builder.sign(key, hashes.SHA256()).public_bytes(Encoding.PEM)
    file = tmp_path / "server.pem"
    file.write_bytes(certificate + key.private_bytes(Encoding.PEM, PrivateFormat.PKCS8, NoEncryption()))
    names = []
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(file)
    context.sni_callback = lambda _socket, name, _context: names.append(name)
    pin = hashlib.sha256(key.public_key().public_bytes(Encoding.DER, PublicFormat.SubjectPublicKeyInfo)).digest()
    return SimpleNamespace(context=context, file=file, pin=pin, names=names)


def test_token_selects_and_verifies_the_key(connect, tls):
    with serving(ACCOUNT, context=tls.context) as (port, _):
        connect(f"https://127.0.0.1:{port}", token_for(tls.pin) + "\n").get_account("1")
    assert tls.names == ["bank-" + tls.pin[:16].hex()]


def test_other_key_needs_a_trusted_certificate_for_the_host(connect, tls):
    token = token_for(bytes(32))
    with serving(ACCOUNT, context=tls.context) as (port, requests):
        for host, ca_file in ("localhost", None), ("127.0.0.1", tls.file):
            with pytest.raises(UnverifiedServerError):
                connect(f"https://{host}:{port}", token, ca_file=ca_file).get_account("1")
        connect(f"https://localhost:{port}", token, ca_file=tls.file).get_account("1")
    assert len(requests) == 1


@pytest.mark.parametrize(
    "broken",
    [
        CSV + b"Content-Length: 4\r\n\r\na\n",
        CSV + b"Transfer-Encoding: chunked\r\n\r\n2\r\na\n\r\n",
        CSV + b"\r\na\n",
        OK + b"Content-Type: text/html\r\nContent-Length: 2\r\n\r\nhi",
    ],
)
def test_truncated_or_foreign_export_is_not_returned(connect, broken):
    with serving(broken, CSV + b"Content-Length: 4\r\n\r\na\nb\n") as (port, _):
        assert connect(f"http://127.0.0.1:{port}").export_accounts() == b"a\nb\n"


def test_export_keeps_its_warnings(connect):
    warnings = b"Raftbank-Provisional: true\r\nRaftbank-Names-Missing: C2, C3\r\n"
    with serving(CSV + warnings + b"Content-Length: 2\r\n\r\na\n") as (port, _):
        export = connect(f"http://127.0.0.1:{port}").export_accounts()
    for file in export, pickle.loads(pickle.dumps(export)):
        assert file == b"a\n"
        assert file.provisional is True
        assert file.names_missing == ["C2", "C3"]


def test_closing_that_breaks_between_lines_is_not_returned(connect):
    line = b'{"account":"1","balance":"5","state":"open"}\n'
    chunk = b"%x\r\n%s\r\n" % (len(line), line)
    broken = OK + b"Transfer-Encoding: chunked\r\n\r\n" + chunk
    with serving(broken, broken + chunk + b"0\r\n\r\n") as (port, _):
        assert [row["balance"] for row in connect(f"http://127.0.0.1:{port}").get_closing(1)] == [5, 5]


def test_proxy_variables_are_ignored(connect, monkeypatch):
    with serving(ACCOUNT) as (port, _), serving(ACCOUNT) as (proxy, proxied):
        monkeypatch.setenv("http_proxy", f"http://127.0.0.1:{proxy}")
        monkeypatch.setenv("no_proxy", "")
        connect(f"http://127.0.0.1:{port}").get_account("1")
    assert not proxied


@pytest.mark.usefixtures("script")
def test_token_over_plain_http_needs_loopback_or_consent():
    with pytest.raises(InvalidArgumentError, match="unencrypted"):
        Bank("http://bank.invalid", "secret")
    Bank("http://bank.invalid", "secret", plain_http=True)
    assert repr(Bank("http://[::1]", "secret")) == "Bank('http://[::1]')"


@pytest.mark.usefixtures("script")
@pytest.mark.parametrize(
    "options",
    [
        {"url": "secret"},
        {"url": "http://user:secret@localhost"},
        {"url": "http://localhost?secret"},
        {"url": "http://localhost:99999"},
        {"url": "https://localhost", "token": "secret"},
        {"token": "secret\nmore"},
        {"ca_file": "ca.pem"},
        {"deadline": 0},
        {"max_connections": 0},
        {"wait_for_hold": "no"},
        {"timeout": float("nan")},
    ],
)
def test_invalid_setting_is_refused_without_showing_secrets(options):
    with pytest.raises(InvalidArgumentError) as raised:
        Bank(**{"url": "http://localhost"} | options)
    assert "secret" not in str(raised.value)


@pytest.mark.parametrize(
    ("given", "url"),
    [
        ("HTTP://Bank.Invalid:80/a/../b c/", "http://bank.invalid/b%20c"),
        ("http://[::1]:9000/a%2Fb", "http://[::1]:9000/a%2Fb"),
        ("http://stra\u00dfe.invalid", "http://xn--strae-oqa.invalid"),
    ],
)
def test_url_is_normalized(given, url):
    assert Bank(given).url == url


def test_interrupted_handshake_is_retried_and_sends_nothing(connect):
    with serving(*[b""] * 100) as (port, _), pytest.raises(UnavailableError, match="not sent"):
        connect(f"https://127.0.0.1:{port}", token_for(bytes(32)), deadline=0.2).cancel_transfer("x")


@contextmanager
def host_with(*ports):
    """Gives every host one address for each port."""
    addresses = [(socket.AF_INET, socket.SOCK_STREAM, 0, "", ("127.0.0.1", port)) for port in ports]
    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(socket, "getaddrinfo", lambda *_, **__: addresses)
        yield


def test_next_address_of_a_host_is_tried(connect):
    with serving(ACCOUNT) as (port, _), socket.socket() as closed:
        closed.bind(("127.0.0.1", 0))
        with host_with(closed.getsockname()[1], port):
            assert connect(f"http://localhost:{port}").get_account("1") == {"account": "1"}


@pytest.mark.parametrize("scheme", ["http", "https"])
def test_address_that_accepts_but_never_answers_is_left(connect, tls, scheme):
    context = tls.context if scheme == "https" else None
    with (
        serving(*[ACCOUNT] * 100, context=context) as (port, _),
        socket.create_server(("127.0.0.1", 0)) as silent,
        host_with(silent.getsockname()[1], port),
    ):
        bank = connect(f"{scheme}://localhost", token_for(tls.pin), timeout=0.2, deadline=20)
        assert bank.get_account("1") == {"account": "1"}


def test_attempts_alternate_between_addresses_that_fail(connect):
    with serving(*[b""] * 9) as (port, first), serving(b"", ACCOUNT) as (other, second), host_with(port, other):
        connect("http://localhost", deadline=20).get_account("1")
    assert (len(first), len(second)) == (2, 2)


def test_idle_connections_to_a_silent_address_are_not_used():
    silent = asyncio.Event()
    unanswered = []

    async def answer(reader, writer):
        was_open_before = not silent.is_set()
        with closing(writer):
            while await reader.read(65536):
                if silent.is_set():
                    unanswered.append(was_open_before)
                else:
                    writer.write(b'HTTP/1.1 200 OK\r\nContent-Length: 15\r\n\r\n{"account":"1"}')

    async def run(port):
        async with await asyncio.start_server(answer, "127.0.0.1") as first, AsyncBank("http://localhost") as bank:
            with host_with(first.sockets[0].getsockname()[1], port):
                await asyncio.gather(*(bank.get_account("1") for _ in range(3)))
                silent.set()
                await bank.with_options(timeout=0.2, deadline=20).get_account("1")

    with serving(*[ACCOUNT] * 100) as (port, _):
        asyncio.run(run(port))
    assert unanswered.count(True) == 1


def test_export_that_a_proxy_has_compressed_is_decompressed(connect):
    body = gzip.compress(b"a\n")
    with serving(CSV + b"Content-Encoding: gzip\r\nContent-Length: %d\r\n\r\n%s" % (len(body), body)) as (port, _):
        assert connect(f"http://127.0.0.1:{port}").export_accounts() == b"a\n"


def test_error_report_lacks_the_token_even_if_the_server_repeats_it(connect):
    with serving(b"Bearer s3cret\r\n\r\n", b"HTTP/1.1 404 Not Found\r\n\r\n") as (port, _):
        bank = connect(f"http://127.0.0.1:{port}", "s3cret")
        with pytest.raises(UnavailableError) as raised:
            bank.get_account("1")
    report = traceback.TracebackException.from_exception(raised.value.__cause__, capture_locals=True)
    assert "s3cret" not in "".join(report.format())


def test_client_cannot_be_pickled_into_a_queue():
    with pytest.raises(TypeError, match="token"):
        pickle.dumps(Bank("http://localhost", "secret").get_account)
