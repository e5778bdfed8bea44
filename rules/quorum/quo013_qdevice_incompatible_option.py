"""# QUO013 qdevice-incompatible-option

An option is set that does not work with a quorum device.

## Why

`last_man_standing`, `auto_tie_breaker` and `allow_downscale` each change a decision that the device should
make. votequorum does not start with a device and one of them (`quorum.device is not compatible with …`).
`corosync -t` does not notice it, so the next restart fails. The device has equivalents: its algorithm `lms` is
a last man standing, and `ffsplit` breaks ties.

## When to ignore it

Never.

## Bad

```corosync shop-four-nodes
quorum {
    provider: corosync_votequorum
    last_man_standing: 1
    device {
        model: net
        net {
            host: 10.0.0.9
            algorithm: lms
        }
    }
}
```

## Good

```corosync shop-four-nodes
quorum {
    provider: corosync_votequorum
    device {
        model: net
        net {
            host: 10.0.0.9
            algorithm: lms
        }
    }
}
```

## Sources

* votequorum(5), corosync-qdevice(8)
* the daemon, started
"""

from hadoctor.finding import Applicability, Blocks, Finding, Fix, Note, Severity
from hadoctor.model.corosync import Corosync
from hadoctor.model.key_edits import remove_keys
from hadoctor.rule import Findings, Reach, rule

INCOMPATIBLE_OPTIONS = {
    "last_man_standing": "last_man_standing_window",
    "auto_tie_breaker": "auto_tie_breaker_node",
    "allow_downscale": "",
}
"""The options that exclude a quorum device, each with a related key that the fix removes too."""


@rule("QUO013", severity=Severity.ERROR, depends_only_on=Reach.REPORTED_STATEMENTS)
def qdevice_incompatible_option(corosync: Corosync) -> Findings:
    votes, model = corosync.votes, corosync.entry("quorum.device.model")
    if not votes.uses_votequorum or not votes.device or model is None:
        return
    enabled = {
        "last_man_standing": votes.last_man_standing,
        # A tie breaker that corosync has already turned off does not conflict.
        "auto_tie_breaker": votes.tie_breaking,
        "allow_downscale": votes.allow_downscale,
    }
    for key, related_key in INCOMPATIBLE_OPTIONS.items():
        entry = corosync.entry(f"quorum.{key}")
        if entry and enabled[key]:
            edits = remove_keys(corosync, f"quorum.{key}", f"quorum.{related_key}")
            yield Finding(
                f"{key} cannot be combined with a quorum device (model {model.text})",
                at=entry.span,
                notes=(Note(model.span, "the quorum device"),),
                why="corosync will not start if both are set",
                blocks=Blocks.START,
                fix=Fix(f"remove {key}", edits, Applicability.UNSAFE),
            )
