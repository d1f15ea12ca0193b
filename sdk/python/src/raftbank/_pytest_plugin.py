"""The fixture that pytest finds through this package's entry point."""

from collections.abc import Iterator
from typing import Any

import pytest

from ._bank import Bank
from .testing import temporary_bank


def pytest_configure(config: pytest.Config) -> None:
    """Declares the marker, so that --strict-markers accepts it."""
    config.addinivalue_line("markers", "raftbank(**options): the arguments of temporary_bank for raftbank_bank")


@pytest.fixture
def raftbank_bank(request: pytest.FixtureRequest) -> Iterator[Bank]:
    """A client of a new bank that is discarded after the test. The marker raftbank has its options."""
    options: dict[str, Any] = {}
    # A test's own marker comes first, and overrides those of its class and module.
    for marker in request.node.iter_markers("raftbank"):
        options = {**marker.kwargs, **options}
    with temporary_bank(**options) as bank:
        yield bank
