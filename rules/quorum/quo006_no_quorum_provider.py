"""# QUO006 no-quorum-provider

The quorum service is off, or its provider is unknown.

## Why

Without `provider` corosync runs without quorum. It ignores all options of the section, each partition of a
split cluster continues, and Pacemaker does not work at all (`Corosync quorum is not configured`). With an
unknown provider corosync loads the file, but does not start (`Invalid quorum provider`); `corosync -t` does not
report it. Corosync compares the whole value, so quotes, a comment after it or an empty value also make it
unknown.

## When to ignore it

For a missing provider, if you use only corosync's messaging, without Pacemaker. Corosync 1 needed no
provider, so for a file that was written for it the finding is informational, unless you give `--target`.

## Bad

```corosync three-nodes
quorum {
    provider: votequorum
}
```

## Good

```corosync three-nodes
quorum {
    provider: corosync_votequorum
}
```

## Sources

* votequorum(5)
* the daemon, started: `Service engine 'corosync_quorum' failed to load`
"""

from hadoctor.defect import ForOlderRelease
from hadoctor.edit import newline, set_value
from hadoctor.facts import Unknown
from hadoctor.facts.node.processes import Stack
from hadoctor.facts.node.proxmox_ve import Proxmox
from hadoctor.finding import Applicability, Blocks, Edit, Finding, Fix, Severity, guided
from hadoctor.model.corosync import Corosync
from hadoctor.model.key_edits import set_key
from hadoctor.model.stray_characters import comment_start
from hadoctor.model.votes import PROVIDERS
from hadoctor.phrase import NOT_STARTED, either, must_be
from hadoctor.rule import Condition, Findings, Reach, rule
from hadoctor.source import Span

VOTEQUORUM = PROVIDERS[0]


@rule("QUO006", severity=Severity.ERROR, causes=Condition.NOT_JOINED)
def no_quorum_provider(corosync: Corosync, proxmox: Proxmox, stack: Stack | Unknown) -> Findings:
    provider = corosync.entry("quorum.provider")
    if provider is None:
        # If the key is misplaced or misspelt, another rule reports that.
        elsewhere = any(
            entry.pair.key.endswith("provider") for entry in corosync.cmap.stored_entries
        )
        if (
            corosync.sections("totem")
            and corosync.is_certainly_unset("quorum.provider")
            and not elsewhere
        ):
            # Without a nodelist, votequorum would have no votes to count (QUO020).
            edits = (
                _add_provider(corosync) if corosync.nodes or corosync.votes.expected_votes else ()
            )
            has_pacemaker = isinstance(stack, Stack) and (
                stack.pacemaker_used or bool(stack.pacemaker)
            )
            yield Finding(
                "no quorum provider",
                at=corosync.place("quorum"),
                why="corosync runs without quorum, but "
                + ("/etc/pve depends on it" if proxmox.present else "Pacemaker does not start"),
                severity=None if has_pacemaker else Severity.WARNING,
                causes=Condition.NO_DC if has_pacemaker else Condition.NONE,
                fix=Fix(f"set provider: {VOTEQUORUM}", edits, Applicability.UNSAFE)
                if edits
                else guided(_advice_without_votes(corosync)),
                data=ForOlderRelease("corosync") if corosync.is_for_corosync_1 else None,
            )
    elif (
        provider.value not in PROVIDERS and comment_start(provider.text) is None
    ):  # COR004 reports a comment in the value.
        # The value is the right one, apart from quotes or further words.
        is_clearly_meant = [word.strip("\"'") for word in provider.text.split()[:1]] == [VOTEQUORUM]
        yield Finding(
            must_be("provider", either(PROVIDERS), provider.text),
            at=provider.span if provider.text else provider.pair.span,
            why=NOT_STARTED,
            blocks=Blocks.START,
            fix=Fix(
                f"change to {VOTEQUORUM}",
                (set_value(provider.pair, VOTEQUORUM),),
                Applicability.SAFE if is_clearly_meant else Applicability.UNSAFE,
            ),
            reach=Reach.STATEMENT,
        )


def _advice_without_votes(corosync: Corosync) -> str:
    vote_source = "expected_votes" if corosync.target.before("3.0") else "a nodelist"
    return f"set provider: {VOTEQUORUM}, and add {vote_source}"


def _add_provider(corosync: Corosync) -> tuple[Edit, ...]:
    """Returns the edits that add the provider: a line in the quorum section, or a new section at the end of
    the file."""
    data = corosync.source.data
    end = Span(corosync.source, len(data), len(data))
    eol = newline(corosync.source)
    prefix = "" if not data or data.endswith(b"\n") else eol
    section = f"{prefix}quorum {{{eol}    provider: {VOTEQUORUM}{eol}}}{eol}"
    return set_key(corosync, "quorum.provider", VOTEQUORUM) or (Edit(end, section),)
