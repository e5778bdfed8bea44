"""# COR024 missing-node-name

A node has no `name`.

## Why

With more than one link corosync requires names: `for a multi-link configuration, all nodes must have a 'name'
attribute`. With one link it does not. But then Pacemaker uses the host name, and treats a host that was
renamed, or that reports its name with a domain, as a different node.

## When to ignore it

With one link, if the hosts never change their names.

## Bad

```corosync no-nodes
nodelist {
    node {
        ring0_addr: 10.0.0.1
        ring1_addr: 10.1.0.1
        nodeid: 1
    }
    node {
        ring0_addr: 10.0.0.2
        ring1_addr: 10.1.0.2
        nodeid: 2
    }
}
```

## Good

```corosync no-nodes
nodelist {
    node {
        ring0_addr: 10.0.0.1
        ring1_addr: 10.1.0.1
        name: node1
        nodeid: 1
    }
    node {
        ring0_addr: 10.0.0.2
        ring1_addr: 10.1.0.2
        name: node2
        nodeid: 2
    }
}
```

## Sources

* corosync.conf(5): name
* the daemon, `corosync -t`
"""

import re

from hadoctor.edit import append
from hadoctor.facts import Unknown
from hadoctor.facts.input_facts import CibNames
from hadoctor.facts.node.proxmox_ve import Proxmox
from hadoctor.finding import Applicability, Blocks, Finding, Fix, Severity, guided
from hadoctor.model import address
from hadoctor.model.corosync import Corosync
from hadoctor.model.line_faults import repetition_notes
from hadoctor.rule import Condition, Findings, rule
from hadoctor.thing import option


@rule("COR024", severity=Severity.INFO, finds=Condition.OPTION_MISSING, always_in_overview=True)
def missing_node_name(corosync: Corosync, proxmox: Proxmox, cib: CibNames | Unknown) -> Findings:
    links = corosync.links if corosync.target.since("3.0") else ()
    # corosync checks the names of the first N nodes, where N is the number of nodes on the first link.
    checked_count = len(links[0].members) if len(links) > 1 else 0
    nameless = sorted(
        (
            node
            for node in corosync.nodes
            if node.name is None and (node.addresses or node.position < checked_count)
        ),
        key=lambda node: node.position,
    )
    # It rejects the file if one of those nodes has no name.
    is_rejected = checked_count > sum(
        node.position < checked_count and node.name is not None for node in corosync.nodes
    )
    if not (nameless or is_rejected) or not corosync.is_certainly_unset("nodelist.node.name"):
        return
    names = ", ".join(f"'{node.label}'" for node in nameless[:3]) + (
        ", …" if len(nameless) > 3 else ""
    )
    names = names or "an empty node section"
    cib_names = {} if isinstance(cib, Unknown) else cib.by_id
    # A CIB with other node IDs may belong to another cluster.
    from_cib = None not in cib_names and set(cib_names) == {node.nodeid for node in corosync.nodes}
    edits = []
    for node in nameless:
        entry, name = node.addresses.get(0), ""
        if from_cib and re.fullmatch(r"[\w.-]+", cib_names[node.nodeid], re.ASCII):
            name = cib_names[node.nodeid]
        elif entry and isinstance(address.parse(entry.text), address.HostName):
            name = entry.text
        if name and node.section.closed:
            edits.append(append(node.section, f"name: {name}"))
    title = "use the names in the CIB" if from_cib else "use the host names"
    manager, fallback = (
        ("Proxmox VE", "ring0_addr") if proxmox.present else ("Pacemaker", "the host name")
    )
    all_known = bool(edits) and len(edits) == len(nameless)
    yield Finding(
        f"no name for {names}",
        at=nameless[0].span if nameless else corosync.place("nodelist"),
        notes=repetition_notes([node.span for node in nameless], "here too"),
        why="corosync requires names if there are several links, and rejects the whole file"
        if is_rejected
        else f"{manager} uses {fallback} instead",
        blocks=Blocks.LOAD if is_rejected else None,
        severity=Severity.ERROR if is_rejected else None,
        about=(option("nodelist.node.name"),),
        fix=Fix(title, tuple(edits), Applicability.UNSAFE)
        if all_known
        else guided(f"set the name that each node has in {manager}"),
    )
