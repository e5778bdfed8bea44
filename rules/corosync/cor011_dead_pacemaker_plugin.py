"""# COR011 dead-pacemaker-plugin

A `service` section or a file in `service.d` should start Pacemaker or another plugin.

## Why

Plugins belong to corosync 1. Corosync 2 and later ignore these sections, whatever `ver` says. Pacemaker is a
separate service and must be started as one; otherwise the cluster manages nothing.

## When to ignore it

Never. You can remove the section: nothing changes.

## Bad

```corosync no-nodes
service {
    name: pacemaker
    ver: 1
}
```

## Good

```corosync
totem {
    version: 2
}
```

## Sources

* the daemon, started: nothing reads the section
"""

from hadoctor.defect import Obsolete
from hadoctor.edit import delete
from hadoctor.facts import Unknown
from hadoctor.facts.input_facts import ServiceFiles
from hadoctor.finding import Finding, Fix, Reach, Severity, guided
from hadoctor.model.corosync import Corosync
from hadoctor.model.line_faults import repetition_notes
from hadoctor.rule import Findings, rule
from hadoctor.syntax.corosync_tree import Pair, Section

WHY = "corosync 2 and later does not load plugins; enable pacemaker.service instead"


@rule("COR011", severity=Severity.INFO, depends_only_on=Reach.WORD)
def dead_pacemaker_plugin(corosync: Corosync, files: ServiceFiles | Unknown) -> Findings:
    sections = corosync.sections("service")
    if sections:
        yield Finding(
            f"section service{_plugin_phrase(sections[0])} has no effect since corosync 2",
            at=sections[0].head_span,
            notes=repetition_notes([section.head_span for section in sections], "here too"),
            why=WHY,
            fix=Fix(
                "remove the section, but keep its comments",
                tuple(delete(section) for section in sections),
            ),
            data=Obsolete("service", "2"),
        )
    if not isinstance(files, ServiceFiles):
        return
    for document in files.files:
        for child in document.root.children:
            if isinstance(child, Section) and child.name == "service":
                yield Finding(
                    f"obsolete file: section service{_plugin_phrase(child)} has no effect since corosync 2",
                    at=child.head_span,
                    why=WHY,
                    fix=guided("remove the file"),
                )
                break


def _plugin_phrase(section: Section) -> str:
    names = [
        child.value for child in section.children if isinstance(child, Pair) and child.key == "name"
    ]
    return f" for '{names[-1]}'" if names and names[-1].isprintable() else ""
