"""Converts amounts between integers, the strings of the API, and decimals."""

import re
from collections.abc import Mapping, Sequence
from decimal import Decimal
from typing import Any, TypeGuard

from ._errors import InvalidArgumentError
from ._routes import AMOUNTS

# An amount of the API has at most this many digits.
MAX_DIGITS = 39

# A later version may add words like "all" and "unlimited".
WORD = re.compile("[a-z_]*")


def to_minor(amount: str | Decimal, places: int) -> int:
    """Converts a decimal to minor units: to_minor("12.50", 2) is 1250.

    Raises InvalidArgumentError if the amount would have to be rounded, is a float, or is an int,
    which could already be in minor units.
    """
    _check_places(places)
    if isinstance(amount, str) and re.fullmatch(r"-?[0-9]+(\.[0-9]+)?", amount):
        amount = Decimal(amount)
    if not isinstance(amount, Decimal) or not amount.is_finite():
        raise InvalidArgumentError(f'invalid amount {amount!r}: must be a Decimal or a string such as "12.50"')
    if amount and abs(amount.adjusted() + places) >= MAX_DIGITS:
        raise InvalidArgumentError(f"amount {amount} is out of range")
    # Decimal arithmetic would round to the precision of the caller's context.
    numerator, denominator = amount.as_integer_ratio()
    minor, remainder = divmod(numerator * 10**places, denominator)
    if remainder:
        raise InvalidArgumentError(f"amount {amount} has more than {places} decimal places")
    return int(minor)


def to_decimal(amount: int, places: int) -> Decimal:
    """Converts minor units to an exact decimal: to_decimal(1250, 2) is Decimal("12.50")."""
    _check_places(places)
    if not is_integer(amount):
        raise InvalidArgumentError(f"invalid amount {amount!r}: must be an int in minor units")
    return Decimal(f"{int(amount)}E-{int(places)}")


def _check_places(places: int) -> None:
    if not is_integer(places) or not 0 <= places <= MAX_DIGITS:
        raise InvalidArgumentError(f"invalid decimal places {places!r}: must be an int from 0 to {MAX_DIGITS}")


def is_integer(value: object) -> TypeGuard[int]:
    """Reports whether a value is an int other than True and False."""
    return isinstance(value, int) and not isinstance(value, bool)


def is_list(value: object) -> TypeGuard[Sequence[Any]]:
    """Reports whether a value is a sequence other than text."""
    return isinstance(value, (list, Sequence)) and not isinstance(value, (str, bytes, bytearray))


def encode(value: Any, shape: str | list[str], where: str = "") -> Any:
    """Returns a copy of a request with its amounts as strings. AMOUNTS explains the shape."""
    # The usual types come first, because a test for an abstract one is slow.
    if type(value) not in (dict, int) and is_list(value):
        return [encode(item, shape, f"{where}[{index}]") for index, item in enumerate(value)]
    if isinstance(shape, list):
        if is_integer(value):
            return str(int(value))
        if value in shape:
            return value
        raise InvalidArgumentError(
            f"{where.lstrip('.')} must be an int in minor units, not {value!r}; convert decimals with to_minor"
        )
    if not isinstance(value, (dict, Mapping)):
        return value
    fields = AMOUNTS.get(shape, {})
    encoded = dict(value.items())
    for name, item in value.items():
        if name in fields or type(item) is not str:
            encoded[name] = encode(item, fields.get(name, ""), f"{where}.{name}")
    return encoded


def decode(value: Any, shape: str | list[str]) -> Any:
    """Turns the amounts of a response into integers, in place. Raises ValueError if one is malformed."""
    if value is None:
        return None
    if isinstance(value, list):
        return [decode(item, shape) for item in value]
    if isinstance(value, dict):
        fields = AMOUNTS.get(shape, {}) if isinstance(shape, str) else dict.fromkeys(value, shape)
        for name in fields.keys() & value.keys():
            value[name] = decode(value[name], fields[name])
        return value
    if isinstance(shape, str) or not isinstance(value, str):
        raise ValueError(f"unexpected {type(value).__name__} in the response")
    return value if WORD.fullmatch(value) else int(value)
