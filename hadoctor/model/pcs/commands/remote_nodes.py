"""The pcs commands for remote nodes and guest nodes, which are resources in the configuration.

Each handler applies one command to a model of the CIB."""

from __future__ import annotations

from hadoctor.command import sh
from hadoctor.model.pcs import resources
from hadoctor.model.pcs.arguments import implied_setting, parse_pairs, sorted_by_name, span_of_words
from hadoctor.model.pcs.cib import Cib, OldForm
from hadoctor.model.pcs.commands import command
from hadoctor.model.pcs.resources import META
from hadoctor.syntax.element import Element
from hadoctor.syntax.pcs import Invocation, PcsPair, Word

_GUEST_ATTRIBUTES = ("remote-node", "remote-addr", "remote-port", "remote-connect-timeout")


@command("cluster node add-remote")
def add_remote(cib: Cib, invocation: Invocation) -> None:
    """Handles `add-remote NAME [ADDRESS]`, which is `add-remote ADDRESS [NAME]` in pcs 0.9."""
    first = invocation.words[0]
    second, settings = resources.parse_id_and_settings(invocation.words[1:])
    name, address = first, second or first
    if cib.targets.pcs.before("0.10"):
        name, address = address, name
    settings.parameters.append(implied_setting("server", address.text, address.at))
    resources.new_primitive(
        cib, invocation, name, resources.REMOTE_AGENT, settings, (second or first).at
    )


@command("cluster node add-guest")
def add_guest(cib: Cib, invocation: Invocation) -> None:
    resource, meta = _parse_guest(cib, invocation)
    if resource is not None:
        # Since 0.10, pcs sets `remote-addr` by default. It takes the address that the node was
        # authenticated with, which is usually its name.
        node = invocation.words[0]
        address = implied_setting("remote-addr", node.text, node.at)
        defaults = [address] if cib.targets.pcs.since("0.10") else []
        cib.set_list(resource, META, sorted_by_name([*defaults, *meta]), as_first_child=True)


@command("cluster remote-node add")
def add_old_guest(cib: Cib, invocation: Invocation) -> None:
    _record_old_form(cib, invocation, "add-guest")
    resource, meta = _parse_guest(cib, invocation)
    if resource is not None:
        cib.set_list(resource, META, meta)


def _parse_guest(cib: Cib, invocation: Invocation) -> tuple[Element | None, list[PcsPair]]:
    """Parses `NODE RESOURCE [NAME=VALUE]...`. Returns the primitive and the meta attributes that make it a
    guest node."""
    name, node = invocation.words[1], invocation.words[0]
    meta = [implied_setting("remote-node", node.text, node.at), *parse_pairs(invocation.words[2:])]
    return cib.resource_named(name, "primitive"), meta


def _record_old_form(cib: Cib, invocation: Invocation, verb: str) -> None:
    at, replacement = (
        span_of_words(invocation.name[1], invocation.name),
        f"node {verb}",
    )
    old = OldForm(
        at, "'pcs cluster remote-node'", "0.10", sh("pcs cluster node {}", verb), replacement
    )
    cib.notices.old_forms.append(old)


@command("cluster node remove-remote", "cluster node delete-remote")
def remove_remote(cib: Cib, invocation: Invocation) -> None:
    for primitive in _find_node_resources(cib, invocation.words[0], "server"):
        if resources.is_remote_node(primitive):
            resources.delete(cib, primitive)


@command("cluster node remove-guest", "cluster node delete-guest")
def remove_guest(cib: Cib, invocation: Invocation) -> None:
    node = invocation.words[0]
    for primitive in _find_node_resources(cib, node, "remote-node", "remote-addr"):
        cib.set_list(
            primitive, META, [implied_setting(name, "", node.at) for name in _GUEST_ATTRIBUTES]
        )


@command("cluster remote-node remove", "cluster remote-node delete")
def remove_old_guest(cib: Cib, invocation: Invocation) -> None:
    _record_old_form(cib, invocation, "remove-guest")
    remove_guest(cib, invocation)
    resources.remove_locations(cib, invocation.words[0].text)


def _find_node_resources(cib: Cib, node: Word, *settings: str) -> list[Element]:
    """Returns the primitives that have the node's name as their id, or as the value of one of the
    `settings`."""
    nvpairs = (
        referrer for referrer in cib.references_to(node.text) if referrer.get("name") in settings
    )
    # The grandparent of an nvpair is the resource that owns its list.
    owners = (cib.find(node.text), *(cib.parent(cib.parent(nvpair)) for nvpair in nvpairs))
    primitives = list(
        dict.fromkeys(owner for owner in owners if owner and owner.tag == "primitive")
    )
    if not primitives:
        cib.notices.undefined_names.append(node.at)
    return primitives
