"""Pays 1 from account 1 to account 1001, and prints the payer's available amount: python3 pay.py [URL]"""
import json
import sys
import time
import urllib.error
import urllib.request
import uuid

URL = sys.argv[1] if len(sys.argv) > 1 else "http://localhost:9000"


def ask(method, path, body=None):
    """Sends a request and returns the decoded response, which may be an error."""
    request = urllib.request.Request(URL + path, method=method, headers={"Content-Type": "application/json"},
                                     data=None if body is None else json.dumps(body).encode())
    try:
        with urllib.request.urlopen(request, timeout=10) as answer:
            return json.load(answer)
    except urllib.error.HTTPError as error:
        return json.load(error)


def pay(attempt, payer, payee, amount):
    """Retries until the bank gives a final response; the money moves at most once.

    A real application stores the id (attempt) with its order before the first call.
    """
    while True:
        try:
            answer = ask("PUT", f"/v1/transfers/{attempt}", {"parts": [{"from": payer, "to": payee, "amount": amount}]})
            if answer.get("status") == "committed" or answer.get("retry") in ("new_id", "no"):
                return answer
        except (OSError, ValueError) as error:  # no response, or one from a proxy: the outcome is unknown
            print("retrying after an error:", error, file=sys.stderr)
        time.sleep(1)


result = pay(str(uuid.uuid4()), "1", "1001", "1")
if result["status"] != "committed":
    sys.exit(f"{result['title']}: {result['detail']}")
print("paid", result["id"])
print("available", ask("GET", "/v1/accounts/1")["available"])
