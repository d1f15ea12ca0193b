"""The fixture that pytest finds through this package's entry point."""

from collections.abc import Iterator

import pytest

from ._bank import Bank
from .testing import temporary_bank


@pytest.fixture
def raftbank_bank() -> Iterator[Bank]:
    """A client of a new bank that is discarded after the test."""
    with temporary_bank() as bank:
        yield bank
