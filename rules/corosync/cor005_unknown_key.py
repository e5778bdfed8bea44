"""# COR005 unknown-key

Corosync does not recognize this key in this section.

## Why

Corosync stores any key, and does not warn about those that it never reads. A misspelt `two_nodes: 1`, a
`token` in the wrong section or an option of another version has no effect, and the default applies.

In `node` and `logger_subsys`, other programs may keep keys of their own. There this rule reports only keys
that resemble a known one.

## When to ignore it

If another program reads the key with `corosync-cmapctl`.

## Bad

```corosync
totem {
    version: 2
    concensus: 6000
}
nodelist {
    node {
        ring0_addr: 10.0.0.1
        name: node1
        nodeid: 1
        two_node: 1
    }
}
```

## Good

```corosync
totem {
    version: 2
    consensus: 6000
    knet_mtu: 1400
}
nodelist {
    node {
        ring0_addr: 10.0.0.1
        name: node1
        nodeid: 1
        rack: r12
    }
}
```

## Sources

* corosync.conf(5), votequorum(5), corosync-qdevice(8)
* the daemon, started, and `corosync-cmapctl`
"""

from collections.abc import Iterator
from typing import NamedTuple

from hadoctor.edit import rename
from hadoctor.finding import Applicability, FindingKind, Reach, Severity
from hadoctor.model.cmap import PATH_MAX
from hadoctor.model.corosync import Corosync
from hadoctor.model.invalid_names import option_of_dotted_key
from hadoctor.model.line_faults import LineFault, merge_faults
from hadoctor.model.options.suggestions import describe_supporting_releases, suggest_key
from hadoctor.model.outline import TreePosition, pairs
from hadoctor.model.stray_characters import illegal_characters
from hadoctor.phrase import IGNORED, did_you_mean, either
from hadoctor.rule import Condition, Findings, Trait, rule
from hadoctor.syntax.corosync_tree import Pair
from hadoctor.thing import option

# Sections in which other programs may keep keys of their own.
_FREE_FORM_SECTIONS = ("nodelist.node", "logging.logger_subsys", "logging.logging_daemon")
# Wrong keys whose correct key is spelt too differently to be found by similarity.
_COMMON_MISTAKES = {
    "nodelist.node.id": "nodeid",
    "nodelist.node.vote": "quorum_votes",
    "nodelist.node.votes": "quorum_votes",
    "nodelist.node.addr": "ring0_addr",
    "nodelist.node.address": "ring0_addr",
    "nodelist.node.ring0": "ring0_addr",
    "nodelist.node.ring1": "ring1_addr",
    "totem.interface.port": "mcastport",
}


class Diagnosis(NamedTuple):
    """What is wrong with a key."""

    message: str
    meant: str | None = None
    """The key that was probably meant."""
    kind: FindingKind | None = None
    """Advice if another release or another program may read the key."""


@rule(
    "COR005",
    severity=Severity.WARNING,
    reports=FindingKind.MISTAKE,
    covers=Condition.OPTION_MISSING,
    depends_only_on=Reach.WORD,
    traits=Trait.FIXED_FIRST,
)
def unknown_key(corosync: Corosync) -> Findings:
    yield from merge_faults(_find_faults(corosync))


def _find_faults(corosync: Corosync) -> Iterator[LineFault]:
    diagnoses: dict[tuple[str, str], Diagnosis | None] = {}
    siblings: dict[int, set[str]] = {}
    for place, pair in pairs(corosync.document):
        section, key = place.path, pair.key
        if not section or section not in corosync.schema.sections:
            continue  # COR017 and COR014 report these.
        if corosync.schema.option(section, key) or illegal_characters(key) or not key.strip(":"):
            continue  # The key is known, or COR038 reports it.
        if section == "totem.interface.member" or section.startswith("uidgid"):
            continue  # COR039 and COR033 report these.
        if len(section) + len(key) + 1 >= PATH_MAX:
            continue  # COR037 reports it.
        if (section, key) not in diagnoses:
            diagnoses[section, key] = _diagnose_key(corosync, section, key)
        diagnosis = diagnoses[section, key]
        if diagnosis:
            if id(place.parent_section) not in siblings:
                children = place.parent_section.children
                siblings[id(place.parent_section)] = {
                    child.key for child in children if isinstance(child, Pair)
                }
            meant = diagnosis.meant
            meant_is_set = meant in siblings[id(place.parent_section)]
            fault = _make_fault(place, pair, diagnosis, meant_is_set)
            if fault and meant == "bindnetaddr" and corosync.nodes:
                # The correct key would have no effect either; see NET002.
                fault = fault._replace(severity=Severity.INFO)
            if fault:
                yield fault


def _diagnose_key(corosync: Corosync, section: str, key: str) -> Diagnosis | None:
    """Returns None if nothing is known to be wrong with the key."""
    dotted_option = (
        option_of_dotted_key(corosync.schema, f"{section}.{key}") if "." in key else None
    )
    if dotted_option:
        message = f"{key} has no effect: a number must be set inside its section"
        # corosync stores the value of a dotted key as text, which works unless it expects a number. So only
        # numeric options are reported.
        return Diagnosis(message) if dotted_option.kind.bounds else None
    if release_remark := describe_supporting_releases(f"{section}.{key}", corosync.target):
        return Diagnosis(f"{key} {release_remark}", kind=FindingKind.ADVICE)
    meant = _COMMON_MISTAKES.get(f"{section}.{key}")
    homes = [
        home
        for home in corosync.schema.sections_with_option(key)
        if _is_likely_misplaced(section, home)
    ]
    if homes and not meant:
        return Diagnosis(
            f"misplaced key '{key}' in section {section}; it belongs in {either(homes[:3])}"
        )
    meant = meant or suggest_key(corosync.schema, section, key)
    if section in _FREE_FORM_SECTIONS and not meant:
        return None
    message = f"unknown key '{key}' in section {section}{did_you_mean(meant)}"
    return Diagnosis(message, meant, None if meant else FindingKind.ADVICE)


def _make_fault(
    place: TreePosition, pair: Pair, diagnosis: Diagnosis, meant_is_set: bool
) -> LineFault | None:
    """Returns the fault for an unknown key. `meant_is_set` says that the section also has the key that was
    meant."""
    if meant_is_set and place.path in _FREE_FORM_SECTIONS:
        return None  # The key is probably intended.
    message, meant, kind = diagnosis
    return LineFault(
        kind=f"{place.path}.{pair.key}",
        message=message,
        at=pair.key_span,
        edit=rename(pair, meant) if meant and not meant_is_set else None,
        title=f"change to {meant}",
        applicability=Applicability.UNSAFE,
        severity=Severity.ERROR if meant and _is_critical_key(place.path, meant) else None,
        finding_kind=kind,
        why=IGNORED,
        about=(option(f"{place.path}.{meant or pair.key}"),),
    )


def _is_likely_misplaced(section: str, home: str) -> bool:
    """Returns whether a key in `section` was probably meant for the section `home`.

    In a section that allows any keys, that is certain only for a key of totem or quorum itself."""
    if section.startswith("logging."):
        return home == "logging"
    return section not in _FREE_FORM_SECTIONS or home in ("totem", "totem.interface", "quorum")


def _is_critical_key(section: str, meant: str) -> bool:
    """Returns whether the key that was meant affects quorum or the identity of a node or cluster."""
    return section in ("quorum", "nodelist.node") or meant in ("version", "cluster_name")
