"""# CLU011 service-config-differs

The configuration of a clustered service differs between nodes.

## Why

The cluster moves a service, but not its files. If `haproxy.cfg` or `drbd.d` is missing or outdated on a node,
the service starts with old settings there, or not at all, and this shows only during a failover.

Only hashes are compared. Comments, blank lines, lines that may contain a secret, and the host's own names and
addresses are left out. Equal files never differ, even if they list all nodes.

With `--all` or `--on`, the settings in effect are compared too, and the finding names each setting and its line.
That covers the files that a configuration includes, and a unit's drop-ins and environment files.

The finding is only information if the nodes differ in nothing but tuning, such as log levels and the sizes of
caches. A limit that can refuse a client, such as `maxmemory`, is not tuning.

A request that has passed does not settle a difference, because other clients may ask for other things. hadoctor
cannot tell which node is right, and skips the settings that must differ, such as `server_id`.

The comparison misses:

* a mistake that all nodes share, or a value that was changed only in the running server;
* differences after a word such as `password`, `key`, `auth` or `user`, or after the 100th character of a line. It
  only notices if two settings have the same password on one node, and different ones on another;
* the same lines in another order or block, also in pg_hba.conf;
* files that a configuration only names, such as certificates;
* a configuration that only a wrapper knows, as with Debian's `postgresql@.service`.

## When to ignore it

If the file must differ in more than the host's own names and addresses, as for nodes with different amounts of
memory, or if the service reads another file. Until you ignore the finding in hadoctor.toml, `plan --stop` does not
say yes to a move of that service, unless the nodes differ only in tuning.

## Bad

```peers n1-n2
{
  "n1": {"cib.xml": "<cib><configuration><crm_config/><nodes/><resources><primitive id='proxy' class='systemd' type='haproxy'/></resources><constraints/></configuration></cib>",
         "ServiceConfigs": {"files": [{"path": "/etc/haproxy/haproxy.cfg", "digest": "a3f0"}]}},
  "n2": {"ServiceConfigs": {"files": [{"path": "/etc/haproxy/haproxy.cfg", "digest": "77b1"}]}}
}
```

## Good

```peers n1-n2
{
  "n1": {"cib.xml": "<cib><configuration><crm_config/><nodes/><resources><primitive id='proxy' class='systemd' type='haproxy'/></resources><constraints/></configuration></cib>",
         "ServiceConfigs": {"files": [{"path": "/etc/haproxy/haproxy.cfg", "digest": "a3f0"}, {"path": "/etc/nfs.conf", "digest": "1111"}]}},
  "n2": {"ServiceConfigs": {"files": [{"path": "/etc/haproxy/haproxy.cfg", "digest": "a3f0"}, {"path": "/etc/nfs.conf", "digest": "2222"}]}}
}
```

## Sources

* drbd.conf(5): the same file on both nodes; haproxy(1); exports(5)
"""

from collections import Counter
from collections.abc import Callable, Iterable, Iterator, Sequence
from typing import NamedTuple

from hadoctor.command import in_order, instruction, prefixed, sh
from hadoctor.defect import DifferingSettings
from hadoctor.facts.node.readiness import ComparedSetting, Readiness, ServiceSettings
from hadoctor.facts.node.service_files import ServiceConfigs
from hadoctor.facts.peers import Peer, Peers
from hadoctor.finding import Finding, Note, Severity, Unchecked, guided
from hadoctor.model.pacemaker.bans import make_exclusion_test
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.model.pacemaker.services import service_files
from hadoctor.phrase import listed, quoted
from hadoctor.rule import Findings, rule
from hadoctor.thing import resources

from ._sides import ValueGroup, cib_names, group_by_value, group_locations, minority_nodes

FIX = guided("copy the correct file to all nodes that can run the service")
WHY = "after a failover, the service will run with different settings, or not at all"
LINES_MAX = 6


class _Line(NamedTuple):
    """A setting that one node has, and another one lacks or has with another value."""

    peer: Peer
    setting: ComparedSetting

    @property
    def path(self) -> str:
        return self.setting.place.rpartition(":")[0]

    @property
    def note(self) -> Note:
        return Note(
            self.peer.evidence(self.setting.place, self.setting.name), f"on {self.peer.name}"
        )


@rule("CLU011", severity=Severity.WARNING, layer="resources")
def service_config_differs(peers: Peers) -> Findings:
    if peers.newest_cib is None:
        return
    cib_peer, configuration = peers.newest_cib
    # The neutral digest leaves out the host's own names and addresses. For a file that lists all nodes it
    # thus differs on each node, even if the copies are equal. So files with the same exact digest all get
    # the neutral digest of the first node that has them.
    first_digest: dict[tuple[str, str], str] = {}
    for file in (file for _, configs in peers.with_fact(ServiceConfigs) for file in configs.files):
        first_digest.setdefault(
            (file.path, file.exact_digest or file.neutral_digest), file.neutral_digest
        )
    digests = {
        peer: {
            file.path: first_digest[file.path, file.exact_digest or file.neutral_digest]
            for file in configs.files
        }
        for peer, configs in peers.with_fact(ServiceConfigs)
    }
    is_banned = {peer: make_exclusion_test(configuration, peer.names) for peer in digests}
    differing: dict[str, list[_Line]] = {}
    examined: dict[str, dict[Peer, ServiceSettings]] = {}
    for name, nodes in _settings_by_resource(peers, configuration):
        if len({service.unread_files for service in nodes.values()}) > 1:
            peer, service = max(nodes.items(), key=lambda item: len(item[1].unread_files))
            why = f"the settings of '{name}': {service.unread_files[0]} could not be read on {peer.name}"
            yield Unchecked(why, peer.evidence(service.unread_files[0]))
        else:
            differing[name], examined[name] = _differing_lines(nodes), nodes
    reported: set[str] = set()
    compared: set[tuple[frozenset[str], frozenset[Peer]]] = set()
    for resource in configuration.services:
        candidates = {
            peer: files for peer, files in digests.items() if not is_banned[peer](resource)
        }
        wanted = frozenset(service_files(resource))
        comparison = (wanted, frozenset(candidates))
        if not wanted or comparison in compared:
            continue
        compared.add(comparison)
        paths = sorted({path for files in candidates.values() for path in files})
        for path in paths:
            folder = path.rpartition("/")[0] + "/"
            groups = group_by_value(
                (peer, files.get(path, "")) for peer, files in candidates.items()
            )
            if path in reported or not groups or not {path, folder} & wanted:
                continue
            reported.add(path)
            missing = [group.names for group in groups if not group.value]
            others = [group.names for group in groups if group.value]
            phrases = [f"is missing on {names}" for names in missing]
            if len(others) > 1:
                phrases.append("differs between " + " and ".join(others))
            spans = {
                peer: peer.evidence(path, files.get(path, "missing"))
                for peer, files in candidates.items()
            }
            at, notes = group_locations(groups, spans.__getitem__)
            lines = [line for line in differing.get(resource.id, ()) if line.path == path]
            readers = (
                service.id
                for service in configuration.services
                if {path, folder} & {*service_files(service)}
            )
            difference = _difference(readers, groups, candidates, () if missing else lines)
            detail = f": {quoted(_names(lines), LINES_MAX)}" if difference.is_tuning else ""
            yield Finding(
                f"'{path}' {' and '.join(phrases)}{detail}",
                at,
                (
                    *notes,
                    *(line.note for line in lines[:LINES_MAX] if not missing),
                    Note(cib_peer.place(resource.id_at), "the resource that reads it"),
                ),
                why=WHY,
                fix=FIX,
                about=minority_nodes(groups),
                severity=Severity.INFO if difference.is_tuning else None,
                data=difference,
            )
    for name, lines in differing.items():
        if remaining := [line for line in lines if line.path not in reported]:
            yield _settings_finding(name, remaining, examined[name])


def _settings_by_resource(
    peers: Peers, configuration: Pacemaker
) -> Iterator[tuple[str, dict[Peer, ServiceSettings]]]:
    """Yields the ID of each resource with its settings on the nodes that can run it, if there are several."""
    examined = [
        (peer, readiness.settings, make_exclusion_test(configuration, peer.names))
        for peer, readiness in peers.with_fact(Readiness)
    ]
    if not examined:
        return
    for resource in configuration.services:
        nodes = {
            peer: settings[resource.id]
            for peer, settings, is_banned in examined
            if resource.id in settings and not is_banned(resource)
        }
        if len(nodes) > 1:
            yield resource.id, nodes


def _differing_lines(nodes: dict[Peer, ServiceSettings]) -> list[_Line]:
    """Returns the settings that some other node does not have. Two values are also equal if they only differ
    in the node that they name, by its name or its address."""
    own = {address for service in nodes.values() for address in service.own_addresses}

    def exact_key(setting: ComparedSetting) -> tuple[str, ...]:
        return _normal_name(setting), setting.exact_digest

    def neutral_key(setting: ComparedSetting) -> tuple[str, ...]:
        return (
            _normal_name(setting),
            setting.neutral_digest,
            *("" if ip in own else ip for ip in setting.addresses),
        )

    lines: dict[_Line, None] = {}
    (first, reference), *others = nodes.items()
    for peer, service in others:
        left, right = list(reference.settings), list(service.settings)
        for key_of in (exact_key, neutral_key):
            left, right = _without(left, right, key_of), _without(right, left, key_of)
        lines |= dict.fromkeys(_Line(first, setting) for setting in left)
        lines |= dict.fromkeys(_Line(peer, setting) for setting in right)
    return sorted(lines, key=lambda line: (line.setting.is_tuning, _normal_name(line.setting)))


def _names(lines: Iterable[_Line]) -> list[str]:
    return list({_normal_name(line.setting): line.setting.name for line in lines}.values())


def _normal_name(setting: ComparedSetting) -> str:
    return setting.name.lower().replace("-", "_")


def _without(
    settings: list[ComparedSetting],
    others: list[ComparedSetting],
    key_of: Callable[[ComparedSetting], tuple[str, ...]],
) -> list[ComparedSetting]:
    """Returns the settings that are left when each of `others` has cancelled one that is equal to it."""
    counts, left = Counter(map(key_of, others)), []
    for setting in settings:
        counts[key_of(setting)] -= 1
        if counts[key_of(setting)] < 0:
            left.append(setting)
    return left


def _difference(
    readers: Iterable[str],
    groups: tuple[ValueGroup, ...],
    with_own_lines: Iterable[Peer],
    lines: Sequence[_Line],
) -> DifferingSettings:
    names = tuple(cib_names(group.peers) for group in groups)
    is_tuning = bool(lines) and all(line.setting.is_tuning for line in lines)
    return DifferingSettings(tuple(readers), names, cib_names(with_own_lines), is_tuning)


def _show_commands(lines: Sequence[_Line]) -> str:
    """Returns the command that shows the first setting, for each node with a line of its own. Which of
    these lines is the wrong one is not known."""
    commands: dict[Peer, str] = {}
    for line in lines:
        if _normal_name(line.setting) == _normal_name(lines[0].setting):
            number = line.setting.place.rpartition(":")[2]
            show = sh("sed -n {} {}", f"{number}p", line.path)
            commands.setdefault(line.peer, instruction("", show, node=line.peer.name))
    return in_order(*list(commands.values())[:LINES_MAX])


def _group_by_settings(peers: dict[Peer, ServiceSettings]) -> tuple[ValueGroup, ...]:
    def first_equal(peer: Peer) -> Peer:
        return next(
            other
            for other in peers
            if not _differing_lines({other: peers[other], peer: peers[peer]})
        )

    return group_by_value((peer, first_equal(peer)) for peer in peers)


def _settings_finding(
    resource: str, lines: list[_Line], peers: dict[Peer, ServiceSettings]
) -> Finding:
    first, names = lines[0], _names(lines)
    if len(lines) == 1 and len(peers) == 2:
        (other,) = (peer for peer in peers if peer is not first.peer)
        detail = f"{other.name} lacks the line '{names[0]}' that {first.peer.name} has at {first.setting.place}"
    else:
        detail = quoted(names, LINES_MAX)
    difference = _difference(
        [resource], _group_by_settings(peers), (line.peer for line in lines), lines
    )
    return Finding(
        f"the settings of '{resource}' differ between {listed(peer.name for peer in peers)}: {detail}",
        first.note.at,
        tuple(line.note for line in lines[1:LINES_MAX]),
        WHY,
        severity=Severity.INFO if difference.is_tuning else None,
        fix=guided(
            "give all nodes the correct settings",
            prefixed("to see the line, ", _show_commands(lines)),
        ),
        about=tuple(resources(resource)),
        data=difference,
    )
