"""Prints an account's available amount, from a protected bank: python3 keys.py https://bank.example:9000 ACCOUNT

Set RAFTBANK_TOKEN to a token, and RAFTBANK_PIN to the key fingerprint that raftbank client prints at startup.
"""
import base64
import hashlib
import http.client
import json
import os
import ssl
import sys
import urllib.parse


class Bank(http.client.HTTPSConnection):
    """The bank's certificate is self-signed, so this checks its public key against the pin before the token is sent."""

    def __init__(self, host, pin):
        super().__init__(host, timeout=10, context=ssl._create_unverified_context())
        self.pin = pin

    def connect(self):
        super().connect()
        certificate = self.sock.getpeercert(binary_form=True)
        start = certificate.index(bytes.fromhex("3059301306072a8648ce3d0201"))  # the start of a P-256 public key
        found = "sha256//" + base64.b64encode(hashlib.sha256(certificate[start:start + 91]).digest()).decode()
        if found != self.pin:
            self.close()
            raise ssl.SSLError(f"{self.host} presented the key {found}, which does not match RAFTBANK_PIN")


bank = Bank(urllib.parse.urlsplit(sys.argv[1]).netloc, os.environ["RAFTBANK_PIN"])
bank.request("GET", "/v1/accounts/" + sys.argv[2], headers={"Authorization": "Bearer " + os.environ["RAFTBANK_TOKEN"]})
answer = json.load(bank.getresponse())
print("available", answer["available"]) if "available" in answer else sys.exit(answer["detail"])
