"""# CON017 single-ping-host

The connectivity of the nodes is measured with a single host.

## Why

If that host fails, no node gets an answer. All nodes then seem to be disconnected, and the cluster stops the
service although the network works.

## When to ignore it

If the service is useless without that host.

## Bad

```crm
node a
node b
primitive gateway ocf:pacemaker:ping params host_list="10.0.0.1"
clone gateways gateway
primitive web nginx
location web-connected web rule -inf: not_defined pingd or pingd lte 0
property stonith-enabled=true
```

## Good

```crm
node a
node b
primitive gateway ocf:pacemaker:ping params host_list="10.0.0.1 10.0.0.254"
clone gateways gateway
primitive web nginx
location web-connected web rule -inf: not_defined pingd or pingd lte 0
property stonith-enabled=true
```

## Sources
* Pacemaker Explained, "Moving Resources Due to Connectivity Changes"
"""

from hadoctor.finding import Finding, Note, Severity
from hadoctor.model.pacemaker.node_attributes import attribute_readers, ping_resources
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.rule import Condition, Findings, rule


@rule("CON017", severity=Severity.INFO, finds=Condition.PING_UNRELIABLE)
def single_ping_host(pacemaker: Pacemaker) -> Findings:
    if not pacemaker.is_complete:
        return
    uses = attribute_readers(pacemaker)
    for name, resource in ping_resources(pacemaker).items():
        readers, hosts = uses.get(name), resource.param("host_list")
        if readers and resource.clone and hosts and len((hosts.value or "").split()) == 1:
            yield Finding(
                f"'{resource.id}' pings only one host",
                hosts.at,
                (Note(readers[0].place("attribute"), "the rule"),),
                why="if that host fails, all nodes will seem to be disconnected",
            )
