"""What a defect on one node explains on the others.

A symptom such as a missing node is about paths: from the node that reports it to those that it
names. It is explained only if each of these paths is cut on each of its links. So a firewall on
n2 that blocks n1 explains the link between the two, but not why n3 is missing.
"""

from __future__ import annotations

from collections.abc import Sequence

from hadoctor.diagnosis.located import Located
from hadoctor.engine.registry import rule_of
from hadoctor.facts.peers import Paths
from hadoctor.finding import Severity
from hadoctor.thing import Kind

Path = frozenset[str]

MISSING, LINK_DOWN = "RUN029", "RUN073"
SYMPTOMS = tuple(
    "NET022 RUN002 RUN004 RUN005 RUN010 RUN013 RUN015 RUN036 RUN037 RUN052 RUN055 RUN057".split()
)
"""What a node notices of a defect elsewhere."""
INFERRED = ("CLU024", "CLU027", "CLU022")
"""Where packets are lost, the more specific rules first. These are the cause only if no node has a
better one."""
OTHER_KEY = "CLU029"
"""The packets arrive, so only a file or setting can explain it, not the network."""
DOWN = ("RUN017", "RUN018", "RUN023")
"""A daemon that does not run explains its node's absence better than anything else."""
MTU = ("CLU012", "CLU023")
"""Warnings that can explain errors: they do no harm until a large message is sent."""
SPLITTING = (
    "transport",
    "secauth",
    "crypto_cipher",
    "crypto_hash",
    "key",
    "mcastaddr",
    "ip_version",
    "_addr",
    "nodeid",
    "nodelist",
)
"""Endings of the options that nodes must agree on to hear each other."""


def explanations(symptom: Located, found: Sequence[Located]) -> list[int]:
    """The positions of the findings that explain it, the best one first."""
    severity = symptom.reported.severity
    own = [n for n in symptom.giveaways if found[n].reported.severity >= severity]
    if own:
        return sorted(own, key=lambda n: found[n].reported.finding.blocks is None)
    if symptom.reported.code == "RUN027":  # the same missing file, as the node itself sees it
        return [
            n
            for n, one in enumerate(found)
            if one.reported.code == "CLU028" and one.on & symptom.on
        ]
    if symptom.reported.code == "CLU001":
        options = _names(symptom, Kind.OPTION)
        return [
            n
            for n, one in enumerate(found)
            if one.reported.code == "CLU025" and options & _names(one, Kind.OPTION)
        ]
    if not symptom.reported.within((*SYMPTOMS, *INFERRED, "CLU023", OTHER_KEY)):
        return []
    able = {n: one for n, one in enumerate(found) if _can_explain(one, symptom)}
    by_path = [_cutting(able, symptom, path) for path in _paths(symptom)]
    data = symptom.reported.finding.data
    if not all(by_path) and not (isinstance(data, Paths) and not data.exact):
        return []
    return sorted({n for some in by_path for n in some}, key=lambda n: (_preference(found[n]), n))


def _preference(cause: Located) -> tuple[bool, bool]:
    return cause.reported.code not in DOWN, cause.reported.code in INFERRED


def _can_explain(cause: Located, symptom: Located) -> bool:
    """By their rules, wherever they are."""
    first, second = cause.reported, symptom.reported
    if first.code == second.code or first.within(SYMPTOMS) or not _reaches(cause, symptom):
        return False
    if first.severity < second.severity and first.code not in MTU:
        return False
    if second.code == OTHER_KEY:
        second = second._replace(code="RUN010")
    if second.code in INFERRED:
        if first.code in INFERRED:
            return INFERRED.index(first.code) < INFERRED.index(second.code)
        # Rules about one node know it by the symptom that it has there.
        lost = second.severity is Severity.ERROR
        second = second._replace(
            code=MISSING if lost else LINK_DOWN, group="RUN004" if lost else "RUN005"
        )
    if first.code == "CLU001":
        splits = any(name.endswith(SPLITTING) for name in _names(cause, Kind.OPTION))
        return splits and second.code in (MISSING, "RUN010", "RUN028")
    rule = rule_of(first.code)
    return rule is not None and second.within(rule.explains)


def _reaches(cause: Located, symptom: Located) -> bool:
    """`explains` of a rule is about its own node. Less of it holds for the other nodes."""
    code = symptom.reported.code
    if code == "RUN034":  # mixed releases
        return cause.reported.code == "CLU007"
    if code == "RUN030":  # each node has its own connection to the quorum device
        return not cause.compares and cause.on <= symptom.named
    daemons = _names(cause, Kind.DAEMON)
    if cause.reported.code in DOWN and daemons and "corosync" not in daemons:
        return code in ("RUN031", "RUN032", "RUN033")
    return True


def _paths(symptom: Located) -> frozenset[Path]:
    """A symptom that names no other node has one path, with an open end."""
    data = symptom.reported.finding.data
    if isinstance(data, Paths):
        return data.pairs
    return frozenset(symptom.on | {name} for name in symptom.named) or frozenset({symptom.on})


def _cutting(able: dict[int, Located], symptom: Located, path: Path) -> list[int]:
    """The causes on a path, if together they cover all links of the symptom."""
    wanted = _names(symptom, Kind.LINK)
    hit = {
        n: _names(one, Kind.LINK) or wanted for n, one in able.items() if _cuts(one, symptom, path)
    }
    if not wanted <= {link for links in hit.values() for link in links}:
        return []
    return [number for number, links in hit.items() if links & wanted or not wanted]


def _cuts(cause: Located, symptom: Located, path: Path) -> bool:
    data = cause.reported.finding.data
    if len(path) == 1 and not symptom.named:
        return True
    if isinstance(data, Paths):
        # A ring needs all paths, so corosync drops one end of a broken one. Then that node also
        # loses the nodes that it can still reach.
        dropped = symptom.reported.code == MISSING and path in data.separated
        return path in data.pairs or dropped
    if cause.compares or not cause.named:
        return bool(cause.on & path)
    return cause.on <= path and path - cause.on <= cause.named


def _names(one: Located, kind: Kind) -> set[str]:
    return {thing.name for thing in one.reported.finding.about if thing.kind is kind}
