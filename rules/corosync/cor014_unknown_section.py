"""# COR014 unknown-section

Corosync does not recognize this section in this place.

## Why

Corosync accepts any section, but ignores the contents of those that it does not know: a misspelt `nodeslist`,
an `interface` or `node` that an early `}` moved out of its place, or `Totem` with a capital letter. None of
its settings has an effect, and corosync does not warn.

A section inside `node` is worse before 3.1.10: its `}` also ends the node, and the keys after it belong to
the next node.

## When to ignore it

If another program reads the section with `corosync-cmapctl`.

## Bad

```corosync no-nodes
interface {
    linknumber: 0
    mcastport: 5410
}
nodelist {
    node {
        ring0_addr: 10.0.0.1
        name: node1
        nodeid: 1
    }
}
quorom {
    provider: corosync_votequorum
}
```

## Good

```corosync one-node
totem {
    version: 2
    interface {
        linknumber: 0
        mcastport: 5410
    }
}
quorum {
    provider: corosync_votequorum
}
```

## Sources

* corosync.conf(5)
* the daemon, started, and `corosync-cmapctl`
"""

from hadoctor.defect import ForOlderRelease
from hadoctor.finding import (
    Applicability,
    Edit,
    Finding,
    FindingKind,
    Fix,
    Occurrence,
    Reach,
    Severity,
)
from hadoctor.model.corosync import Corosync
from hadoctor.model.options.suggestions import describe_supporting_releases, suggest_section
from hadoctor.model.outline import TreePosition, broken_head_lines, is_known_section, outline
from hadoctor.model.stray_characters import illegal_characters
from hadoctor.phrase import did_you_mean, either
from hadoctor.rule import Findings, rule
from hadoctor.syntax.corosync_tree import Pair, Section

# COR011 and COR025 report these sections.
_COROSYNC_1_SECTIONS = ("service", "aisexec", "amf")
_OPENAIS_SECTIONS = ("event", "logging.logger")
_ESSENTIAL_SECTIONS = ("totem", "nodelist", "node", "quorum", "device", "interface")


@rule("COR014", severity=Severity.WARNING, depends_only_on=Reach.WORD)
def unknown_section(corosync: Corosync) -> Findings:
    broken = broken_head_lines(corosync.document)
    for place in outline(corosync.document):
        section = place.node
        if not isinstance(section, Section) or is_known_section(
            corosync.schema, place.section_path
        ):
            continue
        if place.path and not is_known_section(corosync.schema, place.path):
            continue  # The enclosing section is already reported as unknown.
        if (
            not section.name
            or section.name_span.line in broken
            or place.section_path in _COROSYNC_1_SECTIONS
        ):
            continue  # COR036, COR002, COR011 and COR025 report these.
        if illegal_characters(section.name) and any(
            isinstance(child, Pair) for child in section.children
        ):
            continue  # COR038 and COR019 report these.
        if place.path == "nodelist.node":
            if corosync.target.before("3.1.10"):
                yield _nested_in_node_finding(place, section)
        elif not place.path.startswith(("uidgid", "totem.interface.member")) and (
            # `logging.l` matches logger_subsys and logging_daemon. Before 3.1.10, COR040 reports a section
            # inside those.
            not place.path.startswith("logging.l") or corosync.target.since("3.1.10")
        ):
            yield _unknown_section_finding(corosync, place, section)


def _nested_in_node_finding(place: TreePosition, section: Section) -> Finding:
    later_keys = [
        child.key_span
        for child in place.parent_section.children[place.index_in_parent + 1 :]
        if isinstance(child, Pair)
    ]
    return Finding(
        f"nested section '{section.name_span.text}' ends this node",
        at=section.head_span,
        notes=tuple(Occurrence(span, "this key goes to the next node") for span in later_keys),
        why="before 3.1.10, corosync takes the first '}' as the end of the node",
        severity=Severity.ERROR if later_keys else None,
    )


def _unknown_section_finding(corosync: Corosync, place: TreePosition, section: Section) -> Finding:
    name = section.name_span.text
    where = f" in section {place.path}" if place.path else ""
    homes = sorted(
        known_path.rpartition(".")[0] or "the top level"
        for known_path in corosync.schema.sections
        if known_path.rpartition(".")[2] == section.name
    )
    release_remark = describe_supporting_releases(place.section_path, corosync.target)
    meant = suggest_section(corosync.schema, place.section_path)
    fix = None
    message = f"unknown section '{name}'{where}"
    if release_remark:
        message = f"section '{name}'{where} {release_remark}"
    elif homes:
        at_top = homes[0].startswith("the top")
        message = (
            f"misplaced section '{name}'; it belongs {'at' if at_top else 'in'} {either(homes)}"
        )
    elif meant:
        message += did_you_mean(meant)
        edits = (Edit(section.name_span, meant),)
        fix = Fix(f"change to {meant}", edits, Applicability.UNSAFE)
    essential = not release_remark and (
        meant in _ESSENTIAL_SECTIONS or section.name in _ESSENTIAL_SECTIONS
    )
    was_valid = place.section_path in _OPENAIS_SECTIONS and corosync.is_for_corosync_1
    return Finding(
        message,
        at=section.head_span,
        why="corosync ignores everything in it",
        severity=Severity.ERROR if essential else None,
        kind=FindingKind.MISTAKE
        if essential or (not release_remark and (meant or homes))
        else FindingKind.ADVICE,
        fix=fix,
        data=ForOlderRelease("corosync") if was_valid else None,
    )
