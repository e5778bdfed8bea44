"""# COR017 key-outside-section

A key is outside of all sections.

## Why

Corosync looks for its options only in their sections. It stores a key at the top level without any effect,
and rejects the file if the key has fewer than three characters. Usually a section was closed too early, or
its first line is missing. A whole path as the key (`totem.token: 3000`) does not work for numbers: corosync
stores it as text, but looks for a number.

## When to ignore it

If another program reads the key with `corosync-cmapctl`.

## Bad

```corosync
totem {
    version: 2
}
token: 5000
nodelist {
    node {
        ring0_addr: 10.0.0.1
        name: node1
        nodeid: 1
    }
}
```

## Good

```corosync one-node
totem {
    version: 2
    token: 5000
}
```

## Sources

* the daemon, `corosync -t` and started, and `corosync-cmapctl`
"""

from collections.abc import Iterator

from hadoctor.finding import Blocks, FindingKind, Severity
from hadoctor.model.corosync import Corosync
from hadoctor.model.invalid_names import bad_names, option_of_dotted_key
from hadoctor.model.line_faults import LineFault, merge_faults
from hadoctor.model.stray_characters import illegal_characters
from hadoctor.phrase import IGNORED, either
from hadoctor.rule import Findings, rule
from hadoctor.syntax.corosync_tree import Pair


@rule("COR017", severity=Severity.WARNING)
def key_outside_section(corosync: Corosync) -> Findings:
    yield from merge_faults(_find_faults(corosync))


def _find_faults(corosync: Corosync) -> Iterator[LineFault]:
    short_key_offsets = {
        name.at.start
        for name in bad_names(corosync)
        if name.invalid_part == "short" and name.fault.rejects_file
    }
    for pair in corosync.document.root.children:
        if not isinstance(pair, Pair) or illegal_characters(pair.key) or not pair.key.strip(":"):
            continue  # COR038 reports illegal keys.
        key = pair.key
        dotted_option = option_of_dotted_key(corosync.schema, key)
        # corosync reads a dotted key such as `totem.cluster_name`, unless its value is a number.
        if corosync.schema.option("", key) or (dotted_option and not dotted_option.kind.bounds):
            continue
        homes = [section for section in corosync.schema.sections_with_option(key) if section]
        message = f"{key} is outside any section"
        if homes:
            message += f"; it belongs in {either(homes[:3])}"
        elif "." in key:
            message = f"{key} has no effect when written as one key"
        blocks = Blocks.LOAD if pair.key_start in short_key_offsets else None
        yield LineFault(
            # Faults with the same word here become one finding.
            "short" if blocks else "dotted" if "." in key else "plain",
            message,
            pair.span,
            blocks=blocks,
            severity=Severity.ERROR if blocks else None,
            finding_kind=FindingKind.MISTAKE if homes or dotted_option else FindingKind.ADVICE,
            why="corosync rejects the whole file because this key has fewer than 3 characters"
            if blocks
            else IGNORED,
        )
