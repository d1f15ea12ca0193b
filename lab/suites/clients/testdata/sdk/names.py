"""Prints the SDK's public names, one per line. A compatible change only adds lines."""

import inspect
import typing
from collections.abc import Callable, Iterator
from importlib.metadata import entry_points
from typing import Any

import raftbank
import raftbank.testing


def _function(name: str, function: Callable[..., Any]) -> Iterator[str]:
    required = []
    for position, p in enumerate(inspect.signature(function).parameters.values()):
        place = "keyword" if p.kind is p.KEYWORD_ONLY else f"argument {position}"
        if p.default is p.empty:
            required.append(p.name)
        else:
            yield f"{name} {place} {p.name}={p.default!r}"
    kind = " async" if inspect.iscoroutinefunction(function) else ""
    yield f"{name}({', '.join(required)}){kind}"


def _class(name: str, cls: type) -> Iterator[str]:
    for base in cls.__mro__[1:]:
        if issubclass(base, Exception):
            yield f"{name} is a {base.__name__}"
    if issubclass(cls, Exception):
        yield from (f"{name}.{field}" for field in vars(cls("message")))
    for member, value in inspect.getmembers(cls):
        if member.startswith("_") and not member.endswith("__"):
            continue
        if member == "__annotate_func__":  # added by the interpreter
            continue
        if inspect.isfunction(value):
            yield from _function(f"{name}.{member}", value)
        elif isinstance(value, property):
            yield f"{name}.{member}"


def _types() -> Iterator[str]:
    for name, value in vars(raftbank.types).items():
        if typing.is_typeddict(value):
            yield from (f"types.{name}.{key}" for key in value.__required_keys__)
            yield from (f"types.{name}.{key}?" for key in value.__optional_keys__)
        elif typing.get_origin(value) is typing.Literal:
            yield from (f"types.{name} has {word!r}" for word in typing.get_args(value))


def _names() -> Iterator[str]:
    yield from _types()
    for module, prefix in (raftbank, ""), (raftbank.testing, "testing."):
        for name in module.__all__:
            value = getattr(module, name)
            yield prefix + name
            if inspect.isclass(value):
                yield from _class(prefix + name, value)
            elif callable(value):
                yield from _function(prefix + name, value)
    plugin = entry_points(group="pytest11")["raftbank"].load()
    yield from (
        f"fixture {name}" for name in dir(plugin) if name.startswith("raftbank")
    )


if __name__ == "__main__":
    print(*sorted(_names()), sep="\n")
