"""# COR040 section-in-logger-subsys

There is a section inside `logger_subsys` or `logging_daemon`.

## Why

Before 3.1.10, these sections end at the first `}`. At the second one, corosync stores values that it has
already freed. Unless all of them were set again in between, it crashes without a message, and so does
`corosync -t`. Since 3.1.10 corosync stores the inner section, but nothing reads it. Usually a `}` is missing
before the next `logger_subsys {`.

## When to ignore it

Never: corosync does not start with such a file, and a running one crashes on reload.

## Bad

```corosync one-node
logging {
    logger_subsys {
        subsys: TOTEM
        debug: on
        logger_subsys {
            subsys: QUORUM
            debug: on
        }
    }
}
```

## Good

```corosync one-node
logging {
    logger_subsys {
        subsys: TOTEM
        debug: on
    }
    logger_subsys {
        subsys: QUORUM
        debug: on
    }
}
```

## Sources

* the daemon, `corosync -t`: it ends with signal 11 or 6
"""

from collections.abc import Iterator

from hadoctor.finding import Blocks, Finding, Note, Severity
from hadoctor.model.corosync import Corosync
from hadoctor.model.outline import outline
from hadoctor.rule import Findings, rule
from hadoctor.syntax.corosync_tree import Node, Pair, Section

_LOGGER_SECTIONS = ("logging.logger_subsys", "logging.logging_daemon")


@rule("COR040", severity=Severity.ERROR)
def section_in_logger_subsys(corosync: Corosync) -> Findings:
    if corosync.target.since("3.1.10"):
        return  # These releases treat it as an unknown section, which COR014 reports.
    for place in outline(corosync.document):
        if place.path in _LOGGER_SECTIONS and isinstance(place.node, Section):
            outer_head = place.parent_section.head_span
            crashes = _crashes(place.parent_section)
            yield Finding(
                f"nested section '{place.node.name_span.text}' in {place.parent_section.name}",
                at=place.node.head_span,
                notes=(Note(outer_head, "this section cannot contain others"),),
                why="corosync will crash while reading the file"
                if crashes
                else "corosync applies the outer section twice, and would crash if that section had one more key",
                blocks=Blocks.LOAD if crashes else None,
            )


def _crashes(logger: Section) -> bool:
    """Returns whether corosync before 3.1.10 crashes on a logger_subsys or logging_daemon with nested
    sections.

    At each `}` inside it, corosync stores the collected values and frees them. A value that is not set
    again is then used and freed a second time. The result is also True if the name is missing at the first
    `}`, for which corosync rejects the file."""
    name_key = "name" if logger.name.endswith("daemon") else "subsys"
    allocated: dict[str, bool] = {}  # for each collected value: whether it is not freed yet
    stack: list[Iterator[Node]] = [iter(logger.children)]
    while stack:
        child = next(stack[-1], None)
        if isinstance(child, Section):
            stack.append(iter(child.children))
        elif isinstance(child, Pair):
            # corosync collects all other keys in one list, `items`. Setting subsys or the name again
            # allocates a new value, but a list that was freed stays freed.
            key = child.key if child.key in ("subsys", name_key) else "items"
            allocated[key] = allocated.get(key, True) or key != "items"
        elif child is None:
            if name_key not in allocated or not all(allocated.values()):
                return True
            allocated = dict.fromkeys(allocated, False)
            stack.pop()
    return False
