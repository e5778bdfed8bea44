"""Remote nodes and guest nodes, which are resources in the configuration."""

from __future__ import annotations

from hadoctor.command import sh
from hadoctor.model.pcs import removal, resources
from hadoctor.model.pcs.arguments import implied, in_order, name_of, needed, pairs, spanning
from hadoctor.model.pcs.cib import Cib, OldForm
from hadoctor.model.pcs.commands import command
from hadoctor.model.pcs.resources import META
from hadoctor.syntax.element import Element
from hadoctor.syntax.pcs import Invocation, Pair, Word

_GUEST = ("remote-node", "remote-addr", "remote-port", "remote-connect-timeout")


@command("cluster node add-remote")
def add_remote(cib: Cib, given: Invocation) -> None:
    """`NAME [ADDRESS]`, but `ADDRESS [NAME]` in pcs 0.9."""
    first = needed(given, 0, "the node")
    second, wanted = resources.id_and_settings(given.words[1:])
    name, address = first, second or first
    if cib.targets.pcs.before("0.10"):
        name, address = address, name
    wanted.parameters.append(implied("server", address.text, address.at))
    resources.new_primitive(cib, given, name, resources.REMOTE_AGENT, wanted, (second or first).at)


@command("cluster node add-guest")
def add_guest(cib: Cib, given: Invocation) -> None:
    resource, new = _guest(cib, given)
    if resource is not None:
        # pcs takes the address that the node was authenticated with, which is usually its name.
        node = given.words[0]
        usual = [implied("remote-addr", node.text, node.at)] * cib.targets.pcs.since("0.10")
        cib.set_list(resource, META, in_order([*usual, *new]), first=True)


@command("cluster remote-node add")
def add_old_guest(cib: Cib, given: Invocation) -> None:
    _note_old_form(cib, given, "add-guest")
    resource, new = _guest(cib, given)
    if resource is not None:
        cib.set_list(resource, META, new)


def _guest(cib: Cib, given: Invocation) -> tuple[Element | None, list[Pair]]:
    name, node = needed(given, 1, "the resource"), given.words[0]
    new = [implied("remote-node", node.text, node.at), *pairs(given.words[2:])]
    return cib.named(name, "primitive"), new


def _note_old_form(cib: Cib, given: Invocation, verb: str) -> None:
    at, new = spanning(name_of(given)[1], name_of(given)), f"node {verb}"
    old = OldForm(at, "'pcs cluster remote-node'", "0.10", sh("pcs cluster node {}", verb), new)
    cib.notices.old_forms.append(old)


@command("cluster node remove-remote", "cluster node delete-remote")
def remove_remote(cib: Cib, given: Invocation) -> None:
    for one in _meant(cib, needed(given, 0, "the node"), "server"):
        if resources.is_remote_node(one):
            removal.delete(cib, one)


@command("cluster node remove-guest", "cluster node delete-guest")
def remove_guest(cib: Cib, given: Invocation) -> None:
    node = needed(given, 0, "the node")
    for one in _meant(cib, node, "remote-node", "remote-addr"):
        cib.set_list(one, META, [implied(name, "", node.at) for name in _GUEST])


@command("cluster remote-node remove", "cluster remote-node delete")
def remove_old_guest(cib: Cib, given: Invocation) -> None:
    _note_old_form(cib, given, "remove-guest")
    remove_guest(cib, given)
    removal.remove_locations(cib, given.words[0].text)


def _meant(cib: Cib, node: Word, *settings: str) -> list[Element]:
    """The primitives with this id, or with this value of a setting."""
    naming = (one for one in cib.mentions(node.text) if one.get("name") in settings)
    owners = (cib.find(node.text), *(cib.parent(cib.parent(one)) for one in naming))
    found = list(dict.fromkeys(one for one in owners if one and one.tag == "primitive"))
    if not found:
        cib.notices.elsewhere.append(node.at)
    return found
