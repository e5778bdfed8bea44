"""# COR131 proxmox-cannot-parse

Proxmox VE cannot parse the file, although corosync may.

## Why

Proxmox VE has its own parser, which splits the text at blanks. It needs a blank after each colon and before each
opening brace, and exactly one word as a value. Only `node` and `interface` may be repeated. Otherwise the
commands that read the file fail, such as those that add or remove a node.

## When to ignore it

If the file is not used by Proxmox VE.

## Bad

```corosync proxmox
quorum {
  provider:corosync_votequorum
}
```

## Good

```corosync proxmox
quorum {
  provider: corosync_votequorum
}
```

## Sources

* pve-cluster: parse_conf() in PVE/Corosync.pm
"""

import re

from hadoctor.facts.node.proxmox_ve import Proxmox
from hadoctor.finding import Finding, Severity, guided
from hadoctor.model.corosync import Corosync
from hadoctor.rule import Findings, rule
from hadoctor.source import Span

REPEATABLE_SECTIONS = (b"node", b"interface")


@rule("COR131", severity=Severity.ERROR)
def proxmox_cannot_parse(corosync: Corosync, proxmox: Proxmox) -> Findings:
    error = _find_parse_error(corosync.source.data) if proxmox.present else None
    if error:
        word, remedy = error
        yield Finding(
            "Proxmox VE cannot parse the file from here on",
            at=Span(corosync.source, *word.span()),
            why="its parser is stricter than corosync's, so pvecm cannot read or change the cluster",
            fix=guided(remedy),
        )


def _find_parse_error(data: bytes) -> tuple[re.Match[bytes], str] | None:
    """Returns the word at which the parser of Proxmox VE gives up and what to do about it, or None."""
    # The words without comments, reversed so that `pop` returns the next one.
    words = [
        match for match in re.finditer(rb"#.*|[^\s#]+", data) if not match[0].startswith(b"#")
    ][::-1]
    # For each open section, the names of the subsections that it has so far.
    sections: list[set[bytes]] = [set()]
    while words:
        word = words.pop()
        if words and words[-1][0] == b"{":
            if word[0] in sections[-1] and word[0] not in REPEATABLE_SECTIONS:
                return word, "merge this section into the first one of its name"
            words.pop()
            sections[-1].add(word[0])
            sections.append(set())
        elif word[0] == b"}" and len(sections) > 1:
            sections.pop()
        elif word[0].endswith(b":") and words:
            words.pop()
        else:
            return word, "write 'name {' and 'key: value' with their blanks, and one word per value"
    return None
