"""# RES009 failure-timeout-short

Failures expire before the cluster can react to them.

## Why

The cluster drops a failure that is older than `failure-timeout`. If it is busy for longer than that, for
example with a slow start or stop, it drops the failure before it handles it, and does not recover the
resource at all. A failed resource may also return to the faulty node as soon as the time is over, and the
trace of the failure is lost. The manual recommends more than the longest timeout of any action, preferably
hours or days.

## When to ignore it

If a vendor's guide requires this value. hadoctor does not report the values that the guides of SUSE and
Microsoft set for SAPInstance, SQL Server and azure-events-az, nor those that IBM's db2cm sets for Db2.

## Bad

```crm
primitive web apache meta failure-timeout=60s op monitor interval=10s timeout=20s
```

## Good

```crm
primitive db pgsql op stop timeout=300s interval=0 op monitor interval=30s timeout=30s
rsc_defaults migration-threshold=3 failure-timeout=1h
```

## Sources
* Pacemaker Explained: failure-timeout
* ocf_suse_SAPStartSrv(7); Microsoft: SAP NetWeaver on RHEL in Azure; Pacemaker on SLES in Azure; Pacemaker
  cluster for SQL Server availability groups
"""

from hadoctor.finding import Finding, Note, Occurrence, Severity
from hadoctor.model.pacemaker.edits import fix, set_value
from hadoctor.model.pacemaker.failure_limits import MIN_FAILURE_TIMEOUT, Expiry, expiries
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.model.pacemaker.sampling import PacemakerResources
from hadoctor.model.pacemaker.timing import format_milliseconds, longest_timeout
from hadoctor.phrase import quoted
from hadoctor.rule import Condition, Findings, rule
from hadoctor.thing import resources


@rule("RES009", severity=Severity.WARNING, covers=Condition.THRESHOLD_UNREACHABLE)
def failure_timeout_short(pacemaker: PacemakerResources) -> Findings:
    slowest = longest_timeout(pacemaker)
    by_value: dict[str, list[Expiry]] = {}
    for expiry in expiries(pacemaker):
        if _is_from_vendor(expiry):
            continue
        if expiry.milliseconds < MIN_FAILURE_TIMEOUT or (
            slowest and expiry.milliseconds <= slowest.milliseconds
        ):
            by_value.setdefault(expiry.setting.value or "", []).append(expiry)
    for value, (expiry, *others) in by_value.items():
        notes: tuple[Note, ...] = tuple(
            Occurrence(other.setting.at, "this one, too") for other in others
        )
        message = f"failure-timeout '{value}' {_describe_owners(pacemaker, [expiry, *others])} is too short"
        if slowest is not None and expiry.milliseconds <= slowest.milliseconds:
            duration = format_milliseconds(slowest.milliseconds)
            message += f": the {slowest.action} timeout of '{slowest.resource.id}' is {duration}"
            notes += (Note(slowest.at, "the longest timeout"),) if slowest.configured_text else ()
        same_resource = slowest is not None and slowest.resource in expiry.resources
        hour_suffices = slowest is None or slowest.milliseconds < 3_600_000
        edits = (set_value(entry.setting.pair, "value", "1h") for entry in (expiry, *others))
        yield Finding(
            message,
            expiry.setting.at,
            notes,
            why="a busy cluster ignores failures that expire before it can react",
            about=resources(
                *(resource.id for entry in (expiry, *others) for resource in entry.resources)
            ),
            severity=None
            if expiry.milliseconds < MIN_FAILURE_TIMEOUT or same_resource
            else Severity.INFO,
            fix=fix(
                "set failure-timeout=1h" if hour_suffices else "set a longer time",
                *(edits if hour_suffices else ()),
            ),
        )


def _describe_owners(pacemaker: Pacemaker, entries: list[Expiry]) -> str:
    if any(expiry.setting == pacemaker.rsc_defaults.get(expiry.setting.name) for expiry in entries):
        return "in rsc_defaults"
    return f"of {quoted([resource.id for expiry in entries for resource in expiry.resources])}"


def _is_from_vendor(expiry: Expiry) -> bool:
    """Returns whether the vendor guides of all these resources' agents set this failure-timeout or a
    shorter one.

    If a vendor's tool has written the whole configuration, it also set the value for the other resources.
    Then only the agents of that vendor count."""
    traits = [resource.agent_traits for resource in expiry.resources]
    deciding = [trait for trait in traits if trait.is_configured_by_vendor_tool] or traits
    times = {trait.failure_timeout for trait in deciding}
    return bool(times) and all(time is not None and expiry.milliseconds >= time for time in times)
