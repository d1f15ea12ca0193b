"""Pays 1 from account 1 to account 1001 with a generated client: python pay.py [URL]

../README.md shows how to generate the package raftbank_client.
"""

import os
import sys
import time
import uuid

import httpx

from raftbank_client import AuthenticatedClient
from raftbank_client.api.accounts import get_account
from raftbank_client.api.transfers import transfer
from raftbank_client.models import Account, Problem, ProblemRetry, Transfer, TransferPart, TransferRequest


def pay(client: AuthenticatedClient, attempt: str, request: TransferRequest) -> Transfer | Problem:
    """Retries with the same id until the bank gives a final response; the money moves at most once.

    A real application stores the id (attempt) and the request with its order before the first call.
    """
    while True:
        wait = "1"
        try:
            response = transfer.sync_detailed(attempt, client=client, body=request)
            result = response.parsed
            if isinstance(result, Transfer) or (isinstance(result, Problem) and result.retry != ProblemRetry.SAME_ID):
                return result
            wait = response.headers.get("Retry-After", wait)
            print("retrying after status", response.status_code, file=sys.stderr)
        except (httpx.TransportError, ValueError, KeyError) as error:
            # No response, or a proxy's that cannot be decoded: the outcome is unknown.
            print("retrying after an error:", repr(error), file=sys.stderr)
        time.sleep(int(wait) if wait.isdigit() else 1)


def main() -> None:
    client = AuthenticatedClient(
        base_url=sys.argv[1] if len(sys.argv) > 1 else "http://localhost:9000",
        token=os.environ.get("RAFTBANK_TOKEN", "none"),  # an open bank ignores it
        timeout=httpx.Timeout(30),
    )
    request = TransferRequest(parts=[TransferPart(from_="1", to="1001", amount="1")], reference="Example")
    result = pay(client, str(uuid.uuid4()), request)
    if isinstance(result, Problem):
        # Only applied == "no" guarantees that no money has moved.
        sys.exit(f"{result.code} (applied: {result.applied}, retry: {result.retry}): {result.detail}")
    print("paid", result.id)
    account = get_account.sync("1", client=client)
    if not isinstance(account, Account):
        sys.exit(f"cannot read the account: {account}")
    print("available", account.available)


if __name__ == "__main__":
    main()
