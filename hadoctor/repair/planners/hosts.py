"""Corrects the addresses of the nodes in the hosts file, as the nodelist, corosync and the
interfaces have them."""

from collections.abc import Iterable, Iterator

from hadoctor.command import sh
from hadoctor.defect import WrongHosts
from hadoctor.facts import Unknown
from hadoctor.facts.hosts import Hosts
from hadoctor.facts.interfaces import Interfaces
from hadoctor.facts.node.addresses import Addresses, is_name
from hadoctor.facts.node.here import Here
from hadoctor.facts.node.identity import Identity
from hadoctor.facts.node.names import Names
from hadoctor.facts.node.running import RunningMap
from hadoctor.finding import Reported, Severity
from hadoctor.model.address import Literal
from hadoctor.model.corosync import Corosync
from hadoctor.model.hosts_edit import Entry, same, with_lines, without
from hadoctor.model.nodes import Node
from hadoctor.repair.context import Context, Repairs, repairs
from hadoctor.repair.procedures.site import Site
from hadoctor.repair.rollout.actions import CONF
from hadoctor.repair.step import WriteFile
from hadoctor.source import Source

PATH = "/etc/hosts"
_RISK = "the other nodes need the same lines"


@repairs("NET004", "NET009", "NET010", "NET011", "NET012")
def right_addresses(
    context: Context,
    corosync: Corosync,
    hosts: Hosts,
    interfaces: Interfaces,
    identity: Identity,
    names: Names,
    running: RunningMap | Unknown,
    site: Site,
) -> Repairs:
    data = context.world.read(PATH)
    if isinstance(data, Unknown) or data != hosts.source.data:
        return
    here = Here(interfaces, identity, names).node(corosync)
    local = here if isinstance(here, Node) else None
    cmap = None if isinstance(running, Unknown) else running
    found = tuple(one for one in context.found if isinstance(one.finding.data, WrongHosts))
    if not found:
        return
    edit = _Edit(found, corosync, Addresses(corosync, hosts, interfaces, cmap, local))
    state = context.world.stat(PATH)
    link = not isinstance(state, Unknown) and state.kind == "link"
    after = hosts.source.text if link else edit.text(hosts.source.text)
    cured = tuple(edit.cured(Hosts(Source(PATH, after.encode("latin-1")))))
    if after != hosts.source.text and cured:
        again = "cloud-init" in hosts.source.text or "manage_etc_hosts" in hosts.source.text
        yield context.repair(
            f"correct the addresses of the nodes in {PATH}",
            WriteFile(PATH, data, after.encode("latin-1")),
            cures=cured,
            cuts_off=True,
            risk=_RISK + ("; cloud-init may overwrite the file at boot" if again else ""),
        )
    left = tuple(one for one in found if one not in cured and edit.told((one,)))
    unsure = tuple(one for one in left if _is_unsure(one))
    for name in edit.told(unsure):
        yield context.procedure(
            f"find out which address {name} has",
            f"{PATH} and {CONF} have different ones, and either may be wrong",
            "The address that answers is right:",
            *(
                sh("$ ping -c 2 -- {}    # in {}", str(address), path)
                for address, path in edit.claims(name, hosts)
            ),
            f"Correct the wrong one: {PATH} on all nodes, or {site.edited}, then restart corosync.",
            cures=tuple(one for one in unsure if name in edit.told((one,))),
        )
    missing = tuple(one for one in left if one not in unsure)
    if missing:
        told = edit.told(missing)
        yield context.procedure(
            f"add the addresses of the nodes to {PATH}",
            f"{PATH} is a symbolic link" if link else "hadoctor cannot know the right addresses",
            f"{PATH} needs these lines on every node, with the node's address on that link:",
            *edit.lines(told),
            *(sh("$ getent ahosts -- {}", name) for name in told),
            cures=missing,
        )


def _is_unsure(one: Reported) -> bool:
    """Whether two addresses differ, and hadoctor cannot know which is right."""
    return (one.code, one.severity) == ("NET010", Severity.WARNING)


def _wrong(one: Reported) -> WrongHosts:
    assert isinstance(one.finding.data, WrongHosts)
    return one.finding.data


class _Edit:
    """The necessary changes in a hosts file."""

    def __init__(self, found: tuple[Reported, ...], corosync: Corosync, known: Addresses) -> None:
        self._found = tuple(one for one in found if not _is_unsure(one))
        self._corosync = corosync
        self._known = known
        self._names = {
            name: (node, address)
            for node in corosync.nodes
            for name, address in known.of(node).items()
        }
        self._tag = f"hadoctor:{found[0].code}"

    def told(self, found: tuple[Reported, ...]) -> list[str]:
        """The names of nodes that findings are about."""
        names = dict.fromkeys(name for one in found for name in _wrong(one).names)
        return [name for name in names if name in self._names]

    def lines(self, names: Iterable[str]) -> Iterator[str]:
        for name in names:
            yield f"  {self._names[name][1] or 'ADDRESS'} {name}"

    def claims(self, name: str, hosts: Hosts) -> Iterator[tuple[str, str]]:
        """The addresses of a name, each with the file that has it."""
        node, _ = self._names[name]
        yield from ((str(one.literal), PATH) for one in hosts.mappings(name))
        yield from ((e.text, CONF) for e in node.addresses.values() if not is_name(e))

    def text(self, text: str) -> str:
        gone: list[Entry] = []
        added: list[Entry] = []
        told = self.told(self._found)
        for name, (node, right) in self._names.items():
            if right is None:
                continue
            entries = [(m.address.text, m.literal) for m in self._known.mappings(name)]
            wrong = [e for e in entries if self._wrong(name, node, e[1], right)]
            forms = {form: None for e in wrong for form in same(text, (e[0], name))}
            # The short name moves with the full one: the host takes its domain from that line.
            shorter = [form for form in forms if name.lower().startswith(f"{form.lower()}.")]
            gone += [(e[0], form) for e in wrong for form in (name, *shorter)]
            here = name in told or wrong or name in self._of_links()
            # The host's own short name must still resolve, too.
            there = any(e not in wrong and e[1] == right for e in entries)
            if here and not (there and all(self._has(form, right) for form in shorter)):
                others = [form for form in forms if form.lower() != name.lower()]
                longer = [form for form in others if form not in shorter]
                added.append((str(right), " ".join((*longer, name, *shorter))))
        return with_lines(without(text, gone, self._tag), added, self._tag)

    def _has(self, name: str, address: Literal) -> bool:
        return any(one.literal == address for one in self._known.mappings(name))

    def _of_links(self) -> set[str]:
        """The names that corosync itself needs."""
        nodes = self._corosync.nodes
        return {e.text for node in nodes for e in node.addresses.values() if is_name(e)}

    def _wrong(self, name: str, node: Node, literal: Literal, right: Literal) -> bool:
        if literal.loopback or self._known.denied(node, literal):
            return True
        owners = self._known.owners().get(literal)
        if owners and node.position not in owners:
            return True
        given = (_wrong(one) for one in self._found)
        twice = any(one.twice and name in one.names for one in given)
        return twice and literal.family == right.family and literal != right

    def cured(self, hosts: Hosts) -> Iterator[Reported]:
        """The findings that a new version of the file fixes."""
        families = self._corosync.families
        taken = {name: hosts.resolve(name, families) for name in self._names}
        for one in self._found:
            told = self.told((one,))
            if one.code == "NET004":
                fine = bool(told) and not any(
                    line and line.literal.loopback for line in taken.values()
                )
            elif one.code == "NET011":
                fine = all(taken[name] for name in self._of_links())
            else:
                fine = bool(told) and self._fine(hosts, told[0])
            if fine:
                yield one

    def _fine(self, hosts: Hosts, name: str) -> bool:
        node, right = self._names[name]
        given = [m.literal for m in hosts.mappings(name)]
        return right in given and not any(self._wrong(name, node, a, right) for a in given)
