"""Elements of a CIB, as text."""

from __future__ import annotations

from collections.abc import Mapping


def pairs(tag: str, owner: str, values: Mapping[str, object]) -> str:
    """A set of attributes; nothing if there are none."""
    inner = "".join(
        f'<nvpair id="{owner}-{name}" name="{name}" value="{value}"/>'
        for name, value in values.items()
    )
    return f'<{tag} id="{owner}-{tag}">{inner}</{tag}>' if inner else ""


def primitive(
    name: str,
    agent: str,
    parameters: Mapping[str, object],
    timeouts: Mapping[str, int],
    intervals: Mapping[str, int],
) -> str:
    """`agent` is "systemd:UNIT" or an agent of ocf:heartbeat. `timeouts` are by action and `intervals`
    of the monitors by role, or "" for any, in seconds."""
    unit = agent.removeprefix("systemd:")
    kind = 'class="ocf" provider="heartbeat"' if unit == agent else 'class="systemd"'
    operations = [
        f'<op id="{name}-{action}" name="{action}" interval="0s" timeout="{timeout}s"/>'
        for action, timeout in timeouts.items()
        if action != "monitor"
    ]
    operations += [
        f'<op id="{name}-monitor-{interval}s" name="monitor" interval="{interval}s"'
        f' timeout="{timeouts["monitor"]}s"' + (f' role="{role}"/>' if role else "/>")
        for role, interval in intervals.items()
    ]
    return (
        f'<primitive id="{name}" {kind} type="{unit}">'
        f"{pairs('instance_attributes', name, parameters)}"
        f"<operations>{''.join(operations)}</operations></primitive>"
    )


def clone(name: str, inner: str, meta: Mapping[str, object]) -> str:
    """The clone `name`-clone."""
    return (
        f'<clone id="{name}-clone">{pairs("meta_attributes", f"{name}-clone", meta)}{inner}</clone>'
    )


def preference(resource: str, node: str, score: str) -> str:
    """This is a location constraint."""
    name = f"{resource}-prefers-{node}"
    return f'<rsc_location id="{name}" rsc="{resource}" node="{node}" score="{score}"/>'


def unthrottled(cib: str) -> str:
    """On a busy machine, Pacemaker runs one action at a time. A probe can then end in time to prevent a stop
    that an idle machine would execute."""
    option = '<nvpair id="no-throttling" name="load-threshold" value="0%"/>'
    return cib.replace("</cluster_property_set>", f"{option}</cluster_property_set>")
