"""Installs a file on several nodes: stages and checks it on all, and only then replaces it on each."""

from __future__ import annotations

from hadoctor.facts import Unknown
from hadoctor.probe.corosync import running
from hadoctor.probe.tasks import key_summary
from hadoctor.repair.disk import RefusedError
from hadoctor.repair.distribute.transfer import ADDRESSES_MAX
from hadoctor.repair.rollout.actions import Copied, Edited, Install
from hadoctor.repair.rollout.allowed import TEXTS
from hadoctor.repair.rollout.foresight import source
from hadoctor.repair.rollout.store import staged
from hadoctor.repair.rollout.waiting import Watch
from hadoctor.repair.step import FILE


def stage(watch: Watch, identity: str, number: int, action: Install) -> None:
    """Changes nothing outside the folder of the run."""
    crew, content = watch.crew, action.content
    if isinstance(content, Edited):
        crew.ask_all(action.nodes, "stage", identity, number, content.after)
    elif isinstance(content, Copied):
        origin = source(action, content.sources, watch.access, watch.look())
        if origin is None:
            raise RefusedError(f"no node on which corosync runs has a different {action.path}")
        if action.path in TEXTS:
            text = crew.ask(origin, "text", action.path)
            if not isinstance(text, bytes):
                raise RefusedError(f"{origin} sent an invalid answer")
            crew.ask_all(action.nodes, "stage", identity, number, text)
        else:
            _fetch(watch, action.nodes, (identity, number), origin, action.path)
    else:
        crew.ask(content.maker, "make_key", identity, number)
        others = tuple(one for one in action.nodes if one != content.maker)
        _fetch(watch, others, (identity, number), content.maker, staged(identity, number))


def check(watch: Watch, identity: str, number: int, action: Install) -> None:
    if isinstance(action.content, Edited):
        watch.crew.ask_all(action.nodes, "holds", action.path, action.content[:])
    if action.check:
        watch.crew.ask_all(action.nodes, "check", identity, number, action.check, FILE)


def put(watch: Watch, identity: str, number: int, action: Install) -> None:
    mode = 0o644 if action.path in TEXTS else 0o400
    watch.crew.ask_all(action.nodes, "put", identity, number, action.path, mode)


def put_back(watch: Watch, identity: str, number: int, action: Install) -> None:
    for question in ("untouched", "put_back"):
        watch.crew.ask_all(action.nodes, question, identity, number, action.path)


def _fetch(
    watch: Watch, nodes: tuple[str, ...], task: tuple[str, int], origin: str, path: str
) -> None:
    """Each node gets the key with its own ssh."""
    world = watch.crew.world(origin)
    key, settings = world.on_node(key_summary, path), running(world)
    if isinstance(key, Unknown) or not key.digest:
        raise RefusedError(f"{origin} has no usable key in {path}")
    addresses: list[str] = []
    if not isinstance(settings, Unknown) and settings.own:
        addresses += settings.addresses(settings.own).values()
    place = (origin, path, addresses[:ADDRESSES_MAX])
    watch.crew.ask_all(nodes, "fetch_key", *task, place, key.digest)
