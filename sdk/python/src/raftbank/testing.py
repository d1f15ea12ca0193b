"""A real, temporary bank for tests. With pytest, use the fixture raftbank_bank."""

import json
import os
import selectors
import subprocess
import tempfile
from collections.abc import Iterator, Mapping
from contextlib import contextmanager

from ._bank import Bank
from ._errors import RaftbankError
from ._messages import text_of

__all__ = ["temporary_bank"]

_START_SECONDS = 120
_STOP_SECONDS = 30


@contextmanager
def temporary_bank(
    program: str | os.PathLike[str] | None = None,
    *,
    clusters: int | None = None,
    empty: bool = False,
    decimals: Mapping[str, int] | None = None,
) -> Iterator[Bank]:
    """Runs `raftbank start --temporary`, yields a client, and discards the bank afterwards.

    Raises RaftbankError, with the program's messages, if the bank does not start.

    Args:
        program: The raftbank program. The default is $RAFTBANK_PROGRAM, or raftbank on the PATH.
        clusters: The number of clusters. The default is three.
        empty: Leaves out the numbered founding accounts.
        decimals: The decimal places of currencies, such as {"USD": 9, "GEM": 0}.
    """
    command = [program or os.environ.get("RAFTBANK_PROGRAM") or "raftbank", "start", "--temporary"]
    if clusters is not None:
        command.append(f"--clusters={clusters}")
    if empty:
        command.append("--empty")
    for code, places in (decimals or {}).items():
        command.append(f"--decimals={text_of(code)}={text_of(places)}")
    # A pipe for the log could fill up and block the bank.
    with tempfile.TemporaryFile() as log:
        try:
            process = subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=log)
        except OSError as error:
            raise RaftbankError(f"cannot run raftbank: {error}; put it on the PATH or set RAFTBANK_PROGRAM") from None
        try:
            url = _read_url(process)
            if url is None:
                log.seek(0)
                raise RaftbankError(f"the temporary bank did not start: {log.read().decode(errors='replace').strip()}")
            with Bank(url) as bank:
                yield bank
        finally:
            _stop(process)


def _read_url(process: subprocess.Popen[bytes]) -> str | None:
    assert process.stdout is not None
    with selectors.DefaultSelector() as output:
        output.register(process.stdout, selectors.EVENT_READ)
        if not output.select(_START_SECONDS):
            return None
    try:
        return str(json.loads(process.stdout.readline())["url"])
    except KeyError, TypeError, ValueError:
        return None


def _stop(process: subprocess.Popen[bytes]) -> None:
    with process:
        process.terminate()
        try:
            process.wait(_STOP_SECONDS)
        except subprocess.TimeoutExpired:
            process.kill()
