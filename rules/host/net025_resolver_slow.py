"""# NET025 resolver-slow

The name server takes seconds to resolve the name of a node, or doesn't answer.

## Why

Every login, every `crm` command and every agent that resolves a name has to wait. Operations of resources time out, and
a cluster with host names in its nodelist starts late or not at all. Usually a name server is down or can't be reached,
and is asked before the hosts file.

## When to ignore it

If nothing on the node resolves names.

## Bad

```facts
{"Names": {"answers": [{"name": "bob", "why": "the resolver did not answer", "seconds": 5.0, "timeout": true}]}}
```

## Good

```facts
{"Names": {"answers": [{"name": "bob", "addresses": ["10.0.0.2"], "seconds": 0.04}]}}
```

## Sources

* resolv.conf(5): timeout, attempts
* nsswitch.conf(5)
"""

from hadoctor.command import sh
from hadoctor.facts.node.name_resolution import Names
from hadoctor.facts.node.wording import evidence
from hadoctor.finding import Finding, Severity, guided
from hadoctor.phrase import listed
from hadoctor.rule import Findings, When, rule

SLOW_SECONDS = 2.0
"""A name server normally answers within a few hundredths of a second; the C library waits 5 s for an
answer."""


@rule("NET025", severity=Severity.WARNING, when=When.NOW_WITHOUT_OUTAGE, layer="names")
def resolver_slow(names: Names) -> Findings:
    slow = [answer for answer in names.answers if answer.timeout or answer.seconds > SLOW_SECONDS]
    if slow:
        worst = max(slow, key=lambda answer: answer.seconds)
        slow_names = listed(f"'{answer.name}'" for answer in slow)
        hosts_advice = (
            "add the names to /etc/hosts"
            if names.asks_files_first
            else "put 'files' first in the line 'hosts' of /etc/nsswitch.conf"
        )
        yield Finding(
            f"no answer from the name server for {slow_names} within {worst.seconds:.0f} s"
            if worst.timeout
            else f"the name server takes {worst.seconds:.1f} s to resolve {slow_names}",
            at=evidence(
                sh("getent ahosts -- {}", worst.name), f"{worst.seconds:.1f} s {worst.why}".strip()
            ),
            why="logins, commands and agents that resolve a name have to wait",
            fix=guided(f"{names.server_advice}, and {hosts_advice}"),
        )
