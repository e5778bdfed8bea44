"""# COR020 quoted-value

A value is in quotes.

## Why

In corosync.conf quotes are part of the value. Corosync cannot resolve an address in quotes, does not recognize
a keyword in quotes, does not find a file in quotes, and uses a different name than other programs do. A cluster
name in quotes also leads to a different multicast address.

## When to ignore it

If the quotes are intended. Commands of heuristics are read as in a shell, so they are not reported.

## Bad

```corosync
totem {
    version: 2
    cluster_name: "web"
}
nodelist {
    node {
        ring0_addr: "10.0.0.1"
        name: node1
        nodeid: 1
    }
}
```

## Good

```corosync one-node
totem {
    version: 2
    cluster_name: web
}
```

## Sources

* corosync.conf(5)
* the daemon, `corosync -t` and started
"""

from hadoctor.finding import Applicability, Blocks, Edit, Finding, Fix, Reach, Severity
from hadoctor.model.corosync import Corosync, CorosyncFile
from hadoctor.model.invalid_values import rejected_values
from hadoctor.model.option import Kind, Option
from hadoctor.model.outline import is_known_section, pairs
from hadoctor.model.stray_characters import text_in_quotes
from hadoctor.rule import Findings, Trait, rule
from hadoctor.syntax.corosync_tree import Pair

_WHY = {
    Blocks.LOAD: "corosync reads the quotes as part of the value and rejects the whole file",
    Blocks.START: "corosync reads the quotes as part of the value and does not start",
    None: "corosync reads the quotes as part of the value",
}


@rule("COR020", severity=Severity.ERROR, depends_only_on=Reach.WORD, traits=Trait.BREAKS_PARSING)
def quoted_value(corosync: CorosyncFile) -> Findings:
    data = corosync.source.data
    if b'"' not in data and b"'" not in data:
        return
    refused = rejected_values(corosync) if isinstance(corosync, Corosync) else {}
    for place, pair in pairs(corosync.document):
        if text_in_quotes(pair.value) is None or (
            place.path and not is_known_section(corosync.schema, place.path)
        ):
            continue
        option = corosync.schema.option(place.path, pair.key)
        if option and (option.kind.bounds or option.key in ("exec_NAME", "provider")):
            continue  # COR006 reports numbers, QUO006 the provider; exec_NAME may have shell quotes.
        blocks = refused.get(pair.start)
        yield Finding(
            f"quotes around the value of {pair.key_span.text}",
            at=pair.value_span,
            why=_WHY[blocks],
            blocks=blocks,
            severity=None if blocks or _is_interpreted(option) else Severity.WARNING,
            fix=Fix(
                "remove the quotes",
                _unquote_edits(pair),
                Applicability.SAFE if blocks else Applicability.UNSAFE,
            ),
        )


def _unquote_edits(pair: Pair) -> tuple[Edit, ...]:
    """Returns edits that remove the quotes. They do not contain the value, which may be a secret."""
    source, start, end = pair.source, pair.value_start, pair.value_end
    return (Edit(source.span(start, start + 1), ""), Edit(source.span(end - 1, end), ""))


def _is_interpreted(option: Option | None) -> bool:
    """Returns whether corosync interprets the value of the option, which it does not for free text."""
    return option is not None and option.kind is not Kind.TEXT
