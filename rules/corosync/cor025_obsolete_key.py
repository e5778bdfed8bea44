"""# COR025 obsolete-key

An obsolete key or section: this version accepts it, but ignores it.

## Why

It looks like a setting, but has no effect. Configure its replacement, if there is one.

## When to ignore it

If you also use the file with a version that reads the key.

## Bad

```corosync
totem {
    version: 2
    threads: 4
}
compatibility: whitetank
aisexec {
    user: root
}
```

## Good

```corosync
totem {
    version: 2
}
```

## Sources

* corosync.conf(5): what it no longer mentions
* the daemon, started: nothing reads these keys
"""

from collections.abc import Iterator, Sequence

from hadoctor.defect import Obsolete
from hadoctor.edit import delete
from hadoctor.finding import Finding, Fix, Reach, Severity
from hadoctor.model.corosync import Corosync
from hadoctor.model.key_edits import remove_keys
from hadoctor.model.line_faults import repetition_notes
from hadoctor.rule import Findings, rule
from hadoctor.syntax.corosync_tree import Pair, Section

OBSOLETE_SINCE = {"totem.threads": "2", "totem.vsftype": "2", "compatibility": "2"}
"""The first release in which an option of corosync 1 has no effect. For rrp_* it is 3."""
REPORTED_ELSEWHERE = ("totem.rrp_mode", "totem.interface.ringnumber")
"""COR026 and COR012 report these keys."""


@rule("COR025", severity=Severity.WARNING, depends_only_on=Reach.WORD)
def obsolete_key(corosync: Corosync) -> Findings:
    for entry in corosync.cmap.entries.values():
        option = entry.option
        # TOT002 and TOT011 report the options that work with some transports only.
        if (
            option
            and option.why_ignored
            and not option.transports
            and option.path not in REPORTED_ELSEWHERE
        ):
            since = "3" if option.key.startswith("rrp_") else OBSOLETE_SINCE.get(option.path)
            yield Finding(
                f"{entry.pair.key} has no effect" + (f" since corosync {since}" if since else ""),
                at=entry.pair.span,
                why=option.why_ignored,
                severity=Severity.INFO if since else None,
                data=Obsolete(entry.pair.key, since) if since else None,
                fix=Fix(f"remove {entry.pair.key}", remove_keys(corosync, entry.path)),
            )
    for name in ("aisexec", "amf"):
        yield from _report_sections(
            name, corosync.sections(name), "it belongs to OpenAIS and corosync 1", "2"
        )
    if corosync.reads_nodelist and any("ring0_addr" in node.keys for node in corosync.nodes):
        members = [
            section for section in corosync.sections("totem.interface.member") if section.children
        ]
        listed = {entry.text for node in corosync.nodes for entry in node.addresses.values()}
        all_listed = all(
            isinstance(child, Pair) and child.value in listed
            for member in members
            for child in member.children
        )
        why = "corosync uses the nodelist instead, and logs a warning"
        yield from _report_sections("member", members, why, "2" if all_listed else "")


def _report_sections(
    name: str, sections: Sequence[Section], why: str, since: str = ""
) -> Iterator[Finding]:
    if sections:
        yield Finding(
            f"section {name} has no effect" + (f" since corosync {since}" if since else ""),
            at=sections[0].head_span,
            notes=repetition_notes([section.head_span for section in sections], "here too"),
            why=why,
            severity=Severity.INFO if since else None,
            data=Obsolete(name, since) if since else None,
            fix=Fix(
                f"remove section {name}, but keep its comments",
                tuple(delete(section) for section in sections),
            ),
        )
