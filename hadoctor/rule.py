"""Defines rules: functions that request facts through their parameters and yield findings.

A rule is a function such as `def two_node_with_other_size(corosync: Corosync) -> Findings`, decorated with
`@rule("QUO002", severity=Severity.ERROR)`. The docstring of its module is its documentation page, and its
name is the function's name with dashes.

Each annotation names a type of fact. `Fact | Unknown` means that the rule also works without that fact.
`Annotated[Fact, sample]` means that the rule first runs on `sample(fact)`, a small part of the fact; if it
finds nothing there, it is not run on the whole fact."""

from __future__ import annotations

from collections.abc import Callable, Iterator
from enum import Enum, Flag, auto
from typing import Any, NamedTuple

from hadoctor.condition import Condition as Condition
from hadoctor.finding import Finding, FindingKind, Severity, Unchecked
from hadoctor.finding import Reach as Reach

Findings = Iterator[Finding | Unchecked]
Check = Callable[..., Findings]
Sampler = Callable[[Any], Any]
Selector = Condition | tuple[str, ...]
"""Selects findings: by the conditions that their rules show or find, or by codes, groups and prefixes.
Built-in rules select other rules only by conditions."""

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
_CONF_FAMILIES = ("COR", "TOT", "QUO")
"""The families whose rules all find a defect in corosync.conf."""
RELEASED = {
    "0.1": """
    CLU001 CLU002 CLU003 CLU004 CLU005 CLU007 CLU008 CLU009 CLU010 CLU011 CLU012 CLU013 CLU014 CON001 CON002
    CON003 CON004 CON005 CON006 CON007 CON008 CON009 CON010 CON012 CON013 COR001 COR002 COR003 COR004 COR005
    COR006 COR007 COR008 COR009 COR010 COR011 COR012 COR013 COR014 COR015 COR016 COR017 COR018 COR019 COR020
    COR021 COR022 COR023 COR024 COR025 COR026 COR029 COR030 COR031 COR032 COR033 COR034 COR035 COR036 COR037
    COR038 COR039 COR040 COR041 FEN001 FEN002 FEN003 FEN004 FEN006 FEN007 FEN008 FEN009 FEN010 FEN012 FEN013
    FEN014 FEN015 FEN017 FEN020 FEN021 FEN024 FEN025 FEN026 FEN027 FW001 FW002 FW003 FW004 FW006 FW007 FW008
    FW009 NET001 NET002 NET003 NET004 NET005 NET006 NET007 NET008 NET009 NET010 NET011 NET013 NET014 NET015
    NET016 NET017 NET018 NET020 NET021 NET022 NET024 NET025 NET026 OPS001 OPS002 OPS003 OPS004 OPS005 OPS007
    OPS008 OPS009 PCM001 PCM002 PCM003 PCM004 PCM005 PCM007 PCM008 PCM009 PCM010 PCM011 PCM012 PCM013 PCM014
    PCM015 PCM016 PCM017 PCM018 PCM019 PCM020 PCM021 PCM022 PCM023 PCM024 PCM025 QUO001 QUO002 QUO003 QUO004
    QUO005 QUO006 QUO007 QUO008 QUO009 QUO010 QUO011 QUO012 QUO013 QUO015 QUO016 QUO017 QUO018 QUO019 QUO020
    RES001 RES002 RES003 RES004 RES005 RES006 RES007 RES008 RES009 RES010 RES011 RES012 RES013 RES014 RES015
    RES016 RES017 RES018 RES019 RES022 RES023 RES024 RES026 RES027 RES028 RES029 RUN002 RUN007 RUN010 RUN013
    RUN015 RUN016 SEC001 SEC002 SEC003 SEC004 SEC005 SEC006 SEC007 SEC008 SEC009 SEC010 SEC011 SEC012 SEC013
    SEC014 SEC015 SEC016 SEC018 SEC019 SEC020 SEC021 SYS001 SYS004 SYS005 SYS009 TIM002 TIM004 TOT001 TOT002
    TOT003 TOT004 TOT005 TOT006 TOT007 TOT008 TOT009 TOT010 TOT011 TOT012 TOT013 TOT015 TOT016 TOT017 TOT018
    TOT019 TOT020 TOT021 TOT022 TOT023 TOT024 TOT025 TOT026
    """,
    "0.2": """
    CLD001 CLD002 CLD003 CLD004 CLD005 CLD006 CLU015 CLU016 CLU017 CLU018 CLU019 CLU020 CLU021 CLU022 CLU023
    CLU024 CLU025 CLU026 CLU027 CLU028 CLU029 CLU030 CON014 CON015 CON016 CON017 CON160 CON161 CON162 CON163
    CON164 CON165 CON166 COR042 COR043 COR044 COR045 COR130 COR131 COR132 COR270 FEN028 FEN029 FEN030 FEN031
    FEN032 FEN033 FEN034 FEN035 FEN036 FEN037 FEN038 FEN039 FEN040 FEN041 FEN042 FEN043 FEN044 FEN045 FEN050
    FEN051 FEN052 FEN053 FEN054 FEN140 FW010 FW011 FW012 FW100 FW260 NET027 NET028 NET029 NET030 NET031
    NET032 NET100 NET101 NET102 NET103 NET104 NET340 NET341 NET342 NET343 NET350 NET351 NET352 NET353 NET354
    OPS011 OPS012 OPS013 OPS014 OPS160 OPS161 PCM026 PCM030 PCM031 PCM032 PCM033 PCM270 PCM271 PCM272 PCM275
    QUO021 QUO022 QUO023 QUO024 QUO025 QUO026 QUO130 RES030 RES031 RES032 RES033 RES034 RES035 RES036 RES037
    RES038 RES039 RES040 RES041 RES160 RES161 RUN017 RUN018 RUN019 RUN020 RUN021 RUN022 RUN023 RUN024 RUN025
    RUN026 RUN027 RUN028 RUN029 RUN030 RUN031 RUN032 RUN033 RUN034 RUN035 RUN036 RUN037 RUN038 RUN039 RUN040
    RUN041 RUN042 RUN043 RUN044 RUN045 RUN046 RUN047 RUN048 RUN049 RUN050 RUN051 RUN052 RUN053 RUN054 RUN055
    RUN056 RUN057 RUN058 RUN059 RUN060 RUN061 RUN062 RUN063 RUN064 RUN065 RUN066 RUN067 RUN068 RUN069 RUN070
    RUN071 RUN072 RUN073 RUN074 RUN075 RUN076 RUN077 RUN090 RUN100 RUN101 RUN102 RUN103 RUN104 RUN105 RUN106
    RUN107 RUN108 RUN109 RUN110 RUN130 RUN131 RUN250 RUN280 RUN281 RUN282 RUN283 RUN284 RUN285 RUN286 RUN290
    RUN291 RUN292 RUN293 RUN294 RUN300 RUN301 RUN350 RUN351 RUN380 RUN400 SAP001 SAP002 SAP003 SAP004 SAP005
    SAP006 SAP007 SEC022 SEC023 SYS010 SYS011 SYS012 SYS013 SYS014 SYS015 SYS016 SYS017 SYS018 SYS019 SYS020
    SYS021 SYS022 SYS023 SYS024 SYS025 SYS026 SYS027 SYS028 SYS029 SYS030 SYS031 TIM005 TIM006 TIM007 TIM008
    TOT027 TOT028 TOT029 TOT130
    """,
}
"""The rules that each version introduced. A later rule names its version in `since`."""
_SINCE = {code: version for version, codes in RELEASED.items() for code in codes.split()}


class When(Enum):
    """The time that a rule is about.

    NOW: something is down, disconnected or switched off at this moment.
    NOW_WITHOUT_OUTAGE: something is wrong at this moment, such as a clock, but need not disrupt anything.
    SETUP: the rule is about the configuration.
    PAST: something happened, and may be over."""

    NOW = 0
    SETUP = 1
    PAST = 2
    NOW_WITHOUT_OUTAGE = 3


class Trait(Flag):
    """What a rule's findings are like. That decides how they are weighed in a script, guide or template, and
    when they are fixed."""

    NONE = 0
    TRANSIENT_STATE = auto()
    """A leftover or unfinished work. A guide has that on purpose, and so has a script that only operates a
    cluster."""
    CONTRADICTION = auto()
    """Statements that contradict each other, as alternatives may."""
    UNDEFINED_ID = auto()
    """An id that another file may define."""
    ALSO_IN_PROSE = auto()
    """A syntax error that a remark or a gap in a guide causes too."""
    PLACEHOLDER = auto()
    """A placeholder, which some tool probably fills in."""
    WRONG_TARGET = auto()
    """The wrong name in a constraint, which no further statement corrects. The finding has a note if the
    right name is only defined later."""
    SAMPLE_VALUE = auto()
    """A value that a guide may have made up."""
    MISSING_PARAMETER = auto()
    """A parameter that a guide may have left out."""
    UNKNOWN_PARAMETER = auto()
    """A parameter that may be a missing one, misspelt."""
    FENCING_SWITCH = auto()
    """Fencing is off, and a later step may turn it on."""
    NEEDS_PROMOTION = auto()
    """The resource in the first note is not promotable, which a later step may change."""
    READS_SWITCHES = auto()
    """It also depends on the commands that enable or disable something, and on fence devices."""
    BREAKS_PARSING = auto()
    """A syntax error in corosync.conf, after which other lines may only seem useless."""
    FIXED_FIRST = auto()
    """A misspelt key. Unless it is fixed first, another fix adds the key that seems to be missing."""
    WRONG_BUT_IGNORED = auto()
    """Its info findings are wrong values without effect. Their author relies on them, so they get a line."""
    REPEATED_VALUE = auto()
    """Its first note may be the same value in another node, although the two must differ."""
    FIX_EXCEEDS_FILE = auto()
    """Its unsafe fix names a step that no edit makes, such as a restart or the copy of a key."""
    EXPOSED_SECRET = auto()
    """A secret in a file. A baseline only hides it if it is already committed, or if Git ignores the file."""
    SEVERITY_BY_FILE_KIND = auto()
    """Its severity only depends on the kind of file, so a baseline accepts it at any severity."""


class Rule(NamedTuple):
    """A check function with its code and metadata, as created by the `rule` decorator."""

    code: str
    name: str
    severity: Severity
    since: str
    """The first version of hadoctor with this rule; empty for a site rule."""
    check: Check
    needs: dict[str, type]
    """The type of fact that each parameter requests, by parameter name."""
    optional: frozenset[str]
    """The parameters that may be Unknown. The rule is skipped if any other fact is unknown."""
    module: str
    """The name of the module that defines the rule."""
    explains: Selector = ()
    """The findings that a finding of this rule explains, if both are about the same things (`thing.related`)
    and they are not more severe. Unlike `causes`, it does not change how the finding itself is ranked."""
    layer: str = ""
    """One of LAYERS."""
    when: When = When.SETUP
    covers: Selector = ()
    """The findings that add nothing next to a finding of this rule. The report for people lists them under it
    (after "also:") instead of showing them separately; formats for machines keep them. Both findings
    must be in the same file, and if both have `about`, they must share one of its things. A covered finding
    that is more severe, or blocks, is still shown."""
    samples: tuple[tuple[str, Sampler], ...] = ()
    """The parameters for which the rule first runs on a sample, each with the function that takes the
    sample."""
    advice: str = ""
    """What to do next, for findings that have no fix of their own."""
    is_often_intentional: bool = False
    """Whether clusters are often set up like this on purpose. `diagnose` lists such findings after likely
    oversights."""
    always_in_overview: bool = False
    """Whether the overview of `diagnose` names the finding even at severity INFO, because it may well be a
    mistake."""
    shows: Condition = Condition.NONE
    """The state that the rule observes. Its findings explain what that state leads to."""
    causes: Condition = Condition.NONE
    """The states that this rule's findings cause. They explain findings that show these states, even more
    severe ones. A finding that lowers its own severity is harmless at the moment, and only counts as
    `may_cause`."""
    may_cause: Condition = Condition.NONE
    """The states that an often harmless defect can cause. Such a finding explains no finding that is more
    severe than itself."""
    clues: Selector = ()
    """For a comparison of nodes: the findings on one node that show which side is wrong."""
    reach: Reach = Reach.FILE
    """How much of a file the findings depend on. This decides how reliable they are in a template, an
    excerpt or a text that may be incomplete."""
    finds: Condition = Condition.NONE
    """The defect that the rule reports, for the `explains`, `covers` and `clues` of other rules."""
    reports: FindingKind = FindingKind.ADVICE
    """Whether its findings are mistakes or advice. By default, only errors are mistakes."""
    traits: Trait = Trait.NONE
    in_files: Check | None = None
    """For a rule about a node: the check of the files that set a node up."""

    def for_files(self) -> Rule:
        """Returns the rule with `in_files` as its check."""
        check = self.in_files or self.check
        needs, optional = fact_kinds(check.__annotations__)
        return self._replace(check=check, needs=needs, optional=optional)

    def kind_of(self, finding: Finding) -> FindingKind:
        """Returns the kind of one of its findings. What the real program rejects is always a mistake, and a
        finding that lowers its own severity is advice, unless it names its kind."""
        if finding.blocks:
            return FindingKind.MISTAKE
        severity = finding.severity or self.severity
        return finding.kind or self.reports.after_change(self.severity, severity)

    @property
    def page(self) -> str:
        """Returns the rule's documentation page, which is the docstring of its module."""
        import sys

        return sys.modules[self.module].__doc__ or ""

    @property
    def group(self) -> str:
        """Returns the code of the rule's group; empty if there is none.

        A group is a folder of related rules whose name begins with a code. That code selects, ignores and
        suppresses all rules in the folder."""
        folder = self.module.rpartition(".")[0].rpartition(".")[2]
        return group_code(folder)

    def within(self, codes: tuple[str, ...]) -> bool:
        """Returns whether its code or that of its group starts with one of `codes`."""
        return self.code.startswith(codes) or self.group.startswith(codes)


def group_code(folder: str) -> str:
    """Returns the code in the name of a folder such as `run001_stack_down`; empty if there is none."""
    code = folder.partition("_")[0]
    # A code such as `run001` ends with three digits.
    return code.upper() if code[-3:].isdecimal() else ""


def rule(
    code: str,
    *,
    severity: Severity,
    reports: FindingKind | None = None,
    since: str = "",
    explains: Selector = (),
    layer: str = "",
    when: When = When.SETUP,
    covers: Selector = (),
    advice: str = "",
    is_often_intentional: bool = False,
    always_in_overview: bool = False,
    shows: Condition = Condition.NONE,
    causes: Condition = Condition.NONE,
    may_cause: Condition = Condition.NONE,
    clues: Selector = (),
    depends_only_on: Reach = Reach.FILE,
    finds: Condition = Condition.NONE,
    traits: Trait = Trait.NONE,
    in_files: Check | None = None,
) -> Callable[[Check], Rule]:
    """Returns a decorator that turns a check function into a rule. The function's annotations must be
    types, not strings. The arguments are documented as fields of Rule. `depends_only_on` sets the field
    `reach`."""

    def make(check: Check) -> Rule:
        needs, optional = fact_kinds(check.__annotations__)
        name = check.__name__.replace("_", "-")
        return Rule(
            code=code,
            name=name,
            severity=severity,
            since=_SINCE.get(code, since),
            check=check,
            needs=needs,
            optional=optional,
            module=check.__module__,
            explains=explains,
            layer=layer or FAMILIES.get(_code_prefix(code), LAYERS[0]),
            when=when,
            covers=covers,
            samples=_samples(check.__annotations__),
            advice=advice,
            is_often_intentional=is_often_intentional,
            always_in_overview=always_in_overview,
            shows=shows,
            causes=causes,
            may_cause=may_cause,
            clues=clues,
            reach=depends_only_on,
            finds=finds | Condition.CONF_FAULTY if code.startswith(_CONF_FAMILIES) else finds,
            reports=reports or FindingKind.usual_for(severity),
            traits=traits,
            in_files=in_files,
        )

    return make


def _samples(annotations: dict[str, Any]) -> tuple[tuple[str, Sampler], ...]:
    """Returns each parameter that is annotated as `Annotated[Fact, sample]`, with its function `sample`."""
    return tuple(
        (parameter, annotation.__metadata__[0])
        for parameter, annotation in annotations.items()
        if hasattr(annotation, "__metadata__")
    )


def _code_prefix(code: str) -> str:
    """Returns the letters of a code, such as `QUO` for `QUO002`."""
    return code[: next((index for index, char in enumerate(code) if char.isdecimal()), len(code))]


def fact_kinds(annotations: dict[str, Any]) -> tuple[dict[str, type], frozenset[str]]:
    """Returns the types of the facts that a function requests, by parameter, and the names of the optional
    parameters."""
    needs: dict[str, type] = {}
    optional = set()
    for parameter, annotation in annotations.items():
        if parameter == "return":
            continue
        kind, is_optional = _parse_annotation(annotation)
        needs[parameter] = kind
        if is_optional:
            optional.add(parameter)
    return needs, frozenset(optional)


def _parse_annotation(annotation: Any) -> tuple[type, bool]:
    """Returns the type of fact that an annotation names, and whether the fact is optional."""
    if hasattr(annotation, "__metadata__"):
        # `Annotated[Fact, sample]` keeps `Fact` in `__origin__`.
        return annotation.__origin__, False
    parts = getattr(annotation, "__args__", None)
    if parts is None:
        if not isinstance(annotation, type):
            raise TypeError(f"a rule asks for facts by their types, not by {annotation!r}")
        return annotation, False
    from hadoctor.facts import Unknown

    # The annotation is the union `Fact | Unknown`.
    (kind,) = (part for part in parts if part is not Unknown)
    return kind, True
