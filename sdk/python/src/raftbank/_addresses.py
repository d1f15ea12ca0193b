"""The order in which to try the addresses of a host."""

from collections.abc import Sequence

from ._runtime import AddressInfo


class Addresses:
    """Puts addresses that have failed last. It has no lock, and only replaces its values."""

    def __init__(self) -> None:
        self.has_several = False  # according to the last lookup
        self._failed: list[AddressInfo] = []  # ends with the one that failed last

    def order(self, found: Sequence[AddressInfo]) -> list[AddressInfo]:
        """Sorts the result of a lookup, and forgets the addresses that the host no longer has."""
        failed = [address for address in self._failed if address in found]
        self._failed = failed
        self.has_several = len(found) > 1
        return [address for address in found if address not in failed] + failed

    def record_failure(self, address: AddressInfo) -> None:
        """Makes an address the last one to try."""
        self._failed = [*(other for other in self._failed if other != address), address]

    def record_response(self, address: AddressInfo) -> None:
        """Forgets the failures of an address."""
        if address in self._failed:
            self._failed = [other for other in self._failed if other != address]
