"""What speaks against a whole rollout, as far as the present state shows. Each action is judged again
when its turn comes."""

from __future__ import annotations

from collections.abc import Collection, Iterable, Iterator
from itertools import takewhile

from hadoctor.command import sh
from hadoctor.facts import Unknown
from hadoctor.phrase import listed
from hadoctor.probe.pacemaker import live_cib
from hadoctor.probe.query import ask
from hadoctor.repair.drill import status
from hadoctor.repair.rollout import dangers, guards
from hadoctor.repair.rollout.actions import (
    Copied,
    Edited,
    Execute,
    Expect,
    InMaintenance,
    Install,
    OnStandby,
    Reload,
    Require,
    Rollout,
    SetProperty,
    Start,
    WhileStopped,
)
from hadoctor.repair.rollout.allowed import COROSYNC, PACEMAKER, forbidden
from hadoctor.repair.rollout.dangers import Access, version
from hadoctor.repair.rollout.look import View
from hadoctor.repair.rollout.tasks import Task, every, tasks_of


def narrowed(rollout: Rollout, reached: Collection[str]) -> Rollout:
    """Commands on some nodes do not need the others."""
    named: set[str] = set()
    for action in rollout.actions:
        if not isinstance(action, (Require, Expect, Execute)):
            return rollout
        named.update(action.nodes)
    return rollout._replace(nodes=tuple(n for n in rollout.nodes if n in reached or n in named))


def unexpected(action: Expect, access: Access) -> Iterator[str]:
    for name in action.nodes:
        ran = ask(access.worlds(name), *action.command)
        if isinstance(ran, Unknown):
            yield f"{name}: {ran.why}"
        elif action.text not in ran.out:
            yield f"{name}: {sh('{}', action.command)} does not show '{action.text}'"


def unmet(rollout: Rollout, access: Access, view: View) -> tuple[str, ...]:
    """Why the rollout does not apply to this cluster."""
    if known := (*forbidden(rollout), *view.lost.values()):
        return known
    found: list[str] = []
    for action in takewhile(lambda one: isinstance(one, (Require, Expect)), rollout.actions):
        if isinstance(action, Require):
            found += guards.required(view, action)
        elif isinstance(action, Expect):
            found += unexpected(action, access)
    first: dict[tuple[tuple[str, ...], str], Install] = {}
    for task in every(tasks_of(rollout)):
        if isinstance(task.action, Install):
            first.setdefault((task.action.nodes, task.action.path), task.action)
    for install in first.values():
        found += _unfit(install, access, view)
    return tuple(found)


def against(tasks: tuple[Task, ...], access: Access, view: View) -> tuple[str, ...]:
    """All nodes must be in the view."""
    return tuple(dict.fromkeys(_against(tasks, access, view)))


def source(action: Install, sources: Iterable[str], access: Access, view: View) -> str | None:
    """The first one on which corosync runs, and whose file is different."""
    own = {version(access.worlds(one), action.path) for one in action.nodes}
    for name in (one for one in sources if one in view.running(COROSYNC)):
        found = version(access.worlds(name), action.path)
        if found is not None and {found} != own:
            return name
    return None


def _unfit(action: Install, access: Access, view: View) -> Iterator[str]:
    content = action.content
    if isinstance(content, Copied) and not source(action, content.sources, access, view):
        yield f"no node on which corosync runs has a different {action.path}"
    elif isinstance(content, Edited):
        texts = {one: version(access.worlds(one), action.path) for one in action.nodes}
        if others := [name for name, text in texts.items() if text != content.before]:
            yield f"{action.path} is different on {listed(others)}"


def _against(tasks: tuple[Task, ...], access: Access, view: View) -> Iterator[str]:
    actions = [one.action for one in every(tasks)]
    stops = [one for one in actions if isinstance(one, WhileStopped)]
    asks = any(isinstance(one, (InMaintenance, OnStandby, SetProperty)) for one in actions)
    if asks and view.witness() is None and not any(isinstance(one, Start) for one in actions):
        yield "Pacemaker does not answer on any node"
    for name in sorted(
        {n for a in actions if isinstance(a, (Start, WhileStopped)) for n in a.nodes}
    ):
        if isinstance(access.worlds(name).stat("/run/systemd/system"), Unknown):
            yield f"{name} does not run systemd"
    if any(isinstance(one, Reload) for one in actions):
        yield from dangers.proxmox(access, view)
    for action in stops:
        yield from dangers.watchdogs(access, view, action)
        yield from _forgotten(action, access, view)
    if stops:
        yield from dangers.fencing(access, view)
    frozen = {
        inner.number
        for one in every(tasks)
        if isinstance(one.action, InMaintenance)
        for inner in every(one.inner)
    }
    for task in every(tasks):
        if isinstance(task.action, (Start, WhileStopped)):
            yield from guards.starting(view, task.action)
        if isinstance(task.action, (Start, Reload, Execute)):
            # From here on, members and votes may be different.
            return
        if isinstance(task.action, WhileStopped):
            yield from guards.stopping(view, task.action, maintenance=task.number in frozen)


def _forgotten(action: WhileStopped, access: Access, view: View) -> Iterator[str]:
    """A restart of Pacemaker would end a standby that somebody else has begun."""
    found = view.witness(action.nodes)
    cib = live_cib(access.worlds(found[0])) if found and PACEMAKER in action.units else None
    for name in action.nodes:
        if isinstance(cib, bytes) and status.standby(cib, view.uname(name)) is not None:
            yield f"{name} has a transient attribute '{status.STANDBY}', which a restart would remove"
