"""Iterators over lists and the event feed. After an error, they continue where they were."""

from collections import deque
from collections.abc import AsyncIterator, Callable, Iterator, Mapping
from typing import Any, Self

from ._errors import IncompleteError
from .types import Event, EventPage


class _Cursor[Item, Page: Mapping[str, Any]]:
    """A position in a list. key is the field of a page that has the items."""

    def __init__(
        self, call: Callable[[str, dict[str, Any]], Any], operation: str, arguments: dict[str, Any], key: str
    ) -> None:
        self.page: Page | None = None
        self._call = call
        self._operation = operation
        self._arguments = arguments
        self._key = key
        self._items: deque[Item] = deque()
        self._ended = False

    def _fetch(self) -> Any:
        return self._call(self._operation, self._arguments)

    def _advance(self, page: Page) -> Page:
        self._ended = self._is_last(page)
        self._arguments["after"] = page.get("next")
        self.page = page
        return page

    def _load(self, page: Page) -> None:
        missing = self._missing_clusters(page)
        if missing:
            raise IncompleteError(
                f"{self._operation} may lack items of {', '.join(missing)}; retry, or use pages() for partial results",
                page=page,
            )
        self._items.extend(page[self._key])
        self._advance(page)

    def _take(self) -> Item:
        return self._items.popleft()

    def _is_last(self, page: Page) -> bool:
        return not page.get("next")

    def _missing_clusters(self, page: Page) -> list[str]:
        if self._arguments.get("allow_partial"):
            return []
        return [*page.get("silent", []), *page.get("behind", [])]


class Items[Item, Page: Mapping[str, Any]](_Cursor[Item, Page]):
    """Iterates over the items of a list. Only with allow_partial can it lack some.

    Attributes:
        page: The page that was fetched last, for fields such as "opening_balance".
    """

    def __iter__(self) -> Self:
        return self

    def __next__(self) -> Item:
        while not self._items:
            if self._ended:
                raise StopIteration
            self._load(self._fetch())
        return self._take()

    def pages(self) -> Iterator[Page]:
        """Yields the pages that have not been fetched yet."""
        while not self._ended:
            yield self._advance(self._fetch())


class AsyncItems[Item, Page: Mapping[str, Any]](_Cursor[Item, Page]):
    """Like Items, for `async for`."""

    def __aiter__(self) -> Self:
        return self

    async def __anext__(self) -> Item:
        while not self._items:
            if self._ended:
                raise StopAsyncIteration
            self._load(await self._fetch())
        return self._take()

    async def pages(self) -> AsyncIterator[Page]:
        """Yields the pages that have not been fetched yet."""
        while not self._ended:
            yield self._advance(await self._fetch())


class _Feed(_Cursor[Event, EventPage]):
    """A position in the event feed. It follows the feed if its requests wait for events."""

    _delivered: str | None = None

    @property
    def after(self) -> str | None:
        """The position after the last event that was returned. Store it once that is handled."""
        return self._delivered if self._items else self._arguments["after"]

    def _fetch(self) -> Any:
        if self._arguments["after"] == "now":
            # Get a position first: a retry of a long wait for "now" would skip that wait's events.
            return self._call(self._operation, self._arguments | {"wait": 0})
        return super()._fetch()

    def _take(self) -> Event:
        event = super()._take()
        self._delivered = event["after"]
        return event

    def _is_last(self, page: EventPage) -> bool:
        return not self._arguments["wait"] and not page["events"] and not page.get("more")

    def _missing_clusters(self, page: EventPage) -> list[str]:
        # The events of a silent cluster come later, so they are missing only if we stop here.
        return page.get("silent", []) if self._is_last(page) else []


class Events(_Feed, Items[Event, EventPage]):
    """Iterates over events. Pass after to iter_events to resume."""


class AsyncEvents(_Feed, AsyncItems[Event, EventPage]):
    """Like Events, for `async for`."""
