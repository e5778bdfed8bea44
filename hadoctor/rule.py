"""A rule: a function that requests facts through its parameters and yields findings, with a page.

    @rule("QUO002", severity=Severity.ERROR)
    def two_node_with_other_size(corosync: Corosync) -> Findings: ...

The module's docstring is the page. The rule's name is the function's, with dashes. An annotation
names the kind of fact; `Kind | Unknown` means that the rule can also work without it.
`Annotated[Kind, sample]` means that the rule is first asked about `sample(fact)`, a small part of the
fact. If it finds nothing there, it has nothing to say about the whole.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator
from enum import Enum
from typing import Any

from hadoctor.condition import Condition as Condition
from hadoctor.finding import Finding, Severity, Unchecked
from hadoctor.finding import Reach as Reach
from hadoctor.util.record import NamedTuple

Findings = Iterator[Finding | Unchecked]
Check = Callable[..., Findings]
Sampler = Callable[[Any], Any]

LAYERS = (
    "host",
    "time",
    "names",
    "network",
    "firewall",
    "corosync",
    "quorum",
    "pacemaker",
    "resources",
    "fencing",
)
"""The layers of a cluster, from the bottom up."""
FAMILIES = {
    "SYS": "host",
    "TIM": "time",
    "NET": "network",
    "FW": "firewall",
    "COR": "corosync",
    "TOT": "corosync",
    "SEC": "corosync",
    "CLU": "corosync",
    "QUO": "quorum",
    "PCM": "pacemaker",
    "CON": "resources",
    "OPS": "resources",
    "RES": "resources",
    "SAP": "resources",
    "FEN": "fencing",
    "CLD": "fencing",
    "RUN": "pacemaker",
}
"""The default layer of a rule, by the letters of its code."""


class When(Enum):
    """The time that a rule is about. NOW: something is down, disconnected or switched off at this
    moment. STATE: something is wrong at this moment, like a clock, but need not disrupt anything.
    SETUP: how things are configured. PAST: what happened, and may be over."""

    NOW = 0
    SETUP = 1
    PAST = 2
    STATE = 3


class Rule(NamedTuple):
    code: str
    name: str
    severity: Severity
    since: str
    """The first version of hadoctor with this rule; empty for a site rule."""
    check: Check
    needs: dict[str, type]
    """Parameter name to kind of fact."""
    optional: frozenset[str]
    """The parameters that may be Unknown."""
    module: str
    explains: tuple[str, ...] = ()
    """The codes of findings that a finding of this rule explains, if both are about the same things
    (`thing.related`). For site rules, and where no condition fits."""
    layer: str = ""
    """One of LAYERS."""
    when: When = When.SETUP
    covers: tuple[str, ...] = ()
    """The codes of findings that add nothing next to a finding of this rule. The report for people lists them
    under it ("also: FEN001 line 1") instead of showing them separately; formats for machines keep them. Codes
    of groups and prefixes work, too. Both findings must be in the same file, and if both have `about`, they
    must share one of its things. A covered finding that is more severe, or blocks, is still shown."""
    samples: tuple[tuple[str, Sampler], ...] = ()
    """The parameters of which a sample is judged first."""
    advice: str = ""
    """What to do next, for findings that have no fix of their own."""
    deliberate: bool = False
    """Whether clusters are often set up like this on purpose. `diagnose` puts it after the oversights."""
    noted: bool = False
    """Whether the board of `diagnose` names even an info finding: it may well be a mistake."""
    shows: Condition = Condition.NONE
    """The state that the rule observes. Its findings explain what that state leads to."""
    causes: Condition = Condition.NONE
    """Its findings explain those that show this, even more severe ones. A finding that lowers its own
    severity is harmless at the moment, and only counts like `may_cause`."""
    may_cause: Condition = Condition.NONE
    """Like `causes` for a defect that is often harmless: it explains nothing more severe than itself."""
    clues: tuple[str, ...] = ()
    """For a comparison of nodes: the codes of findings on one node that show which side is wrong."""
    reach: Reach = Reach.FILE
    """Decides what its findings are worth in a template, an excerpt or a text that may be incomplete."""

    @property
    def page(self) -> str:
        import sys

        return sys.modules[self.module].__doc__ or ""

    @property
    def group(self) -> str:
        """The code of the group that the rule belongs to; empty if there is none. A group used to
        be one rule: its code still selects, ignores and suppresses all rules that it was split
        into. They are in a folder with that name."""
        folder = self.module.rpartition(".")[0].rpartition(".")[2]
        return group_code(folder)

    def within(self, codes: tuple[str, ...]) -> bool:
        """Whether its code or that of its group starts with one of `codes`."""
        return self.code.startswith(codes) or self.group.startswith(codes)


def group_code(folder: str) -> str:
    """The code in the name of a folder such as `run001_stack_down`; empty if there is none."""
    code = folder.partition("_")[0]
    return code.upper() if code[-3:].isdecimal() else ""


def rule(
    code: str,
    *,
    severity: Severity,
    since: str = "0.1",
    explains: tuple[str, ...] = (),
    layer: str = "",
    when: When = When.SETUP,
    covers: tuple[str, ...] = (),
    advice: str = "",
    deliberate: bool = False,
    noted: bool = False,
    shows: Condition = Condition.NONE,
    causes: Condition = Condition.NONE,
    may_cause: Condition = Condition.NONE,
    clues: tuple[str, ...] = (),
    reach: Reach = Reach.FILE,
) -> Callable[[Check], Rule]:
    """Turns a check function into a rule. Its annotations must be types, not strings."""

    def make(check: Check) -> Rule:
        needs, optional = fact_kinds(check.__annotations__)
        name = check.__name__.replace("_", "-")
        return Rule(
            code,
            name,
            severity,
            since,
            check,
            needs,
            optional,
            check.__module__,
            explains,
            layer or FAMILIES.get(_letters(code), LAYERS[0]),
            when,
            covers,
            _samples(check.__annotations__),
            advice,
            deliberate,
            noted,
            shows,
            causes,
            may_cause,
            clues,
            reach,
        )

    return make


def _samples(annotations: dict[str, Any]) -> tuple[tuple[str, Sampler], ...]:
    return tuple(
        (parameter, annotation.__metadata__[0])
        for parameter, annotation in annotations.items()
        if hasattr(annotation, "__metadata__")
    )


def _letters(code: str) -> str:
    return code[: next((n for n, char in enumerate(code) if char.isdecimal()), len(code))]


def fact_kinds(annotations: dict[str, Any]) -> tuple[dict[str, type], frozenset[str]]:
    """The facts that a function requests, from the annotations of its parameters: the kinds by
    parameter, and which ones are optional."""
    needs: dict[str, type] = {}
    optional = set()
    for parameter, annotation in annotations.items():
        if parameter == "return":
            continue
        kind, may_miss = _fact(annotation)
        needs[parameter] = kind
        if may_miss:
            optional.add(parameter)
    return needs, frozenset(optional)


def _fact(annotation: Any) -> tuple[type, bool]:
    if hasattr(annotation, "__metadata__"):
        return annotation.__origin__, False
    parts = getattr(annotation, "__args__", None)
    if parts is None:
        if not isinstance(annotation, type):
            raise TypeError(f"a rule asks for facts by their types, not by {annotation!r}")
        return annotation, False
    from hadoctor.facts import Unknown

    (kind,) = (part for part in parts if part is not Unknown)
    return kind, True
