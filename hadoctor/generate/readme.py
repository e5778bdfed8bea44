"""Writes the README of a new cluster: the setup steps in order, each followed by a check."""

from __future__ import annotations

import re
import textwrap
from collections.abc import Iterator, Sequence

from hadoctor.command import mentioned, sh
from hadoctor.facts.node.fencing_setup import fence_test
from hadoctor.facts.node.shell import Shell
from hadoctor.finding import Reported
from hadoctor.generate.choices import Choice
from hadoctor.generate.description import NONE, Description, platform_of
from hadoctor.generate.firewall import replication_traffic
from hadoctor.generate.floating_ips import cloud_preparations
from hadoctor.generate.pacemaker_config import primitives
from hadoctor.generate.site_requests import services_toml
from hadoctor.model.pacemaker.services import catalogue_entry
from hadoctor.phrase import drain_command

NATIVE_TOOLS = Shell.NONE
"""Builds commands that use neither crmsh nor pcs, but Pacemaker's own tools. Every node has those tools,
while it may have only one of crmsh and pcs."""
MAINTENANCE = "maintenance-mode"
_HERE = "In this folder"
_EVERY_NODE = "On every node"
_WAIT_UNTIL_IDLE = "crm_resource --wait"


def readme(
    cluster: Description,
    deliberate_choices: Sequence[Choice],
    allowed: Sequence[Reported] = (),
    expected_codes: Sequence[str] = (),
) -> str:
    """Returns the README. `allowed` has the findings permitted by --allow, and `expected_codes` the codes
    that `diagnose` will report on the healthy cluster."""
    steps: list[Iterator[str]] = [
        *([_authkey_step()] if cluster.encrypted else []),
        _copy_step(cluster),
        _check_step(cluster),
        _stop_step(),
        _install_step(cluster),
        *(
            [_quorum_device_step(cluster, cluster.quorum_device.host)]
            if cluster.quorum_device
            else []
        ),
        _resources_step(cluster),
        _test_step(cluster, expected_codes),
    ]
    lines = [f"# Cluster {cluster.name}: {', '.join(node.name for node in cluster.nodes)}", ""]
    lines += [*_preface(cluster), *_preparations(cluster)]
    for number, step in enumerate(steps, 1):
        first_line, *other_lines = step
        lines += [f"{number}. {first_line}", *(f"   {line}".rstrip() for line in other_lines), ""]
    lines += [*_choices_section(deliberate_choices, allowed), *_LATER_CHANGES]
    return re.sub(r"\n{3,}", "\n\n", "\n".join([*lines, ""]))


def _preface(cluster: Description) -> Iterator[str]:
    if cluster.corosync_2:
        yield "These files are for corosync 2.4, as in SLES 15. They don't work with corosync 3."
        yield ""
    elif cluster.distribution == "suse":
        yield "These files need corosync 3, and so SLES 16. For SLES 15, set"
        yield '`distribution = "sles15"` in cluster.toml and generate them again.'
        yield ""
    yield "Every node needs corosync, pacemaker, crmsh or pcs, and the agents of the resources"
    yield f"({', '.join(_agents(cluster))})."
    yield "`hadoctor generate` made these files from cluster.toml. To change them, edit cluster.toml"
    yield "and run it again. Follow the steps as root, and finish each on all nodes before the next."
    yield ""


def _preparations(cluster: Description) -> Iterator[str]:
    items = [
        *(cluster.workload.preparations if cluster.workload else ()),
        *cloud_preparations(cluster),
    ]
    if not items:
        return
    if platform_of(cluster.fencing) != NONE:
        items.append(
            f"Give {cluster.fencing.agent} on every node the permission to stop and start all nodes."
        )
    elif cluster.fencing.agent == "fence_sbd":
        items.append("Set up the SBD disks and a watchdog, and enable sbd.service on every node.")
    yield from (
        "## Prepare outside the cluster",
        "",
        "The files in this folder do none of this.",
        "",
    )
    for item in items:
        first_line, *other_lines = _wrap(item)
        yield from (f"* {first_line}", *(f"  {line}" for line in other_lines))
    yield from ("", "## Set up the cluster", "")


def _wrap(text: str) -> list[str]:
    """Wraps a text, but keeps each command on one line so that it can be copied."""
    # Spaces within backticks temporarily become NUL characters, at which textwrap does not break.
    protected = re.sub(r"`[^`]*`", lambda command: command[0].replace(" ", "\0"), text)
    lines = textwrap.wrap(protected, 100, break_long_words=False, break_on_hyphens=False)
    return [line.replace("\0", " ") for line in lines]


def _agents(cluster: Description) -> list[str]:
    agents = [
        primitive.agent
        for primitive in primitives(cluster)
        if not primitive.agent.startswith("stonith:")
    ]
    if cluster.has_fencing:
        agents.append(cluster.fencing.agent)
    return list(dict.fromkeys(agents)) or ["none yet"]


def _commands(place: str, *commands: str) -> Iterator[str]:
    """Yields a block of commands, after a line that says where to type them."""
    yield from ("", f"{place}:", "", "```sh", *commands, "```", "")


def _run_scripts(cluster: Description, option: str = "") -> Iterator[str]:
    commands = (f"sh install-{node.name}.sh{option}  # on {node.name}" for node in cluster.nodes)
    return _commands("On each node, its own line", *commands)


def _wait_for_nodes(count: int) -> str:
    """Returns a command that waits until Pacemaker has this many members, for five minutes at most."""
    joined = '$(cibadmin -Q -o status | grep -c "node_state.* join=.member")'
    return f"timeout 300 sh -c 'until [ {joined} = {count} ]; do sleep 1; done'"


def _node_folder(cluster: Description) -> str:
    return f"/root/hadoctor-{cluster.name}"


def _authkey_step() -> Iterator[str]:
    yield "Create the key, unless this folder has it already. Anyone who has it can join the cluster."
    yield "Skip this step if the nodes already share an /etc/corosync/authkey that you want to keep."
    yield from _commands(
        _HERE, "test -e authkey || (umask 277; head -c 256 /dev/urandom > authkey)"
    )


def _copy_step(cluster: Description) -> Iterator[str]:
    folder = _node_folder(cluster)
    yield f"Copy this folder to {folder} on every node, for example with ssh."
    # The name of a cluster has no characters that the remote shell would interpret.
    unpack = f"mkdir -p {folder} && tar -xof - -C {folder}"
    logins = (f"root@{node.addresses[0]}" for node in cluster.nodes)
    yield from _commands(_HERE, *(sh("tar -cf - . | ssh {} {}", login, unpack) for login in logins))


def _check_step(cluster: Description) -> Iterator[str]:
    yield "Check the copies and the nodes. This changes nothing. Stay in that folder for the other steps."
    enter = sh("cd {}", _node_folder(cluster))
    yield from _commands(_EVERY_NODE, enter, "sha256sum --check --quiet SHA256SUMS")
    yield from _run_scripts(cluster, " --check")


def _stop_step() -> Iterator[str]:
    yield "Stop any cluster that runs on the nodes. Debian and Ubuntu start a sample cluster when they"
    yield "install corosync. If yours has resources that must keep running, first run"
    yield f"`{mentioned(NATIVE_TOOLS.set_property(MAINTENANCE, 'true'))}`."
    yield from _commands(_EVERY_NODE, "systemctl stop pacemaker corosync")


def _install_step(cluster: Description) -> Iterator[str]:
    yield "Install the files and start the cluster. The script asks before each change, keeps a copy of"
    yield "what it replaces, and can be run again."
    if cluster.firewall != NONE:
        yield f"The firewall ({cluster.firewall}) accepts cluster traffic only from the nodes."
        yield f"Open to everyone: {', '.join(cluster.open_ports) or 'nothing'}."
        if cluster.workload:
            ports = dict.fromkeys(f"tcp/{flow.ports('-')}" for flow in replication_traffic(cluster))
            yield f"Open between the nodes' addresses in cluster.toml: {', '.join(ports)}."
        if cluster.all_floating_ips:
            yield "If clients need other ports, add them to host.open in cluster.toml."
        if not cluster.pcsd:
            yield "To manage the cluster with pcs, set host.pcsd = true: it needs tcp/2224 between the nodes."
    yield from _run_scripts(cluster)
    yield "Wait until all nodes are online, which takes about half a minute."
    noun = "ring" if cluster.corosync_2 else "link"
    links = (
        f"{cluster.link_count} {noun}s"
        if cluster.link_count > 1
        else f"{cluster.link_count} {noun}"
    )
    yield from _commands(
        f"On {cluster.nodes[0].name}",
        _wait_for_nodes(len(cluster.nodes)),
        f"corosync-quorumtool -s  # Nodes: {len(cluster.nodes)}, Quorate: Yes",
        f"corosync-cfgtool -s  # {links}, active with no faults"
        if cluster.corosync_2
        else f"corosync-cfgtool -n  # {links} to each other node, enabled connected",
        *(["corosync-cmapctl totem.crypto_cipher  # aes256"] if cluster.encrypted else []),
    )
    if cluster.encrypted:
        yield "The key is now in /etc/corosync. Delete its copies, also the one in the original folder."
        yield from _commands(_EVERY_NODE, sh("rm -f {}", f"{_node_folder(cluster)}/authkey"))


def _quorum_device_step(cluster: Description, host: str) -> Iterator[str]:
    yield f"For the quorum device, run corosync-qnetd on {host} and open tcp/5403 there. Then create the"
    yield "certificates, which connects to all hosts as root, by ssh. The scripts start corosync-qdevice."
    names = [node.name for node in cluster.nodes]
    certify = sh("corosync-qdevice-net-certutil -Q -n {} {} {}", cluster.name, host, names)
    yield from _commands(f"On {names[0]}", certify)
    yield from _run_scripts(cluster)
    yield from _commands(_EVERY_NODE, "corosync-qdevice-tool -s  # State: Connected")


def _stop_services(cluster: Description) -> Iterator[str]:
    """Yields the commands that stop the services outside the cluster."""
    for service in cluster.services:
        if service.unit:
            yield sh("systemctl stop -- {}", service.unit)
        elif entry := catalogue_entry(service.agent):
            # An OCF agent starts the service without its unit, whose name depends on the distribution.
            disable = "if systemctl cat {} >/dev/null 2>&1; then systemctl disable --now {}; fi"
            yield from (sh(disable, unit, unit) for unit in entry.units)


def _resources_step(cluster: Description) -> Iterator[str]:
    if stops := dict.fromkeys(_stop_services(cluster)):
        yield "Stop the services, as the cluster will start them."
        yield from _commands(_EVERY_NODE, *stops)
    yield "Load the resources, and end the maintenance mode in case you have set it."
    yield from _commands(
        f"On {cluster.nodes[0].name}",
        "crm configure load update cluster.crm  # with pcs: sh cluster.pcs.sh",
        NATIVE_TOOLS.set_property(MAINTENANCE, "false"),
        _WAIT_UNTIL_IDLE,
        "crm_mon --one-shot --inactive",
    )
    healthy = cluster.workload.healthy_status if cluster.workload else "everything `Started`"
    yield from _wrap(f"Check: crm_mon shows {healthy}, and no failed actions.")
    for floating in cluster.all_floating_ips:
        show = sh("ip address show to {}", str(floating.address))
        yield f"`{mentioned(show)}` prints a line on the node that has {floating.name}."


def _test_step(cluster: Description, expected_codes: Sequence[str]) -> Iterator[str]:
    exceptions = f" but {', '.join(expected_codes)}" if expected_codes else ""
    yield f"Test it before you need it. `hadoctor diagnose` on every node finds nothing{exceptions}."
    first, last = cluster.nodes[0].name, cluster.nodes[-1].name
    tests = ["hadoctor diagnose"]
    ignore = ("--ignore", ",".join(expected_codes)) if expected_codes else ()
    if services_toml(cluster):
        yield "To have it log in to the database as a client does, follow the comments in services.toml."
    if cluster.workload:
        yield from _wrap(cluster.workload.takeover_advice)
        yield from _wrap(
            f"`{mentioned(drain_command('NODE', ignore))}` moves everything off a node, if the other"
            " nodes can take over. It prints the command that brings the node back online."
        )
    elif cluster.floating_ips:
        yield "The drill puts a node on standby, measures the outage, and brings it back online."
        # With several addresses, which may be on different nodes, `hadoctor drill` has to be told the node.
        node = [first] if len(cluster.floating_ips) > 1 else []
        tests.append(sh("hadoctor drill {} {}", node, ignore))
    yield from _commands(f"On {first}", *tests)
    if cluster.has_fencing:
        yield f"Test the fencing. **This reboots {last},** once its services work on another node."
        yield from _commands(f"On {first}", fence_test(last, ignore))
        (online,) = NATIVE_TOOLS.end_transient(last, "standby")
        yield "Check: the right machine reboots, and comes back online. Repeat this for each node."
        yield f"If {last} does not reboot, take it out of standby:"
        yield f"`{mentioned(online)}`"


def _choices_section(
    deliberate_choices: Sequence[Choice], allowed: Sequence[Reported]
) -> Iterator[str]:
    if not deliberate_choices and not allowed:
        return
    yield "## Deliberate choices and their consequences"
    yield ""
    for choice in deliberate_choices:
        yield f"* {choice.setting}: {choice.consequences} ({', '.join(sorted(choice.codes))})."
    for reported in allowed:
        why = f": {reported.finding.why}" if reported.finding.why else ""
        yield f"* --allow {reported.code}: {reported.finding.message}{why}."
    yield ""
    if any("FEN001" in choice.codes for choice in deliberate_choices):
        yield "Without fencing, a lost node may still write. Get a fence device and add it to cluster.toml"
        yield "before the cluster has data that matters."
        yield ""


_LATER_CHANGES = (
    "## Later changes",
    "",
    "To change corosync.conf, edit cluster.toml and generate again into this folder, which also increases",
    "config_version. Copy the new corosync.conf to /etc/corosync on all nodes, and run",
    "`corosync-cfgtool -R` on one of them. To change resources, load the new cluster.crm. Resources that are",
    "no longer in it stay in the cluster until you delete them.",
    "",
    "A new node needs more: the firewalls of all nodes must admit it, and it needs the key, a fence device",
    "and the services' files. The services must be stopped and disabled there before it joins. Follow",
    '"Add or replace a node" in hadoctor\'s manual (docs/nodes.md), and add the node to cluster.toml too.',
)
