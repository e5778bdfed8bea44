"""# COR033 uidgid-unknown

A `uidgid` section or a file in `uidgid.d` specifies an unknown user or group, or has other contents.

## Why

`uidgid { uid: hacluster }` lets the programs of that user connect to corosync. Corosync looks up the name
while it reads the file, and rejects the file if the name is unknown. So the same file can load on one node
and fail on another. Only `uid` and `gid` are allowed. 4294967295, a negative number and an empty value are
not valid accounts on any node.

Corosync reads every file in `uidgid.d`, whatever its name is: also backups of editors and files that a
package manager saved. It does not start if one of them has any other key or section than
`uidgid { uid gid }`.

Names other than root can only be looked up on the node. Without the node, the check is skipped.

## When to ignore it

Never: corosync does not start with such a file, and rejects it on reload.

## Bad

```corosync one-node
uidgid {
    user: root
}
```

## Good

```corosync one-node
uidgid {
    uid: root
}
```

## Sources

* corosync.conf(5)
* the daemon, `corosync -t`
"""

from collections.abc import Iterator

from hadoctor.facts import Unknown
from hadoctor.facts.input_facts import UidgidFile
from hadoctor.finding import Blocks, Finding, Severity, Unchecked
from hadoctor.model.c_numbers import strtol
from hadoctor.model.cmap import FaultKind
from hadoctor.model.corosync import CorosyncFile
from hadoctor.model.outline import outline, pairs
from hadoctor.phrase import REJECTED, must_be
from hadoctor.rule import Findings, Reach, rule
from hadoctor.source import Span
from hadoctor.syntax.corosync_tree import Document, Pair, Section

_ALLOWED_KEYS = ("uidgid.uid", "uidgid.gid")
_BACKUP_SUFFIXES = (
    "~",
    ".swp",
    ".bak",
    ".old",
    ".orig",
    ".save",
    ".rpmsave",
    ".rpmnew",
    ".rpmorig",
)
_DEBIAN_BACKUP_SUFFIXES = (".dpkg-old", ".dpkg-new", ".dpkg-dist", ".ucf-old", ".ucf-dist")


@rule("COR033", severity=Severity.ERROR)
def uidgid_unknown(corosync: CorosyncFile | Unknown, uidgid_file: UidgidFile | Unknown) -> Findings:
    # The input is either a corosync.conf or a file in uidgid.d.
    if isinstance(corosync, CorosyncFile):
        for fault in corosync.cmap.faults:
            is_subsection = fault.kind is FaultKind.SUBSECTION and fault.path.startswith("uidgid.")
            if is_subsection or fault.kind is FaultKind.FOREIGN_IN_UIDGID:
                yield _unknown_name_finding(fault.at, "section" if is_subsection else "key")
        for place, pair in pairs(corosync.document):
            if place.path.split(".")[0] == "uidgid" and pair.key in ("uid", "gid"):
                yield from _check_account(pair)
    if isinstance(uidgid_file, UidgidFile):
        yield from _check_uidgid_file(uidgid_file.document)


def _unknown_name_finding(at: Span, kind: str) -> Finding:
    return Finding(
        f"unknown {kind} '{at.text}' in section uidgid; only uid and gid are allowed",
        at=at,
        why=REJECTED,
        blocks=Blocks.LOAD,
        reach=Reach.STATEMENT,
    )


def _check_account(pair: Pair) -> Iterator[Finding | Unchecked]:
    kind = "user" if pair.key == "uid" else "group"
    number = strtol(pair.value)
    # 4294967295 is -1 as a 32-bit id, which is no valid account. A larger number is treated as a name.
    if pair.value == "root" or (number is not None and 0 <= number < 4294967295):
        return
    if not pair.value or (number is not None and number <= 4294967295):
        yield Finding(
            must_be(pair.key, f"a {kind}", pair.value),
            at=pair.value_span if pair.value else pair.span,
            why=REJECTED,
            blocks=Blocks.LOAD,
        )
    else:
        name = pair.value_span.text
        yield Unchecked(f"needs the node: whether {kind} {name} exists", pair.value_span)


def _check_uidgid_file(document: Document) -> Iterator[Finding | Unchecked]:
    """Checks a file in uidgid.d."""
    name = document.source.name.rpartition("/")[2]
    if name.startswith(".") or name.endswith(_BACKUP_SUFFIXES + _DEBIAN_BACKUP_SUFFIXES):
        yield Finding(
            f"'{name}' looks like a backup, but corosync reads it too",
            at=Span(document.source, 0, 0),
            why="the users and groups in it can control corosync",
            severity=Severity.WARNING,
        )
    for problem in document.problems:
        yield Finding(
            f"syntax error in a uidgid.d file: {problem.kind.value}",
            at=problem.at,
            why="corosync does not start" if problem.rejects_file else "corosync ignores the line",
            blocks=Blocks.LOAD if problem.rejects_file else None,
        )
    for place in outline(document):
        item = place.node
        if isinstance(item, Section) and place.section_path != "uidgid":
            yield _unknown_name_finding(item.name_span, "section")
        elif isinstance(item, Pair):
            if f"{place.path}.{item.key}".lstrip(".") in _ALLOWED_KEYS:
                yield from _check_account(item)
            else:
                yield _unknown_name_finding(item.key_span, "key")
