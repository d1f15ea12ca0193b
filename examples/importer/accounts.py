"""Chooses the company account and its type for each account of the file."""

import re
import unicodedata
from collections.abc import Mapping

from raftbank.types import CompanyAccountType

from journal import Transaction
from table import InputError

MAX_COMPANY_ACCOUNTS = 1003  # with @world, @fees and @fx
MAX_NAME_LENGTH = 64

# The top-level names from which hledger infers each type.
ROOTS: dict[CompanyAccountType, tuple[str, ...]] = {
    "asset": ("asset", "assets"),
    "liability": ("liability", "liabilities", "debt", "debts"),
    "equity": ("equity",),
    "revenue": ("revenue", "revenues", "income", "incomes"),
    "expense": ("expense", "expenses"),
}


class Accounts:
    """names and types are the user's choices, and existing has the types of the bank's accounts."""

    def __init__(self, names: Mapping[str, str], types: Mapping[str, str], existing: Mapping[str, str]) -> None:
        if unknown := set(types.values()).difference(ROOTS):
            raise InputError(f"--type: {min(unknown)!r} is not one of {', '.join(ROOTS)}")
        self._names = names
        self._types = types
        self._existing = existing
        self._sources: dict[str, str] = {}  # the file's account, by company account
        self.to_open: dict[str, CompanyAccountType] = {}

    def check_choices(self, accounts: set[str]) -> None:
        """Refuses a misspelled option, because an account that is opened by mistake is permanent."""
        unused = [name for name in self._names if name not in accounts]
        unused += [parent for parent in self._types if not any(_is_under(account, parent) for account in accounts)]
        if unused:
            raise InputError(*(f"the file has no account {name!r}; correct or remove its option" for name in unused))

    def resolve(self, account: str) -> str:
        """Returns the name of the company account, and adds it to to_open if it is new."""
        account_type = self._type(account)
        name = self._names.get(account) or _company_name(account, account_type)
        advice = f"give --account '{account}=@NAME'"
        if len(name) > MAX_NAME_LENGTH or not re.fullmatch(r"@[a-z][a-z0-9._-]*(:[a-z0-9._-]+)*", name):
            raise InputError(f"{name!r} is not a valid name of at most {MAX_NAME_LENGTH} ASCII characters; {advice}")
        other = self._sources.setdefault(name, account)
        if other != account:
            raise InputError(f"{other!r} and {account!r} would both become {name}; {advice}")
        if name not in self._existing:
            self.to_open[name] = account_type
        elif self._existing[name] != account_type:
            raise InputError(f"{name} has the type {self._existing[name]} in the bank, not {account_type}; give --type")
        if len(self._existing) + len(self.to_open) > MAX_COMPANY_ACCOUNTS:
            raise InputError(f"the bank would exceed its limit of {MAX_COMPANY_ACCOUNTS} company accounts")
        return name

    def is_closing_entry(self, transaction: Transaction) -> bool:
        """Reports whether a transaction only moves revenue or expenses to equity.

        An expense that an owner paid has the same types of accounts, but increases the expense.
        """
        sides = {(self._type(posting.account), posting.amount > 0) for posting in transaction.postings}
        types = {account_type for account_type, _ in sides}
        lowers = ("revenue", True) in sides or ("expense", False) in sides
        return lowers and types - {"revenue", "expense"} == {"equity"}

    def _type(self, account: str) -> CompanyAccountType:
        root = account.partition(":")[0]
        parents = [parent for parent in self._types if _is_under(account, parent)]
        word = self._types[max(parents, key=len)] if parents else root.casefold()
        for account_type, words in ROOTS.items():
            if word in words:
                return account_type
        raise InputError(f"the type of {root!r} is unknown; give --type '{root}=TYPE', one of {', '.join(ROOTS)}")


def _is_under(account: str, parent: str) -> bool:
    return f"{account}:".startswith(f"{parent}:")


def _company_name(account: str, account_type: str) -> str:
    """Turns "Expenses:Café & Bar" into @expenses:cafe-bar. Ids depend on it, so it must not change."""
    text = ""
    for character in unicodedata.normalize("NFKD", account):
        if unicodedata.category(character) == "Sc":  # as in hledger's equity:conversion:$-EUR:$
            text += f" {unicodedata.name(character).removesuffix(' SIGN')} "
        elif not unicodedata.combining(character):
            text += character
    name = ":".join(re.sub(r"[^\w.]+", "-", segment).strip("-") for segment in text.casefold().split(":"))
    return f"@{name}" if name[:1].isalpha() else f"@{account_type}:{name}"
