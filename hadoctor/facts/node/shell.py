"""Pacemaker commands for the installed shell: crm, pcs or Pacemaker's own tools. Rules and
procedures take all such commands from here.

A shell is only used where all its versions accept one syntax, and none has deprecated it. Otherwise the
command is one of Pacemaker's own tools."""

from __future__ import annotations

import re
from collections.abc import Iterator
from enum import Enum

from hadoctor.command import Command, is_plain, joined, sh
from hadoctor.facts import Unknown
from hadoctor.facts.node.identity import Identity
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.syntax.xml_output import VALUE_ESCAPES


class Shell(Enum):
    """A cluster shell. Each method returns the text of a command for the user, and runs nothing."""

    CRM = "crm"
    PCS = "pcs"
    NONE = "none"
    """Pacemaker's own tools, which every node has."""

    def _command(self, *words: str, tools: str, crm: str = "", pcs: str = "") -> Command:
        """Returns the template for this shell, with `words` filled in by `sh`.

        A shell without a suitable command falls back to Pacemaker's `tools`. So do unusual names, because
        crm splits its arguments again and passes them to a system shell."""
        template = {Shell.CRM: crm, Shell.PCS: pcs}.get(self) if all(map(is_plain, words)) else ""
        return sh(template or tools, *words)

    @property
    def show(self) -> Command:
        """Prints the configuration."""
        return self._command(crm="crm configure show", pcs="pcs config", tools="cibadmin --query")

    @property
    def edit(self) -> Command:
        """Opens the configuration as XML in an editor, and applies all changes at once."""
        return self._command(
            crm="crm configure edit xml",
            pcs="EDITOR=${EDITOR:-vi} pcs cluster edit --config",
            tools="cibadmin --query --scope configuration | install -m 600 /dev/stdin ~/cib-edit.xml"
            " && ${EDITOR:-vi} ~/cib-edit.xml"
            " && cibadmin --replace --scope configuration --xml-file ~/cib-edit.xml"
            " && rm ~/cib-edit.xml",
        )

    def set_property(self, name: str, value: str) -> Command:
        return self._command(
            name,
            value,
            crm="crm configure property {}={}",
            pcs="pcs property set {}={}",
            tools="crm_attribute --name {} --update {}",
        )

    def delete_property(self, name: str) -> Command:
        """Deletes a cluster property with Pacemaker's tools. crmsh has no command for this, and pcs rejects
        names that it does not know."""
        return self._command(name, tools="crm_attribute --name {} --delete")

    def set_meta(self, resource: str, name: str, value: str) -> Command:
        return self._command(
            resource,
            name,
            value,
            crm="crm resource meta {} set {} {}",
            pcs="pcs resource meta {} {}={}",
            tools="crm_resource --resource {} --meta --set-parameter {} --parameter-value {}",
        )

    def set_fence_parameter(self, device: str, name: str, value: str) -> Command:
        return self._command(
            *(device, name, value),
            crm="crm resource param {} set {} {}",
            pcs="pcs stonith update {} {}={}",
            tools="crm_resource --resource {} --set-parameter {} --parameter-value {}",
        )

    def delete_fence_parameter(self, device: str, name: str) -> Command:
        return self._command(
            *(device, name),
            crm="crm resource param {} delete {}",
            pcs="pcs stonith update {} {}=",
            tools="crm_resource --resource {} --delete-parameter {}",
        )

    def delete_meta(self, resource: str, name: str) -> Command:
        return self._command(
            resource,
            name,
            crm="crm resource meta {} delete {}",
            pcs="pcs resource meta {} {}=",
            tools="crm_resource --resource {} --meta --delete-parameter {}",
        )

    def delete_constraint(self, constraint: str) -> Command:
        if self is not Shell.NONE and is_plain(constraint):
            return self._command(
                constraint, crm="crm configure delete {}", pcs="pcs constraint remove {}", tools=""
            )
        # XPath has no escape for a quotation mark, so an ID that contains one is assembled with concat().
        parts = [f'"{part}"' for part in constraint.split('"')]
        text = "concat(" + """, '"', """.join(parts) + ")" if parts[1:] else parts[0]
        return sh("cibadmin --delete --xpath {}", f"//constraints/*[@id={text}]")

    def clear_move(self, resource: str) -> Command:
        """Removes the constraints that a move or a ban has left."""
        return self._command(
            resource,
            crm="crm resource clear {}",
            pcs="pcs resource clear {}",
            tools="crm_resource --clear --resource {}",
        )

    def ban(self, resource: str, node: str) -> Command:
        """Keeps a resource off a node."""
        return self._command(
            resource,
            node,
            pcs="pcs resource ban {} {}",
            tools="crm_resource --ban --resource {} --node {}",
        )

    def end_ban(self, resource: str, node: str) -> Command:
        return self._command(
            resource,
            node,
            pcs="pcs resource clear {} {}",
            tools="crm_resource --clear --resource {} --node {}",
        )

    def start(self, resource: str) -> Command:
        """Ends `target-role=Stopped`. pcs removes the setting, so that a default applies."""
        return self._command(
            resource,
            crm="crm resource start {}",
            pcs="pcs resource enable {}",
            tools="crm_resource --resource {} --meta --set-parameter target-role --parameter-value Started",
        )

    def manage(self, resource: str) -> Command:
        """Ends `is-managed=false`. As with `start`, pcs removes the setting."""
        return self._command(
            resource,
            crm="crm resource manage {}",
            pcs="pcs resource manage {}",
            tools="crm_resource --resource {} --meta --set-parameter is-managed --parameter-value true",
        )

    def cleanup(self, resource: str, node: str) -> Command:
        """Clears failures. pcs is not used, as the way to give it the node depends on its version."""
        return self._command(
            resource,
            node,
            crm="crm resource cleanup {} {}",
            tools="crm_resource --cleanup --resource {} --node {}",
        )

    def move(self, resource: str, node: str) -> Command:
        """Moves a resource and leaves a constraint behind. pcs is not used, as it depends on its release
        whether `pcs resource move` leaves one."""
        return self._command(
            resource,
            node,
            crm="crm resource move {} {}",
            tools="crm_resource --move --resource {} --node {}",
        )

    def locate(self, resource: str, node: str, score: str, *, promoted: bool = False) -> Command:
        """Adds a location constraint. One for the promoted role uses cibadmin, as the shells' names for
        that role depend on their release. So does the syntax of the score in
        `pcs constraint location add`."""
        role = "promoted-" if promoted else ""
        id_ = re.sub(r"[^\w.-]", "_", f"{resource}-{role}on-{node}-{score}")
        is_usual = is_plain(resource) and is_plain(node) and "=" not in node
        if self is not Shell.NONE and not promoted and is_usual:
            return self._command(
                *(id_, resource, node, score),
                crm="crm configure location {0} {1} {3}: {2}",
                pcs="pcs constraint location {1} prefers {2}={3}",
                tools="",
            )
        attributes = {"id": id_, "rsc": resource, "node": node, "score": score}
        attributes |= {"role": "Master"} if promoted else {}
        text = " ".join(
            f'{name}="{value.translate(VALUE_ESCAPES)}"' for name, value in attributes.items()
        )
        return sh("cibadmin --create --scope constraints --xml-text {}", f"<rsc_location {text}/>")

    def node_attribute(self, node: str, name: str, value: str | None) -> Command:
        """Sets a permanent node attribute; a `value` of None removes it."""
        if value is None:
            return self._command(
                node,
                name,
                crm="crm node attribute {} delete {}",
                pcs="pcs node attribute {} {}=",
                tools="crm_attribute --node {} --name {} --delete",
            )
        return self._command(
            *(node, name, value),
            crm="crm node attribute {} set {} {}",
            pcs="pcs node attribute {} {}={}",
            tools="crm_attribute --node {} --name {} --update {}",
        )

    def capacity(self, node: str, name: str, amount: str) -> Command:
        """Sets a utilization attribute of a node."""
        return self._command(
            *(node, name, amount),
            crm="crm node utilization {} set {} {}",
            pcs="pcs node utilization {} {}={}",
            tools="crm_attribute --utilization --node {} --name {} --update {}",
        )

    @property
    def stop_here(self) -> Command:
        """Stops the cluster on the node where it is typed. `crm cluster stop` and `crm cluster start` are
        avoided, because they need ssh for root even on their own node."""
        return self._command(pcs="pcs cluster stop", tools="systemctl stop pacemaker corosync")

    def start_here(self, *, has_qdevice: bool) -> Command:
        """Starts the cluster on the node where it is typed, unless it is running."""
        if has_qdevice:
            return self._command(
                pcs="pcs cluster start", tools="systemctl start corosync-qdevice pacemaker"
            )
        return self._command(pcs="pcs cluster start", tools="systemctl start pacemaker")

    def end_node_maintenance(self, node: str) -> Command:
        """Ends the maintenance of a node. crmsh has deprecated `crm node ready`, and its older versions lack
        the replacement."""
        return self._command(
            node,
            pcs="pcs node unmaintenance {}",
            tools="crm_attribute --node {} --name maintenance --delete",
        )

    def standby(self, node: str) -> Command:
        """Returns `standby_commands` as one line."""
        return joined(" && ", self.standby_commands(node))

    def standby_commands(self, node: str) -> Iterator[Command]:
        """Moves all resources away from a node. `crm node standby` and `crm node online` are not used,
        because they succeed without doing anything if they cannot ping the node's name. A transient
        `standby=off` would override the new value, so it is removed."""
        yield self._command(
            node, pcs="pcs node standby {}", tools="crm_standby --node {} --update on"
        )
        yield from self.end_transient(node, "standby")

    def online(self, node: str) -> Command:
        """Ends `standby`."""
        return self._command(
            node,
            pcs="pcs node unstandby {}",
            tools="crm_standby --node {} --delete",
        )

    def end_transient(self, node: str, state: str) -> tuple[Command, ...]:
        """Ends a standby or maintenance that lasts until Pacemaker restarts. `pcs node unstandby`
        and `crm node ready` succeed without ending it. crmsh writes its standby directly into the CIB, where
        pacemaker-attrd does not know it, so `crm_attribute` alone does not end that one."""
        command = sh("crm_attribute --node {} --name {} --lifetime reboot --delete", node, state)
        if self is not Shell.CRM or state != "standby" or not is_plain(node):
            return (command,)
        xpath = f'//node_state[@uname="{node}"]//nvpair[@name="standby"]'
        return command, sh("cibadmin --delete --xpath {}", xpath)

    def forget_node(self, node: str) -> Command:
        """Removes a node that corosync no longer has from Pacemaker. In newer versions of crmsh,
        `crm node delete` is deprecated, and runs `crm cluster remove` instead."""
        return self._command(
            node,
            pcs="pcs cluster node clear {}",
            tools="crm_node --force --remove {}",
        )

    @property
    def describe_fence_agent(self) -> Command:
        """Lists the parameters of the fence agent with the placeholder AGENT."""
        return self._command(
            crm="crm ra info stonith:AGENT",
            pcs="pcs stonith describe AGENT",
            tools="crm_resource --show-metadata stonith:AGENT",
        )

    def new_fence_device(self, device: str, node: str) -> Command:
        """Creates a fence device for a node, with the placeholders AGENT and PARAMETERS. Pacemaker's tools
        have no such command, so crm stands in for them, and NODE for an unusual name."""
        crm = "crm configure primitive {} stonith:AGENT pcmk_host_list={} PARAMETERS op monitor interval=60s"
        return self._command(
            device,
            node if is_plain(node) else "NODE",
            pcs="pcs stonith create {} AGENT pcmk_host_list={} PARAMETERS",
            tools=crm,
        )


def shell_of(identity: Identity | Unknown, pacemaker: Pacemaker | None = None) -> Shell:
    """Returns the installed shell. If both are installed, that is pcs where it has set up the cluster, and
    otherwise the distribution's default. For files without a node, it returns pcs if `pacemaker` is written
    for pcs or by it, and otherwise crm."""
    if isinstance(identity, Unknown):
        return Shell.PCS if pacemaker and _is_from_pcs(pacemaker) else Shell.CRM
    if identity.pcs and identity.pcs_knows_hosts:
        return Shell.PCS
    default = Shell(identity.distribution.shell) if identity.distribution else Shell.CRM
    if identity.crmsh is None:
        return Shell.PCS if identity.pcs else Shell.NONE
    return default if identity.pcs else Shell.CRM


def _is_from_pcs(pacemaker: Pacemaker) -> bool:
    """In a CIB, pcs is recognised by the IDs of its operations, such as `vip-monitor-interval-10s`."""
    operations = (element for element in pacemaker.configuration.walk() if element.tag == "op")
    return pacemaker.notation.startswith("pcs") or (
        pacemaker.notation == "cib"
        and any("-interval-" in (operation.get("id") or "") for operation in operations)
    )
