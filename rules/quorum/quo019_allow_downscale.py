"""# QUO019 allow-downscale

`allow_downscale` or `expected_votes_tracking` is on.

## Why

The manual of votequorum calls `allow_downscale` incomplete and unsupported. Both options store the highest
number of expected votes in a file (`ev_tracking`) and never lower it. Corosync uses that number instead of
`expected_votes`, or the nodelist's votes if there is no file yet. After you permanently remove nodes, the
cluster may wait for votes that no longer exist.

## When to ignore it

For `expected_votes_tracking`, if you want that, and delete the file after you remove nodes.

## Bad

```corosync three-nodes
quorum {
    provider: corosync_votequorum
    allow_downscale: 1
}
```

## Good

```corosync three-nodes
quorum {
    provider: corosync_votequorum
}
```

## Sources

* votequorum(5): allow_downscale, expected_votes_tracking
* the daemon: with `expected_votes_tracking: 1` an `expected_votes` in the file has no effect
"""

from hadoctor.finding import Applicability, Finding, Fix, Severity, Unchecked
from hadoctor.model.corosync import Corosync
from hadoctor.model.key_edits import remove_keys
from hadoctor.rule import Findings, rule


@rule("QUO019", severity=Severity.WARNING)
def allow_downscale(corosync: Corosync) -> Findings:
    votes = corosync.votes
    # With a quorum device, corosync does not start at all. QUO013 reports that.
    if not votes.uses_votequorum or (votes.device and votes.allow_downscale):
        return
    for key, why in (
        ("allow_downscale", "votequorum(5) describes this option as incomplete and unsupported"),
        (
            "expected_votes_tracking",
            "corosync uses the highest number of votes ever seen, not expected_votes",
        ),
    ):
        entry = corosync.entry(f"quorum.{key}")
        if entry and entry.value:
            edits = remove_keys(corosync, f"quorum.{key}")
            yield Finding(
                f"{key} is on",
                at=entry.span,
                why=why,
                fix=Fix(f"remove {key}", edits, Applicability.UNSAFE),
            )
            yield Unchecked(
                "needs the node: whether the state directory is writable, and which number of votes"
                " is stored there",
                entry.span,
            )
