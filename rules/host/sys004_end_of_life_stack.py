"""# SYS004 end-of-life-stack

The version of corosync, Pacemaker or the operating system is no longer maintained.

## Why

corosync 2 has had no release since 2022, Pacemaker 1.1 none since 2019. Their bugs are no longer fixed. Their nodes
can't run in one cluster with newer ones, so the upgrade has to be planned.

## When to ignore it

If your vendor still supports the system. The corosync 2.4 of SLES 15 is not reported, because SUSE maintains it.

## Bad

```facts
{"Identity": {"hostname": "node1", "corosync": "2.4.5", "pacemaker": "1.1.23"}}
```

## Good

```facts
{"Identity": {"hostname": "node1", "corosync": "3.1.7", "pacemaker": "2.1.5"}}
```

## Sources

* the releases of corosync and Pacemaker
* os-release(5): SUPPORT_END; the end of support as announced by Debian (LTS) and CentOS
"""

from datetime import timezone

from hadoctor.command import sh
from hadoctor.facts.node.identity import Identity
from hadoctor.facts.node.wording import evidence
from hadoctor.finding import Finding, Severity
from hadoctor.rule import Findings, rule

OLDEST_MAINTAINED_SERIES = (("corosync", "3"), ("pacemaker", "2"))
END_OF_SUPPORT = {
    ("debian", "8"): "2020-06-30",
    ("debian", "9"): "2022-06-30",
    ("debian", "10"): "2024-06-30",
    ("debian", "11"): "2026-08-31",
    ("centos", "6"): "2020-11-30",
    ("centos", "7"): "2024-06-30",
    ("centos", "8"): "2021-12-31",
}
"""The last day of support, by distribution and release. Systems with paid support after that day are not
listed."""


@rule("SYS004", severity=Severity.WARNING, advice="plan an upgrade to a maintained version")
def end_of_life_stack(identity: Identity) -> Findings:
    version = identity.os_version.partition(".")[0]
    # These are the pairs of a major release of the system and a program that its vendor still maintains.
    maintained = identity.distribution.still_maintained if identity.distribution else ()
    for program, series in OLDEST_MAINTAINED_SERIES:
        if (version, program) in maintained:
            continue
        release = getattr(identity, program)
        major = (release or "").partition(".")[0]
        if major.isdecimal() and int(major) < int(series):
            yield Finding(
                f"{program} {release} is no longer maintained",
                at=evidence(sh("{} --version", program), release),
                why=f"bugs are no longer fixed; upgrade to {program} {series} or later",
            )
    end = identity.support_end or END_OF_SUPPORT.get((identity.os_id, version))
    if end and identity.probed_at and _has_passed(end, identity.probed_at):
        yield Finding(
            f"{identity.os_name or identity.os_id} has been unsupported since {end}",
            at=evidence("/etc/os-release", f'PRETTY_NAME="{identity.os_name}"'),
            why="bugs and vulnerabilities in the operating system are no longer fixed",
        )


def _has_passed(end: str, timestamp: float) -> bool:
    """Returns whether the day `end` was over at the time `timestamp`."""
    from datetime import date, datetime

    try:
        return datetime.fromtimestamp(timestamp, timezone.utc).date() > date.fromisoformat(end)
    except (ValueError, OverflowError, OSError):
        return False
