"""# FEN003 host-map-syntax

A fence device reads its list or map of nodes differently than intended.

## Why

In `pcmk_host_map` only `;`, a space or a tab ends a pair; a comma belongs to the port. The fencer silently
reads `a:1,b:2` as the single node `1,b` with the port `2`, so it can fence neither a nor b. It ignores words
without a port, and of two ports for a node it uses the last one. `pcmk_host_list` accepts only names: the
fencer drops everything after a colon. `pcmk_delay_base` accepts `node:time` pairs, not `node=time`.

A line break does not end a pair either: it becomes part of the next node's name. At the end of the map, where
templates often leave one, Pacemaker before 2.1.8 stores it as `\\n`, and the port `vm2` becomes `vm2n`.

## When to ignore it

Never.

## Bad

```crm
primitive fence stonith:fence_virsh params pcmk_host_map="node1:vm1,node2:vm2"
```

## Good

```crm
primitive fence stonith:fence_apc params pcmk_host_map="node1:1,2;node2:3,4" pcmk_delay_base="node1:5s;node2:0s"
primitive fence2 stonith:fence_virsh params pcmk_host_map="node1:vm\\ 1 node2=vm2" pcmk_delay_base=5s
```

## Sources
* daemons/fenced/fenced_commands.c of Pacemaker 2.1.5 and 3.0.2
* the fencer and cibadmin of Pacemaker 2.1.5, cibadmin of 3.0.0
"""

from hadoctor.finding import Finding, FindingKind, Reach, Severity
from hadoctor.model.pacemaker.edits import fix, rename, set_value
from hadoctor.model.pacemaker.fence_parameters import (
    LINE_BREAK,
    commas_between_pairs,
    parse_delay_base,
    parse_host_map,
)
from hadoctor.model.pacemaker.fencing import FenceDevice, fence_devices
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.model.pacemaker.settings import Setting
from hadoctor.rule import Condition, Findings, rule
from hadoctor.thing import resources


@rule(
    "FEN003",
    severity=Severity.ERROR,
    causes=Condition.FENCING_BROKEN,
    depends_only_on=Reach.REPORTED_STATEMENTS,
)
def host_map_syntax(pacemaker: Pacemaker) -> Findings:
    for device in fence_devices(pacemaker):
        yield from _check_host_map(device)
        host_list = device.param("pcmk_host_list")
        if host_list is not None and any(char in (host_list.value or "") for char in ":="):
            yield Finding(
                f"pcmk_host_list of '{device.id}' contains ports: '{host_list.value}'",
                host_list.at,
                why="the fencer ignores the ports and passes the node names to the agent",
                fix=fix("rename it to pcmk_host_map", rename(host_list, "pcmk_host_map"))
                if device.param("pcmk_host_map") is None
                else None,
                about=resources(device.id),
            )
        delay_base = device.param("pcmk_delay_base")
        broken = parse_delay_base(delay_base.value or "").broken if delay_base is not None else ()
        if delay_base is not None and broken:
            yield Finding(
                f"pcmk_delay_base of '{device.id}' contains '{broken[0]}',"
                " which is neither a time nor a node:time pair",
                delay_base.at,
                why="the fencer does not wait",
                severity=Severity.WARNING,
                kind=FindingKind.MISTAKE,
            )


def _check_host_map(device: FenceDevice) -> Findings:
    setting = device.param("pcmk_host_map")
    if setting is None:
        return
    text = setting.value or ""
    commas = list(commas_between_pairs(text))
    if commas:
        meant = text
        for start, end in reversed(commas):
            meant = meant[:start] + ";" + meant[end:]
        read_nodes = " and ".join(f"'{entry.node}'" for entry in device.host_map.entries[:3])
        yield Finding(
            f"pcmk_host_map of '{device.id}' separates nodes with a comma: '{text}'",
            setting.at,
            why=f"a comma only separates ports: the fencer reads {len(device.host_map.entries)} instead of"
            f" {len(commas) + 1} pairs, for {read_nodes}",
            fix=fix("separate the pairs with ';'", set_value(setting.pair, "value", meant)),
            about=resources(device.id),
        )
        return
    meant = ";".join(filter(None, (line.strip("; \t") for line in LINE_BREAK.split(text))))
    if LINE_BREAK.search(text) and _effective_ports(device, text) != _effective_ports(
        device, meant
    ):
        yield _line_break_finding(device, setting, meant)
        return
    empty = [entry.node for entry in device.host_map.entries if not entry.port]
    ignored = [word for word in device.host_map.ignored_words if not LINE_BREAK.fullmatch(word)]
    wrong = (*ignored, *(f"{node}:" for node in empty))
    if wrong:
        yield Finding(
            f"pcmk_host_map of '{device.id}' contains '{wrong[0]}', which is not a node:port pair",
            setting.at,
            why="the fencer ignores this entry. Note that a space ends a pair"
            if ignored
            else "the agent gets an empty port for this node",
            about=resources(device.id),
        )
    ports: dict[str, str] = {}
    for node, port in device.host_map.entries:
        earlier = ports.setdefault(node.lower(), port)
        if earlier != port:
            yield Finding(
                f"pcmk_host_map of '{device.id}' contains '{node}' twice, with '{earlier}' and '{port}'",
                setting.at,
                why="the fencer uses the last one; for several ports, write node:1,2",
                severity=Severity.WARNING,
                kind=FindingKind.MISTAKE,
            )
            ports[node.lower()] = port


def _line_break_finding(device: FenceDevice, setting: Setting, meant: str) -> Finding:
    inside = any(LINE_BREAK.split((setting.value or "").strip("; \t"))[1:])
    return Finding(
        f"pcmk_host_map of '{device.id}' {'contains' if inside else 'ends with'} a line break",
        setting.at,
        why="the line break becomes part of a name or a port, so fencing that node will fail",
        fix=fix(
            "separate the pairs only with ';'" if inside else "remove the line break",
            set_value(setting.pair, "value", meant),
        ),
        about=resources(device.id),
    )


def _effective_ports(device: FenceDevice, text: str) -> dict[str, str]:
    """Returns the port that the agent reads for each node, once Pacemaker has stored the map."""
    # These releases store a line break as a backslash and a letter.
    if device.target.before("2.1.8"):
        text = text.replace("\r", "\\r").replace("\n", "\\n")
    return {node: port.rstrip("\r\n") for node, port in parse_host_map(text).ports.items()}
