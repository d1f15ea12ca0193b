"""Extends schemathesis for this API."""

import re

import schemathesis

# The rules that the document states only in words.
BEYOND_THE_SCHEMA = re.compile(
    "|".join(
        [
            r"invalid (\w+ )?(cursor|position)",  # only values that the server has returned
            r"the id is already used in",
            r"unknown currency",
            r"must be earlier than",
            r"the hold already lasts until",
            r"take \d+ bytes together",
            r"invalid value date \S+-02-29",
            r"a refund needs exactly one of|at least one of the amounts must be positive",
            r"the period (ends before it begins|begins on|has \d+ days)",
            r"unknown time zone",
            r"past metadata is not kept",
            r"names: (can be combined only with|invalid account name|.* is given more than once)",
            r"query.names: must not be empty|names: name \d+ of \d+ is empty",
            r"sorting by balance needs a currency|sorted by balance have no further|cannot be sorted by balance",
            r"refunds of a payment cannot also select",
            r"a search by (net )?amount needs|a currency only together with an amount|but the account is in",
            r"query.(amount|net): must be a positive whole number of minor units below",
            r"declined cannot be combined with related|cannot select both an actor and an owner",
            r"nothing to change: give the account's type",
            r"payout cannot be false for|cannot be refundable",
            r"invalid [\w ]*(date|day) (\S+-02-29|\S+: must be from)",
            r"more than 30 years ago|before it has ended",
            r"give only one period|by effective date is read from the leaders|has a statement in each currency",
            r"group pattern|built-in group|is not a group of this report|query.name is missing",
            r"cannot be forced|a forced capture requires|the forced capture has|from differs between|a capture can",
            r"everything available cannot overdraw|the query and the body disagree",
            r"an adjustment requires|only an increase can be forced|up_to cannot be combined",
            r"must be a customer account",
            r"a condition needs a lowest|a condition's lowest|two conditions name|in a condition: must be an integer",
            r"cannot have conditions|conditions must belong to one owner|the owner of the conditions",
            r"is in the future|the bank did not exist at",
        ]
    )
)


@schemathesis.check
def valid_requests_are_accepted(ctx, response, case):
    """A request that matches the document gets 400 only for one of those rules.

    This applies to the examples and the boundary values. Random combinations also meet rules that
    depend on the bank's state, such as the kind of an account.
    """
    systematic = case.meta is not None and case.meta.phase.name in ("examples", "coverage")
    if response.status_code == 400 and systematic and case.meta.generation.mode.is_positive:
        detail = response.json()["detail"]
        too_large = any(int(digits) >= 2**127 for digits in re.findall(r"'(\d{39})'", str(case.body)))
        assert too_large or BEYOND_THE_SCHEMA.search(detail), f"the document allows this request: {detail}"


def use_real_accounts(value):
    """Replaces the accounts of most movements, so that they get past no_account."""
    if "amount" in value and len(value.get("from", "")) % 4:
        value.update({"from": "user-42:eur", "to": "shop:eur", "amount": value["amount"][:3]})
        value.pop("currency", None)
    for key in "parts", "transfers":
        for item in value.get(key, []):
            use_real_accounts(item)


@schemathesis.hook
def before_call(ctx, case, kwargs):
    """Helps valid requests to succeed, and avoids waiting for events. Invalid values stay as they are."""
    if case.meta is not None and case.meta.generation.mode.is_positive and isinstance(case.body, dict):
        use_real_accounts(case.body)
    operation = case.operation.definition.raw["operationId"]
    query = case.query if isinstance(case.query, dict) else {}
    if operation == "listEvents" and str(query.get("wait")) in map(str, range(1, 31)):
        query["wait"] = 0
    if operation == "getEvents":
        if "limit" not in query or str(query["limit"]) in map(str, range(2, 1001)):
            query["limit"] = 1
        for values, name in (query, "after"), (case.headers or {}, "Last-Event-ID"):
            if re.fullmatch(r"now|[0-9a-f]{32}\..*", str(values.get(name))):  # it may be the end of the feed
                del values[name]
        case.query = query
