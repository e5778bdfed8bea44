"""# COR036 section-without-name

A `{` has no section name before it.

## Why

A section needs a name on the line of its brace. Corosync rejects the file
(`Missing section name before opening bracket '{'`). Corosync 2 accepts such a section, but loses everything
in it.

## When to ignore it

Never: corosync does not start with such a file, and rejects it on reload.

## Bad

```corosync
{
    version: 2
}
nodelist {
    node {
        ring0_addr: 10.0.0.1
        name: node1
        nodeid: 1
    }
}
```

## Good

```corosync shop-one-node
totem {
    version: 2
}
```

## Sources

* corosync.conf(5)
* the daemon, `corosync -t`
"""

from hadoctor.finding import Blocks, Finding, Severity
from hadoctor.model.corosync import CorosyncFile
from hadoctor.model.outline import outline
from hadoctor.phrase import REJECTED
from hadoctor.rule import Findings, rule
from hadoctor.syntax.corosync_tree import Junk, Section, SyntaxProblemKind


@rule("COR036", severity=Severity.ERROR)
def section_without_name(corosync: CorosyncFile) -> Findings:
    strict = corosync.target.since("3.0")
    lines_with_text = {
        problem.at.line
        for problem in corosync.document.problems
        if problem.kind is SyntaxProblemKind.TEXT_AFTER_OPEN
    }
    for place in outline(corosync.document):
        section = place.node
        if not isinstance(section, Section) or section.name_start != section.name_end:
            continue
        # COR003 reports a name on the line above, and COR002 reports text after the brace.
        above = (
            place.parent_section.children[place.index_in_parent - 1]
            if place.index_in_parent
            else None
        )
        if isinstance(above, Junk) or section.head_span.line in lines_with_text:
            continue
        yield Finding(
            "missing section name before '{'",
            at=section.head_span,
            why=REJECTED if strict else f"corosync {corosync.target.name} ignores everything in it",
            blocks=Blocks.LOAD if strict else None,
        )
