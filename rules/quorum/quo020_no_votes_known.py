"""# QUO020 no-votes-known

There is neither a nodelist nor `expected_votes`, so corosync cannot calculate quorum.

## Why

Corosync 2 also runs without a nodelist, with multicast or `member` sections. But then votequorum has nothing
to count, and corosync does not start: `nodelist or quorum.expected_votes must be configured`. `corosync -t`
does not notice it. Corosync 3 needs a nodelist anyway.

## When to ignore it

Never.

## Bad

```corosync corosync=2.4
totem {
    version: 2
    interface {
        ringnumber: 0
        bindnetaddr: 10.0.0.0
        mcastaddr: 239.192.10.1
        mcastport: 5405
    }
}
quorum {
    provider: corosync_votequorum
}
```

## Good

```corosync corosync=2.4
totem {
    version: 2
    interface {
        ringnumber: 0
        bindnetaddr: 10.0.0.0
        mcastaddr: 239.192.10.1
        mcastport: 5405
    }
}
quorum {
    provider: corosync_votequorum
    expected_votes: 3
}
```

## Sources

* votequorum(5): expected_votes
* the daemon 2.4, started
"""

from hadoctor.finding import Blocks, Finding, Severity, guided
from hadoctor.model.corosync import Corosync
from hadoctor.rule import Findings, rule


@rule("QUO020", severity=Severity.ERROR)
def no_votes_known(corosync: Corosync) -> Findings:
    votes = corosync.votes
    if (
        corosync.target.since("3.0")
        or not votes.uses_votequorum
        or votes.node_count
        or votes.expected_votes
    ):
        return
    provider = corosync.entry("quorum.provider")
    if (
        provider
        and not corosync.sections("nodelist")
        and corosync.is_certainly_unset("quorum.expected_votes")
    ):
        yield Finding(
            "neither a nodelist nor expected_votes",
            at=provider.span,
            why="corosync cannot calculate the quorum and does not start",
            blocks=Blocks.START,
            fix=guided("add a nodelist or expected_votes"),
        )
