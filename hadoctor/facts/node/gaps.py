"""What the probes could not find out, although they gave a fact or ran out of time."""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from typing import NamedTuple

from hadoctor.facts import Missing, Unknown
from hadoctor.facts.compared import varying


@varying
class Gaps(NamedTuple):
    """A rule that reads one of these facts is listed as skipped, even if it has run."""

    by_fact: Mapping[str, Unknown] = {}
    """A question without an answer, by the name of the kind."""

    def of(self, kinds: Iterable[type]) -> Unknown | None:
        return next(filter(None, (self.by_fact.get(kind.__name__) for kind in kinds)), None)


def timed_out(fact: object) -> bool:
    return isinstance(fact, Unknown) and fact.kind is Missing.NO_ANSWER
