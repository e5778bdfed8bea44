"""# COR004 trailing-comment

There is a comment after a value.

## Why

In corosync.conf a comment needs its own line, with `#` as its first character. After a value, the comment is
part of the value: corosync rejects the file if it expects a number, cannot resolve an address, does not
recognize a keyword, and silently uses a different name or path. With udp the multicast address depends on the
cluster name, so two nodes with different comments do not find each other.

## When to ignore it

If the value really contains a space and a `#`, as the command of a heuristic may.

## Bad

```corosync
totem {
    version: 2
    cluster_name: web # production
}
nodelist {
    node {
        ring0_addr: 10.0.0.1 # eth0
        name: node1
        nodeid: 1
    }
}
```

## Good

```corosync
totem {
    version: 2
    # production
    cluster_name: web
}
nodelist {
    node {
        # eth0
        ring0_addr: 10.0.0.1
        name: node1
        nodeid: 1
    }
}
```

## Sources

* corosync.conf(5)
* the daemon, `corosync -t` and started
"""

from hadoctor.edit import insert_above
from hadoctor.finding import Applicability, Blocks, Edit, Finding, Fix, Reach, Severity
from hadoctor.model.address import parse
from hadoctor.model.address_uses import address_uses
from hadoctor.model.corosync import Corosync, CorosyncFile
from hadoctor.model.invalid_values import is_secret_key, rejected_values
from hadoctor.model.option import Kind, Option
from hadoctor.model.outline import is_known_section, pairs
from hadoctor.model.stray_characters import comment_start
from hadoctor.rule import Findings, Trait, rule
from hadoctor.syntax.corosync_tree import Pair

_WHY = {
    Blocks.LOAD: "corosync allows comments only on lines of their own, and rejects the whole file",
    Blocks.START: "corosync allows comments only on lines of their own, and does not start",
    None: "corosync allows comments only on lines of their own",
}


@rule(
    "COR004",
    severity=Severity.ERROR,
    depends_only_on=Reach.WORD,
    traits=Trait.ALSO_IN_PROSE | Trait.BREAKS_PARSING,
)
def trailing_comment(corosync: CorosyncFile) -> Findings:
    data = corosync.source.data
    if b"#" not in data and b"//" not in data:
        return
    refused = _rejected_lines(corosync) if isinstance(corosync, Corosync) else {}
    for place, pair in pairs(corosync.document):
        start = comment_start(pair.value)
        # In a section that nothing reads, the value does not matter.
        if start is None or (place.path and not is_known_section(corosync.schema, place.path)):
            continue
        blocks = refused.get(pair.start)
        # The span of the comment, without the blanks before it.
        at = pair.value_span._replace(
            start=pair.value_start + len(pair.value) - len(pair.value[start:].lstrip(" \t"))
        )
        shown = "a comment" if is_secret_key(pair.key) else f"the comment '{at.text}'"
        option = corosync.schema.option(place.path, pair.key)
        unused = (
            option and isinstance(corosync, Corosync) and not option.works_with(corosync.transport)
        )
        yield Finding(
            f"{shown} becomes part of the value of {pair.key_span.text}",
            at=at,
            why=_WHY[blocks],
            blocks=blocks,
            severity=None if blocks else Severity.INFO if unused else _severity(option),
            fix=_move_comment_fix(pair, start, blocks),
        )


def _rejected_lines(corosync: Corosync) -> dict[int, Blocks]:
    """Returns, by the offset of each rejected line, whether it keeps corosync from loading the file or from
    starting."""
    addresses = {
        use.entry.pair.start: use.blocks
        for use in address_uses(corosync)
        if use.blocks and parse(use.entry.text) is None
    }
    return addresses | rejected_values(corosync)


def _severity(option: Option | None) -> Severity:
    is_free_text = option is None or option.kind in (Kind.TEXT, Kind.PATH)
    return Severity.WARNING if is_free_text else Severity.ERROR


def _move_comment_fix(pair: Pair, start: int, blocks: Blocks | None) -> Fix | None:
    if start == 0 or is_secret_key(pair.key):
        return None  # The value is only a comment, or the comment may be part of a secret.
    cut = Edit(pair.value_span._replace(start=pair.value_start + start), "")
    text = pair.value[start:].strip(" \t").lstrip("#/").strip(" \t")
    above = insert_above(pair, f"# {text}")
    applicability = Applicability.SAFE if blocks else Applicability.UNSAFE
    return Fix("move the comment to its own line", (above, cut), applicability)
