"""# COR013 unexpected-closing-brace

A `}` has no matching `{`: all sections are closed already.

## Why

Corosync rejects the file (`Unexpected closing brace`) and never reads the text after the brace. Either there
is one brace too many, or a section above was closed too early or lost its opening line. The indentation shows
which one is likely.

## When to ignore it

Never: corosync does not start with such a file, and rejects it on reload.

## Bad

```corosync
totem {
    version: 2
}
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

from hadoctor.finding import Applicability, Blocks, Edit, Finding, Fix, Note, Severity, proposed
from hadoctor.model.corosync import CorosyncFile
from hadoctor.model.line_faults import repetition_notes
from hadoctor.phrase import REJECTED
from hadoctor.rule import Findings, rule
from hadoctor.syntax.corosync_tree import SyntaxProblemKind


@rule("COR013", severity=Severity.ERROR)
def unexpected_closing_brace(corosync: CorosyncFile) -> Findings:
    problems = [
        problem
        for problem in corosync.document.problems
        if problem.kind is SyntaxProblemKind.STRAY_CLOSE
    ]
    if not problems:
        return
    first = problems[0]
    # The parser's guess at the section that was closed too early.
    suspect = first.cause_at
    notes = (
        (Note(suspect, "the '}' of this section has a different indentation"),) if suspect else ()
    )
    source, line = first.at.source, first.at.line
    starts = [*source.line_starts, len(source.data)]
    edit = Edit(source.span(starts[line - 1], starts[line]), "")
    # Only a person can say whether this brace or one further up is wrong.
    fix = Fix("remove the line", (edit,), Applicability.GUIDED)
    above = source.data[: edit.span.start].rstrip().rsplit(b"\n", 2)[-2:]
    if not suspect and above[0].startswith((b" ", b"\t")) and above[-1] == b"}":
        fix = proposed(
            fix.title, fix.edits, "the indentation shows that the section is closed twice"
        )
    yield Finding(
        "unmatched '}'",
        at=first.at,
        notes=notes + repetition_notes([problem.at for problem in problems], "here too"),
        why=REJECTED,
        blocks=Blocks.LOAD,
        fix=fix,
    )
