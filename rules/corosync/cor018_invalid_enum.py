"""# COR018 invalid-enum

An option has a value that corosync does not support.

## Why

Options such as `transport`, `crypto_cipher`, `link_mode` and `syslog_priority` accept one word of a short
list, in lower case (priorities in any case). For most options corosync rejects the file if the word is wrong;
for `system.priority` it does not start. The lists change between versions: corosync 2 removed `3des`, 3.0
added the pairs of `ip_version`, and before 3.1 an unknown transport silently meant the default.

## When to ignore it

Never: corosync does not start with such a file, and rejects it on reload.

## Bad

```corosync one-node
totem {
    version: 2
    link_mode: failover
}
```

## Good

```corosync one-node
totem {
    version: 2
    link_mode: passive
}
logging {
    syslog_priority: warning
}
```

## Sources

* corosync.conf(5)
* the daemon, `corosync -t` and started
"""

from collections.abc import Iterator

from hadoctor.edit import delete, set_value
from hadoctor.finding import Applicability, Blocks, Edit, Reach, Severity, proposed
from hadoctor.model.c_numbers import parse_dscp
from hadoctor.model.cmap import FaultKind
from hadoctor.model.corosync import Corosync
from hadoctor.model.invalid_values import LINK_MODE_MAX, InvalidWord, invalid_words
from hadoctor.model.line_faults import LineFault, merge_faults
from hadoctor.model.stray_characters import clean_value
from hadoctor.phrase import NOT_STARTED, REJECTED, either, must_be, too_long
from hadoctor.rule import Findings, rule
from hadoctor.spelling import suggest

_SYNONYMS = {"warn": "warning", "critical": "crit", "fatal": "crit", "trace": "debug", "no": "none"}
"""The valid word that is probably meant by a wrong one that is not spelt like it."""

_WEAK_ALGORITHMS = ("md5", "sha1", "des", "3des")
"""Algorithms that are never suggested, however similar their name is."""


@rule("COR018", severity=Severity.ERROR, depends_only_on=Reach.WORD)
def invalid_enum(corosync: Corosync) -> Findings:
    for finding in merge_faults(_find_faults(corosync)):
        fix = finding.fix
        if fix and fix.applicability is Applicability.GUIDED:
            fix = proposed(fix.title, fix.edits, f"{fix.edits[0].text} is the closest valid value")
        yield finding._replace(fix=fix)


def _find_faults(corosync: Corosync) -> Iterator[LineFault]:
    for word in invalid_words(corosync):
        # TOT001 reports the old transports on builds without udp.
        removed_transport = word.option.words == ("knet",) and word.entry.text in ("udp", "udpu")
        # COR007 reports on/off options. Other rules report a word that is invalid only because of quotes, a
        # comment or unusual characters.
        if not word.is_switch and not removed_transport and not word.is_valid_when_cleaned:
            yield _make_fault(word, corosync.target.name)
    for fault in corosync.cmap.faults:
        if fault.kind is FaultKind.BAD_DSCP and parse_dscp(clean_value(fault.at.text)) is None:
            yield LineFault(
                f"dscp {fault.at.text}",
                must_be("ip_dscp", "0 to 63, cs0 to cs7, af11 to af43 or ef", fault.at.text),
                fault.at,
                blocks=Blocks.LOAD,
                why=REJECTED,
            )


def _make_fault(word: InvalidWord, version: str) -> LineFault:
    option, entry = word.option, word.entry
    words = "max, min or a number" if option.path == "system.priority" else either(option.words)
    message = must_be(option.key, words, entry.span.text if entry.text else "")
    if option.key == "link_mode" and len(entry.text) > LINK_MODE_MAX:
        message = too_long(option.key, len(entry.text), "characters", LINK_MODE_MAX)
    if word.blocks is Blocks.LOAD:
        why = REJECTED
    elif word.blocks is Blocks.START:
        why = NOT_STARTED
    elif option.key == "knet_compression_model":
        why = "corosync logs an error and does not compress"
    else:
        why = f"corosync {version} silently reads it as {option.default}"
    edit, title, applicability = _suggest_edit(word)
    return LineFault(
        kind=f"{option.path} {entry.text}",
        message=message,
        at=entry.span if entry.text else entry.pair.span,
        edit=edit,
        title=title,
        applicability=applicability,
        blocks=word.blocks,
        why=why,
    )


def _suggest_edit(word: InvalidWord) -> tuple[Edit | None, str, Applicability]:
    option, entry = word.option, word.entry
    if option.key == "knet_compression_model" and entry.text in ("none", "off", "no"):
        # This is the default, so removing a rejected word changes nothing.
        return (
            delete(entry.pair),
            "remove the key to disable compression",
            Applicability.SAFE,
        )
    meant = _SYNONYMS.get(entry.text.lower())
    if meant not in option.words:
        meant = suggest(entry.text, [word for word in option.words if word not in _WEAK_ALGORITHMS])
    edit = set_value(entry.pair, meant) if meant else None
    return edit, f"change to {meant}", Applicability.GUIDED
