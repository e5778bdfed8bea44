"""Finds events by kind, node and time."""

from __future__ import annotations

from bisect import bisect_left, bisect_right
from collections import defaultdict
from collections.abc import Container, Iterator, Sequence
from typing import NamedTuple

from hadoctor.diagnosis.history.clocks import by_id, unnamed
from hadoctor.diagnosis.history.incident import ROUNDED, Seen, Typed, between, commands, merged
from hadoctor.facts.logs.events import NodeLog
from hadoctor.phrase import listed

NEVER = float("inf")
QUIET = 900.0
"""Seconds for which a running node may log nothing."""
BOOTING = 60.0
"""Seconds from the first line of a boot to the first that is recognised."""


class Index:
    def __init__(self, logs: Sequence[NodeLog]) -> None:
        self.logs = {log.node: log for log in logs}
        self.resources: set[str] = set()
        self._names = by_id(logs)
        self._commands = commands(logs)
        self._stretches = {log.node: sorted(log.covered, key=lambda c: c.last) for log in logs}
        self._firsts = {log.node: sorted(one.first for one in log.covered) for log in logs}
        self._merged: dict[str, list[Seen]] = {}
        self._by_kind: dict[str, list[NodeLog]] = defaultdict(list)
        self._origins: dict[tuple[str, str], set[str]] = defaultdict(set)
        for log in logs:
            events = defaultdict(list)
            for event in log.events:
                events[event.kind].append(event)
                self._origins[log.node, event.kind].add(event.origin)
                if event.kind in ("result", "initiated"):
                    self.resources.add(event.values.get("resource", ""))
            for kind, same in events.items():
                self._by_kind[kind].append(log._replace(events=tuple(same)))

    def find(
        self, *kinds: str, on: str = "", since: float = -NEVER, until: float = NEVER
    ) -> list[Seen]:
        """In order of time. `on`: only in the logs of this node."""
        found: list[Seen] = []
        for kind in kinds:
            if kind not in self._merged:
                self._merged[kind] = merged(self._by_kind[kind], {kind})
            found += (s for s in between(self._merged[kind], since, until) if on in ("", s.node))
        return sorted(found, key=lambda one: one.time)

    def first(
        self, *kinds: str, on: str = "", since: float = -NEVER, until: float = NEVER
    ) -> Seen | None:
        return next(iter(self.find(*kinds, on=on, since=since, until=until)), None)

    def commands(self, since: float, until: float) -> list[Typed]:
        begin, end = (bisect_left(self._commands, t, key=lambda c: c.time) for t in (since, until))
        return self._commands[begin:end]

    def names(self, ids: str) -> list[str]:
        """For a list of node IDs in a message."""
        return [self._names.get(number) or unnamed(number) for number in ids.split()]

    def origins(self, node: str, *kinds: str) -> set[str]:
        """The logs of a node that have such events."""
        return {origin for kind in kinds for origin in self._origins.get((node, kind), ())}

    def last_before(self, node: str, time: float, origins: Container[str] | None) -> float | None:
        """When the node logged its last line before a silence that includes this time."""
        stretches = self._stretches.get(node, [])
        at = bisect_left(stretches, time, key=lambda one: one.last)
        earlier = (stretches[number] for number in range(at - 1, -1, -1))
        return next((one.last for one in earlier if origins is None or one.origin in origins), None)

    def resumed(self, node: str, time: float) -> float:
        """When the lines began that lead up to a start at this time."""
        firsts = self._firsts.get(node, [])
        near = firsts[bisect_left(firsts, time - BOOTING) : bisect_right(firsts, time)]
        return near[-1] if near else time

    def covers(self, node: str, time: float) -> bool:
        """Returns whether the logs of a node would show what it did at this time."""
        events = self.logs[node].events if node in self.logs else ()
        times = [one.time for one in (*events[:1], *events[-1:])] + self._firsts.get(node, [])[:1]
        times += [one.last for one in self._stretches.get(node, [])[-1:]]
        # The log of a quiet node may begin with the boot that follows, or end long before.
        return bool(times) and min(times) - QUIET <= time <= max(times) + QUIET

    def would_show(self, node: str, time: float) -> bool:
        """Returns whether silence means anything: the node's log is whole, and goes as far back as
        others."""
        own = self._firsts.get(node)
        others = [firsts[0] for firsts in self._firsts.values() if firsts]
        return bool(own and (own[0] <= time or min(others) > time - QUIET))

    def is_name(self, name: str) -> bool:
        return not name.startswith(unnamed(""))

    def peers(self, node: str) -> set[str]:
        return set(self._names.values()) - {node}


# Who lost whom. Each side of a split says that the other one left; only one is the cluster.

TOGETHER = 5.0
"""Seconds within which the nodes log the same change of the membership."""
VOTE_AWAITED = 35.0
"""Seconds for which corosync waits for a quorum device before it announces a new ring."""
RECONNECT = 12.0
"""Seconds between two complaints about a quorum device. Its return is not logged."""
DETECTION = 300.0
"""The longest time from a lost token to the new ring that is looked at."""
USUAL_DETECTION = 10.0
"""From a failure to the new ring, with the default timeouts."""
CONSENSUS = 1.2
"""The default of consensus, in token timeouts."""
FENCING = 600.0
"""Seconds after a loss within which its fencing is expected."""


class View(NamedTuple):
    """One node's account of a loss."""

    seen: Seen
    lost: frozenset[str]
    minority: Seen | None = None
    """The message that it lost quorum."""

    @property
    def node(self) -> str:
        return self.seen.node


class Split(NamedTuple):
    views: tuple[View, ...]
    onset: float
    """When the token stopped going round. An estimate if there is no `token`."""
    token: Seen | None
    orderly: bool
    """Whether corosync on the lost nodes said goodbye."""

    @property
    def time(self) -> float:
        return self.views[0].seen.time

    @property
    def lost(self) -> set[str]:
        return {node for view in self.views for node in view.lost}

    def view(self, node: str) -> View | None:
        return next((view for view in self.views if view.node == node), None)


def splits(index: Index) -> list[Split]:
    groups: list[list[View]] = []
    for view in sorted(_views(index), key=lambda one: one.seen.time):
        group = next((group for group in groups[:-4:-1] if _same_split(index, group, view)), None)
        if group:
            group.append(view)
        else:
            groups.append([view])
    return [_split(index, group) for group in groups]


def victims(index: Index, split: Split, expected: set[str]) -> set[str]:
    """The nodes that dropped out of the cluster. `expected`: were being stopped or fenced."""
    if split.orderly:
        return split.lost
    views = [
        view._replace(lost=view.lost - expected)
        for view in split.views
        if view.node not in expected
    ]
    rest = split._replace(views=tuple(view for view in views if view.lost))
    return expected | (_unexpected(index, rest) if rest.views else set())


def returns(index: Index) -> dict[str, list[Seen]]:
    """For each node, the messages that it is in contact with others."""
    found: dict[str, list[Seen]] = {}
    for one in index.find("ring", "joined", "ha-node-online", "quorum"):
        peers = {*index.names(one.get("joined")), one.get("peer")} - {one.node, ""}
        if peers or one.kind == "quorum":
            # A node that starts logs all its peers as joining, although they never left.
            for node in (*peers, one.node):
                found.setdefault(node, []).append(one)
    return found


def _views(index: Index) -> Iterator[View]:
    for node in index.logs:
        views: list[View] = []
        for one in index.find("ring", "lost", on=node):
            lost = frozenset({*index.names(one.get("left")), one.get("peer")} - {node, ""})
            # A remote or guest node comes and goes with its resource.
            lost -= index.resources if one.kind == "lost" else set()
            apart = one.time - views[-1].seen.time if views else NEVER
            if one.kind == "lost" and apart < VOTE_AWAITED and lost <= views[-1].lost:
                since = views[-1].seen.time + ROUNDED
                joined = index.find("joined", on=node, since=since, until=one.time - ROUNDED)
                if not any(seen.get("peer") in lost for seen in joined):
                    continue
            if lost and apart <= 2 * ROUNDED and "lost" in (one.kind, views[-1].seen.kind):
                both = views[-1].lost | lost
                seen = one if one.kind == "ring" else views[-1].seen
                views[-1] = View(seen, frozenset(filter(index.is_name, both)))
            elif lost:
                views.append(View(one, lost))
        voting = index.origins(node, "qdevice-asked", "qdevice-lost")
        for view, following in zip(
            views, [*(view.seen.time for view in views[1:]), NEVER], strict=False
        ):
            time = view.seen.time
            until = min(following - 0.1, time + (VOTE_AWAITED if voting else TOGETHER))
            without = index.first("minority", "no quorum", on=node, since=time - 1, until=until)
            yield view._replace(minority=without)


def _same_split(index: Index, group: Sequence[View], view: View) -> bool:
    since, until = group[0].seen.time, view.seen.time
    if until - since <= TOGETHER:
        return True
    # The other side may notice much later, for instance after a pause.
    return (
        until - since < FENCING
        and any(view.node in one.lost and one.node in view.lost for one in group)
        and not any(
            view.node in (one.get("peer"), *index.names(one.get("joined"))) or one.node == view.node
            for one in index.find("ring", "joined", since=since + ROUNDED, until=until - TOGETHER)
            if one.get("joined") or one.get("peer")
        )
    )


def _split(index: Index, views: Sequence[View]) -> Split:
    time, tokens = views[0].seen.time, []
    for view in views:
        recent = index.find(
            "token", "token-late", "ring", on=view.node, since=time - DETECTION, until=time
        )
        recent = [one for one in recent if one.kind != "ring" or one.time < time - ROUNDED]
        # A late token and the timeout after it belong together; what came before is over.
        tokens += [one for one in recent[-1:] if one.kind != "ring"]
    token = min(tokens, key=lambda one: (one.kind != "token", -one.time), default=None)
    if token:
        waited = float(token.get("ms") or 0) / 1000 or (time - token.time) / CONSENSUS
        onset = token.time - waited
    else:
        onset = time - USUAL_DETECTION
    near = index.find("ring", "left", since=time - ROUNDED, until=time + TOGETHER)
    orderly = (
        {one.kind for one in near} == {"ring"}
        and not (token and token.kind == "token")
        and len(views[0].lost) == 1
        and not views[0].seen.get("joined")
        and not index.find("link", since=onset, until=time - ROUNDED)
        and not any(view.node in other.lost for view in views for other in views)
        and not index.find("decided", "fenced", since=time, until=time + FENCING)
    )
    return Split(tuple(views), onset, token, orderly)


def _unexpected(index: Index, split: Split) -> set[str]:
    observers = {view.node for view in split.views}
    paused = {node for node in observers if pause(index, node, split)}
    if paused and (observers - paused or not split.lost & index.logs.keys()):
        return paused | {n for view in split.views if view.node not in paused for n in view.lost}
    quorate = [view for view in split.views if not view.minority]
    mutual = observers & split.lost
    if not quorate:
        # Without a majority, the logs of the lost nodes tell whether those failed.
        failed = {node for node in split.lost - observers if index.covers(node, split.time)}
        failed = failed and split.lost - observers
        alone = len(split.lost) > 1 or any(was_reset(index, node, split) for node in observers)
        return mutual | failed or (observers if alone else split.lost)
    if not mutual:
        # With two nodes, the loser of the race for fencing keeps quorum to the end.
        losers = {node for node in observers if _lost_race(index, node, split)}
        return losers or {node for one in quorate for node in one.lost}
    fewest = min(len(one.lost) for one in quorate)
    found = {node for one in quorate if len(one.lost) == fewest for node in one.lost}
    if found < mutual or not found >= {one.node for one in quorate}:
        return found
    return (
        found & _fenced(index, split) or {n for n in found if was_reset(index, n, split)} or found
    )


def pause(index: Index, node: str, split: Split) -> Seen | None:
    """The message of a pause that held up the token."""
    pauses = [
        one
        for one in index.find("paused", on=node, since=split.onset, until=split.time + FENCING)
        if one.time - seconds(one) <= min(split.time, split.onset + TOGETHER + USUAL_DETECTION)
        # A short pause cannot explain the loss, unless it is all that the log has.
        and (not split.token or seconds(one) >= 0.7 * (split.token.time - split.onset))
    ]
    return max(pauses, key=seconds, default=None)


def device_lost(index: Index, minority: Seen) -> Seen | None:
    """The sign that the quorum device was out of reach when a node lost quorum."""
    since, until = minority.time - RECONNECT, minority.time + TOGETHER
    return index.first("qdevice-lost", on=minority.node, since=since, until=until)


def seconds(seen: Seen) -> float:
    return float(seen.get("ms") or 0) / 1000


def was_reset(index: Index, node: str, split: Split) -> bool:
    """Returns whether the node's log shows a reset before anything that would have ended the split."""
    ends = ("watchdog-reset", "watchdog-warning", "sbd", "boot", "corosync", "pacemakerd")
    others = ("joined", "quorum", "pacemaker-stopping", "corosync-ending", "host-stopping")
    first = index.first(*ends, *others, on=node, since=split.time + 0.1, until=split.time + FENCING)
    return bool(first and first.kind in ends)


def _fenced(index: Index, split: Split) -> set[str]:
    """The nodes that were fenced first, and at about the same time."""
    done = index.find("fenced", "fence-announced", since=split.time, until=split.time + FENCING)
    return {one.get("target") for one in done if one.time <= done[0].time + TOGETHER}


def _lost_race(index: Index, node: str, split: Split) -> bool:
    return (
        len(split.lost) == 1
        and not any(index.covers(one, split.time) for one in split.lost)
        and not split.lost & _fenced(index, split)
        and len(split.views) == 1
        and was_reset(index, node, split)
    )


# Phrases that the accounts of nodes share.


def duration(seconds: float) -> str:
    if seconds >= 180:
        return f"{seconds / 60:.0f} min"
    return f"{round(max(seconds, 0), 1 if seconds < 20 else 0):g} s"


def named(nodes: Sequence[str]) -> str:
    """`ash and elm`, or `the nodes with IDs 1 and 2`"""
    ids = [node.removeprefix(unnamed("")) for node in nodes if node.startswith(unnamed(""))]
    return f"the nodes with IDs {listed(ids)}" if len(ids) == len(nodes) > 1 else listed(nodes)


def some(text: str) -> tuple[str, ...]:
    return (text,) if text else ()
