"""The result of an export."""

from collections.abc import Mapping, Sequence


class Export(bytes):
    """The bytes of a file, with the warnings that its response had."""

    provisional: bool = False
    """Whether the file describes a time that was not final, so that its content can still change."""

    names_missing: Sequence[str] = ()
    """The clusters that did not respond, so that some of their accounts appear by number."""


def new_export(body: bytes, headers: Mapping[str, str]) -> Export:
    """Returns the export in a response. The names of the headers are in lower case."""
    export = Export(body)
    export.provisional = headers.get("raftbank-provisional") == "true"
    export.names_missing = headers.get("raftbank-names-missing", "").replace(",", " ").split()
    return export
