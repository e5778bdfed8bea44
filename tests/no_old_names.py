"""Keeps the old names for site rules from outliving the test file that asked for them.

They cannot be removed from a process. Code that uses one by mistake would pass or fail, depending on the
files that its worker has run before."""

from __future__ import annotations

from functools import wraps

import pytest

from hadoctor.engine import old_names


class Requests:
    """Counts the calls of `install_old_names`, to tell whether they all came from earlier test files."""

    def __init__(self) -> None:
        self.before_this_file = 0

    def count(self) -> int:
        cache = old_names.install_old_names.cache_info()
        return cache.hits + cache.misses

    def refuse_leftover(self, error: type[Exception]) -> None:
        if self.count() == self.before_this_file > 0:
            raise error("only site rules may use a name from old_names.txt")


REQUESTS = Requests()


def _guarded(function):
    @wraps(function)
    def call(*arguments):
        REQUESTS.refuse_leftover(AttributeError)
        return function(*arguments)

    return call


def _with_guarded_keywords(function, parameters, translate=old_names._with_old_keywords):
    translating = translate(function, parameters)

    @wraps(function)
    def call(*arguments, **keywords):
        if keywords.keys() & parameters.keys():
            REQUESTS.refuse_leftover(TypeError)
        return translating(*arguments, **keywords)

    return call


old_names._OldMember.__get__ = _guarded(old_names._OldMember.__get__)
old_names._OldModules._value_of = _guarded(old_names._OldModules._value_of)
old_names._with_old_keywords = _with_guarded_keywords


@pytest.fixture(autouse=True, scope="module")
def without_earlier_old_names() -> None:
    REQUESTS.before_this_file = REQUESTS.count()
