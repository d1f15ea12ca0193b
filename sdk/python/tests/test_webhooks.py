import base64
import hmac
import time

import pytest

from raftbank import InvalidArgumentError, WebhookVerificationError, verify_webhook

SECRET = "whsec_" + base64.b64encode(b"k" * 32).decode()
BODY = b'{"id":"e","type":"committed","time":"t","after":"1","transfer":{"parts":[{"amount":"5"}]}}'


@pytest.fixture(autouse=True)
def clock(monkeypatch):
    monkeypatch.setattr(time, "time", lambda: 1000)


def signed(timestamp=1000, key=b"k" * 32, body=BODY):
    signature = base64.b64encode(hmac.digest(key, b"e.%d.%s" % (timestamp, body), "sha256")).decode()
    return {"Webhook-Id": "e", "Webhook-Timestamp": str(timestamp), "Webhook-Signature": f"v1,b2xk v1,{signature}"}


def test_one_matching_signature_gives_the_event_with_integer_amounts():
    assert verify_webhook(BODY, signed(700), SECRET + "\n")["transfer"]["parts"] == [{"amount": 5}]


@pytest.mark.parametrize(
    "headers",
    [
        {},
        signed(699),
        signed(1301),
        signed(key=b"other"),
        signed(body=BODY + b" "),
        signed() | {"Webhook-Id": "f"},
        signed() | {"Webhook-Timestamp": "nan"},
        signed() | {"Webhook-Signature": "v1,é"},
    ],
)
def test_changed_or_stale_request_is_rejected(headers):
    with pytest.raises(WebhookVerificationError):
        verify_webhook(BODY, headers, SECRET)


@pytest.mark.parametrize("secret", ["", "whsec_", "whsec_!", None])
def test_missing_secret_verifies_nothing(secret):
    with pytest.raises(InvalidArgumentError):
        verify_webhook(BODY, signed(key=b""), secret)
