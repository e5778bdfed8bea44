"""# COR007 boolean-misspelt

Corosync does not accept this value for this boolean option.

## Why

Boolean options do not all accept the same values. `debug`, `timestamp`, `fileline`, `function_name` and
`blackbox` accept `on` and `off`. `to_syslog`, `to_stderr` and `to_logfile` also accept `yes` and `no`.
Corosync rejects the file for any other word. `broadcast`, `block_unlisted_ips`, `clear_node_high_bit` and
`cancel_token_hold_on_retransmit` accept only `yes` and `no`; any other word silently means the default, so
`block_unlisted_ips: off` leaves it on. All words are in lower case.

## When to ignore it

Never.

## Bad

```corosync one-node
totem {
    version: 2
    block_unlisted_ips: off
}
```

## Good

```corosync one-node
totem {
    version: 2
    block_unlisted_ips: no
}
logging {
    debug: on
}
```

## Sources

* corosync.conf(5)
* the daemon, `corosync -t`
"""

from hadoctor.edit import set_value
from hadoctor.finding import Applicability, FindingKind, Reach, Severity
from hadoctor.model.corosync import Corosync
from hadoctor.model.invalid_values import InvalidWord, invalid_words
from hadoctor.model.line_faults import LineFault, merge_faults
from hadoctor.phrase import REJECTED, either, must_be
from hadoctor.rule import Findings, rule
from hadoctor.spelling import suggest

_ON = ("on", "yes", "true", "1", "y", "enable", "enabled")
_OFF = ("off", "no", "false", "0", "n", "disable", "disabled")


@rule("COR007", severity=Severity.WARNING, depends_only_on=Reach.WORD)
def boolean_misspelt(corosync: Corosync) -> Findings:
    yield from merge_faults(
        _make_fault(word)
        for word in invalid_words(corosync)
        # SEC009 reports a wrong word for secauth, and other rules report a word that is invalid only
        # because of quotes, a comment or unusual characters.
        if word.is_switch and word.option.key != "secauth" and not word.is_valid_when_cleaned
    )


def _make_fault(word: InvalidWord) -> LineFault:
    option, entry = word.option, word.entry
    meant = _suggest_word(word)
    return LineFault(
        kind=f"{option.path} {entry.text}",
        message=must_be(option.key, either(option.words), entry.span.text if entry.text else ""),
        at=entry.span if entry.text else entry.pair.span,
        edit=set_value(entry.pair, meant) if meant else None,
        title=f"change to {meant}",
        applicability=Applicability.UNSAFE,
        blocks=word.blocks,
        severity=Severity.ERROR if word.blocks else None,
        why=REJECTED
        if word.blocks
        else f"corosync silently reads any other word as {option.default}",
        finding_kind=FindingKind.MISTAKE
        if meant not in (None, option.default)
        else FindingKind.ADVICE,
    )


def _suggest_word(word: InvalidWord) -> str | None:
    text = word.entry.text.lower()
    for synonyms in (_ON, _OFF):
        if text in synonyms:
            return next(synonym for synonym in synonyms if synonym in word.option.words)
    return suggest(text, word.option.words) if text not in word.option.words else text
