"""# RUN041 access-denied-logged

SELinux or AppArmor denied something to the cluster, or to one of its services.

## Why

An agent or a daemon then fails in a way that its own messages do not explain.

On a node, denials count if they hit the cluster's own programs or the service of a resource; in pasted text, all
count. One with `permissive=1` has blocked nothing yet, and is reported only in pasted text. One that made an action
fail is reported as the cause of that failure instead.

On a live node, hadoctor reads the journal and the last 8 MiB of `/var/log/audit/audit.log`. A sos report or
supportconfig includes audit.log; add it to a crm_report with `-E`.

## When to ignore it

When the denied access is not needed.

## Bad

```facts
{"Log": {"now": 10000.0, "symptoms": [
  {"kind": "denied", "times": 1, "first": 9000.0, "last": 9990.0, "origin": "journalctl",
   "line": "audit: apparmor=\\"DENIED\\" operation=\\"open\\" profile=\\"/usr/sbin/corosync\\" name=\\"/etc/x\\""}
]}}
```

## Good

```facts
{"Log": {"now": 10000.0, "symptoms": []}}
```

## Sources

* the messages of the kernel, auditd and setroubleshoot
* the modules of Fedora's selinux-policy
"""

from hadoctor.command import in_order, sh
from hadoctor.facts import Unknown
from hadoctor.facts.logs.actions_in_text import with_service
from hadoctor.facts.logs.denial_advice import advice_for_denial, describe_denial
from hadoctor.facts.logs.denials import Denial, is_denial_of, parse_denial, service_names
from hadoctor.facts.logs.events import Event
from hadoctor.facts.logs.failed_actions import FailedAction
from hadoctor.facts.node.cluster import ClusterState
from hadoctor.facts.node.log import Log
from hadoctor.facts.node.wording import ago, evidence
from hadoctor.finding import Finding, Severity, guided
from hadoctor.rule import Findings, When, rule
from hadoctor.thing import log as log_thing

from . import RECENT_SECONDS, log_findings

MAX_REPORTED = 5


@rule(
    "RUN041",
    severity=Severity.WARNING,
    layer="corosync",
    when=When.PAST,
    advice=in_order(
        "see what was denied",
        sh("journalctl -b | grep -i denied"),
        "for SELinux",
        sh("ausearch -m avc"),
    ),
)
def access_denied_logged(log: Log, cluster: ClusterState | Unknown) -> Findings:
    yield from log_findings(log, "denied", layer="host")
    state = None if isinstance(cluster, Unknown) else cluster
    agents = {resource.agent for resource in state.resources} if state else set()
    services = {
        name
        for agent in agents
        for name in service_names(with_service(FailedAction("", ""), agent))
    }
    logged = [complaint.values.get("logged", "") for complaint in log.complaints]
    failures = state.failures if state else ()
    logged += [line for failure in failures for line in failure.logged]
    causes = {_subject(denial) for denial in map(parse_denial, logged) if denial}
    # Beside a failure, a pasted denial of an unrelated program is only a remark.
    has_failure = failures or any("resource" in complaint.values for complaint in log.complaints)
    findings = []
    for denial, event in _last_denials(log):
        is_own = denial.concerns_cluster or is_denial_of(denial, services)
        if _subject(denial) in causes or not (is_own or log.pasted):
            continue
        if denial.is_permissive:
            if not log.pasted:
                continue
            when, is_warning = "", not has_failure
        elif log.pasted:
            when, is_warning = "", is_own or not has_failure
        else:
            age = log.now - (event.time or log.now)
            when, is_warning = f", the last time {ago(age)}", age <= RECENT_SECONDS
        findings.append(
            Finding(
                describe_denial(denial) + when,
                at=evidence(event.origin, event.line),
                severity=Severity.WARNING if is_warning else Severity.INFO,
                fix=guided(advice_for_denial(denial)),
                layer="host",
                about=(log_thing("denied"),),
            )
        )
    yield from findings[:MAX_REPORTED]


def _subject(denial: Denial) -> tuple[str, str]:
    """Returns who was denied what, in a form that is the same for the kernel's line and for setroubleshoot's."""
    return denial.program[:15], denial.port or denial.name.rpartition("/")[2] or denial.object_class


def _last_denials(log: Log) -> list[tuple[Denial, Event]]:
    """Returns the last denial of each `_subject` in the current period, the cluster's own first. The kernel's line
    is preferred, as it says more than setroubleshoot's."""
    parsed = (
        (parse_denial(event.line), event)
        for event in log.events_between(log.since)
        if event.kind in ("selinux", "selinux-permissive")
    )
    denials = sorted(
        ((denial, event) for denial, event in parsed if denial),
        key=lambda pair: (bool(pair[0].domain), pair[1].kind == "selinux"),
    )
    # The line of an event may have been cut before its last field.
    last = {
        _subject(denial): (denial._replace(is_permissive=event.kind != "selinux"), event)
        for denial, event in denials
    }
    return sorted(
        last.values(),
        key=lambda pair: (pair[0].is_permissive, not pair[0].concerns_cluster, not pair[0].port),
    )
