"""Links changes to the failures that follow them, for both `diagnose` and `history`.

A change has effects, and the failing part depends on some things. The two are linked only if these overlap,
and the change came shortly before the failure. Timing alone links nothing."""

from __future__ import annotations

import re
from collections.abc import Iterable, Sequence
from enum import Flag, auto
from functools import reduce
from operator import or_
from typing import TYPE_CHECKING

from hadoctor.condition import Condition
from hadoctor.facts.node.changes import Change, ChangeTopic, NodeChangeKind, topic_of

if TYPE_CHECKING:
    from hadoctor.diagnosis.history.sudo_commands import SudoCommand
    from hadoctor.model.pacemaker.resources import Resource

COMMAND_DELAY = 15.0
"""The maximum seconds from a command to its effect."""


class Effect(Flag):
    """What a change touches or does."""

    NONE = 0
    FIREWALL = auto()
    NETWORK = auto()
    NAMES = auto()
    """The resolution of host names."""
    COROSYNC = auto()
    QUORUM_DEVICE = auto()
    PACEMAKER = auto()
    FENCING = auto()
    AGENTS = auto()
    CIB = auto()
    STORAGE = auto()
    ACCOUNTS = auto()
    CLOCK = auto()
    HOST = auto()
    """The kernel's settings, limits and security modules, which apply to every process."""
    STOPS_NODE = auto()
    """Stops or restarts the host or its cluster software in an orderly way."""
    KILLS_DAEMON = auto()
    RESETS_HOST = auto()
    FENCES_NODE = auto()
    STOPS_SERVICE = auto()
    """Stops a process, or removes something that one may depend on."""

    CONNECTIVITY = FIREWALL | NETWORK


_EFFECTS_BY_TOPIC = {
    ChangeTopic.COROSYNC: (
        (r"qnetd", Effect.NONE),
        (r"qdevice", Effect.QUORUM_DEVICE),
        (r"uidgid\.d", Effect.PACEMAKER),
    ),
    ChangeTopic.PACEMAKER: (
        (r"\b(?:pcsd?|crmsh)\b", Effect.NONE),
        (r"sbd|watchdog|fence|stonith", Effect.FENCING),
        (r"resource-agents|ocf\b", Effect.AGENTS),
    ),
    ChangeTopic.NETWORK: ((r"hosts|hostname|resolv|nsswitch|gai\.conf", Effect.NAMES),),
    ChangeTopic.HOST: (
        (r"(?:passwd|group)$", Effect.ACCOUNTS),
        (r"chrony|ntp|time", Effect.CLOCK),
    ),
}
"""The names within a topic that have a narrower effect than the topic. No daemon on a node reads the files
of qnetd, pcs or crmsh, and uidgid.d only says which local users may connect to corosync."""
_SHELLS = ("pcs", "crm")
_SHELL_CHANGES = (
    "move ban migrate relocate clear unmigrate unmove update set unset create delete remove add"
    " disable enable stop start restart standby unstandby online cleanup refresh edit load cib-push"
    " prefers avoids meta param promote demote manage ready maintenance unmaintenance grant revoke"
    " primitive group ungroup clone colocation order location property rsc_defaults"
)
_COMMANDS = (
    (Effect.CIB, " ".join(_SHELLS), _SHELL_CHANGES, "show config help"),
    (
        Effect.CIB,
        "cibadmin booth attrd_updater crm_resource crm_attribute crm_standby crm_ticket crm_shadow",
        "",
        "status list --help --version --query -Q -G --locate -W --list -L --why --wait",
    ),
    (
        Effect.FIREWALL,
        "nft iptables ip6tables iptables-nft iptables-legacy ufw firewall-cmd",
        "-A -I -P -f add insert enable reload deny --reload",
        "",
    ),
    (Effect.FIREWALL, "iptables-restore", "", ""),
    (
        Effect.NETWORK,
        "ip tc nmcli netplan ifconfig networkctl",
        "down del delete flush add replace set apply disconnect",
        "",
    ),
    (Effect.NETWORK, "ifdown ifreload", "", ""),
    (Effect.STOPS_NODE, "apt apt-get dpkg dnf yum zypper needrestart", "", ""),
    (Effect.STOPS_NODE, "corosync-cfgtool", "-H", ""),
    (Effect.FENCES_NODE, " ".join(_SHELLS), "fence", ""),
    (Effect.STOPS_SERVICE, "kill pkill killall umount ifdown", "", ""),
    (
        Effect.STOPS_SERVICE,
        "systemctl service ip nmcli docker podman virsh drbdadm"
        " pg_ctl pg_ctlcluster mysqladmin apachectl",
        "stop kill restart del delete flush down destroy shutdown",
        "",
    ),
)
"""Each effect with the programs that can have it, the words of which a command line needs one (if any), and
the words that make it harmless."""
_MODIFYING_WORDS = {
    *"start stop restart reload kill mask disable isolate rm mv cp ln chmod chown chgrp chattr"
    " truncate pkill killall umount setenforce modprobe set-time set-hostname makestep usermod"
    " userdel groupmod groupdel lvchange vgchange lvremove vgremove -w -R -H".split()
}
"""Words that show that a command changes the unit, file or setting that it names."""
_CLUSTER_DAEMONS = ("corosync", "pacemaker", "sbd")
_POWER_COMMANDS = {"reboot", "shutdown", "poweroff", "halt"}


def effects_of_name(name: str) -> Effect:
    """Returns the effects of a change to a file, unit or package."""
    topic = topic_of(name)
    narrower = (
        effect for pattern, effect in _EFFECTS_BY_TOPIC.get(topic, ()) if re.search(pattern, name)
    )
    return next(narrower, _effect_of_topic(topic))


def _effect_of_topic(topic: ChangeTopic) -> Effect:
    return Effect.NONE if topic is ChangeTopic.OTHER else Effect[topic.name]


def effects_of_command(line: str) -> Effect:
    """Returns the effects of a command line whose first word is the name of its program."""
    tool, *arguments = line.split() or [""]
    words = set(line.replace("=", " ").split())
    effects = _union(
        effect
        for effect, tools, needed, harmless in _COMMANDS
        if tool in tools.split()
        and (not needed or words.intersection(needed.split()))
        and words.isdisjoint(harmless.split())
    )
    names_daemon = any(word.startswith(_CLUSTER_DAEMONS) for word in (tool, *arguments))
    stops = words & {"stop", "restart"} and (names_daemon or _is_cluster_command(line))
    if stops or _POWER_COMMANDS & {tool, *arguments[:1]}:
        effects |= Effect.STOPS_NODE
    if names_daemon and (tool in ("pkill", "killall") or "kill" in (tool, *arguments[:1])):
        effects |= Effect.KILLS_DAEMON
    if "sysrq-trigger" in line or (_POWER_COMMANDS & words and {"-f", "-ff"} & words):
        effects |= Effect.RESETS_HOST
    # Setting the node attribute `terminate` also requests fencing.
    if "terminate" in arguments or (
        tool == "stonith_admin" and re.search(r" (?:-B|-F|--reboot|--fence)", line)
    ):
        effects |= Effect.FENCES_NODE
    return effects


def _is_cluster_command(line: str) -> bool:
    """Returns whether a command line is one of pcs or crm that can name other nodes."""
    return line.partition(" ")[0] in _SHELLS and "cluster" in line.split()


def is_modifying_command(line: str) -> bool:
    """Returns whether a command line may change the cluster, the network or the host."""
    return bool(effects_of_command(line) or _MODIFYING_WORDS.intersection(line.split()))


def effects_of_change(change: Change) -> Effect:
    """Returns the effects of a change, apart from those on the resources that it is `about`."""
    match change.kind:
        case NodeChangeKind.CIB:
            return Effect.CIB
        case NodeChangeKind.BOOT:
            return Effect.STOPS_NODE | Effect.HOST
        case NodeChangeKind.SETTING:
            return _effect_of_topic(change.topic)
        case NodeChangeKind.COMMAND:
            effects = effects_of_command(change.name)
            if effects & ~Effect.STOPS_SERVICE:
                return effects
            return effects | _union(map(effects_of_name, change.name.split()))
    effects = effects_of_name(change.name)
    # Packages add accounts all the time, and a new one changes nothing for the others.
    only_added = change.details and all(line.startswith("+") for line in change.details)
    return Effect.NONE if effects is Effect.ACCOUNTS and only_added else effects


_DAEMON = Effect.HOST | Effect.STOPS_NODE | Effect.KILLS_DAEMON
_PACKETS = Effect.CONNECTIVITY | Effect.NAMES | Effect.COROSYNC | Effect.HOST
MEMBERSHIP_CONDITIONS = (
    Condition.NO_RING
    | Condition.NODE_ABSENT
    | Condition.NO_QUORUM
    | Condition.PACKETS_REJECTED
    | Condition.NODE_UNCLEAN
)
LINK_CONDITIONS = (
    Condition.LINK_DOWN
    | Condition.PACKETS_LOST
    | Condition.LARGE_PACKETS_LOST
    | Condition.RING_UNSTABLE
)
_DEPENDENCIES = {
    Condition.CUT_OFF | LINK_CONDITIONS: _PACKETS,
    MEMBERSHIP_CONDITIONS | Condition.RING_UNSTABLE | Condition.FENCED: (
        _PACKETS | _DAEMON | Effect.RESETS_HOST | Effect.FENCES_NODE
    ),
    Condition.COROSYNC_DOWN
    | Condition.COROSYNC_HANGS
    | Condition.COROSYNC_SILENT
    | Condition.COROSYNC_LOST
    | Condition.DAEMON_KILLED: _DAEMON | Effect.COROSYNC | Effect.NAMES | Effect.NETWORK,
    Condition.STALE_SETTINGS: Effect.COROSYNC,
    Condition.QDEVICE_LOST: _PACKETS | Effect.QUORUM_DEVICE | Effect.CLOCK,
    Condition.PACEMAKER_DOWN
    | Condition.PACEMAKER_FAILING
    | Condition.PACEMAKER_HANGS
    | Condition.NO_DC
    | Condition.NOT_JOINED: _DAEMON | Effect.PACEMAKER | Effect.FENCING | Effect.ACCOUNTS,
    Condition.SBD_DOWN: _DAEMON | Effect.FENCING | Effect.STORAGE,
    Condition.FENCING_BROKEN: Effect.FENCING | Effect.CIB | Effect.CONNECTIVITY | Effect.NAMES,
    Condition.STANDBY | Condition.MAINTENANCE | Condition.RESOURCE_STOPPED: Effect.CIB,
    Condition.DIVERGING: Effect.CONNECTIVITY | Effect.STORAGE,
}
"""For each group of conditions, the effects that can bring them about."""
_ANY_RESOURCE = (
    Effect.AGENTS | Effect.HOST | Effect.NAMES | Effect.ACCOUNTS | Effect.STOPS_SERVICE | Effect.CIB
)
_AGENT_DEPENDENCIES = {
    Effect.CONNECTIVITY: r"ip(?:addr|src|v6)|[-_]ip|vip|ping|route|ethmon|iface|portblock|-lb|remote"
    r"|booth|iscsi|drbd|nfs|filesystem|galera|haproxy|nginx|apache|^fence_",
    Effect.STORAGE: r"filesystem|lvm|raid|iscsi|drbd|nfs|exportfs|zfs|crypt|virtualdomain|controld"
    r"|scsi|mpath|sbd|persist",
}
"""The agents that depend on more than any resource does, as patterns for their names."""


def dependencies(conditions: Condition, resources: Sequence[Resource]) -> Effect:
    """Returns the effects that can bring about these conditions. `resources` are the primitives that have
    failed; if they are unknown, they may depend on anything that some agent does."""
    effects = _union(effect for known, effect in _DEPENDENCIES.items() if conditions & known)
    if not conditions & (Condition.RESOURCE_FAULTY | Condition.FENCE_DEVICE_FAILED):
        return effects
    agents = [resource.agent.type.lower() for resource in resources if resource.agent]
    effects |= _ANY_RESOURCE | _union(
        effect
        for effect, pattern in _AGENT_DEPENDENCIES.items()
        if not agents or any(re.search(pattern, agent) for agent in agents)
    )
    replicates = any(resource.promotable for resource in resources)
    return effects | Effect.CONNECTIVITY if replicates else effects


def last_command(
    commands: Sequence[SudoCommand], effect: Effect, node: str = ""
) -> SudoCommand | None:
    """Returns the last of these commands that has the effect on `node`, or on any node if that is empty."""
    return next(
        (
            command
            for command in reversed(commands)
            if effects_of_command(command.text) & effect
            and (not node or _reaches(command, effect, node))
        ),
        None,
    )


def _reaches(command: SudoCommand, effect: Effect, node: str) -> bool:
    if effect is not Effect.STOPS_NODE or not _is_cluster_command(command.text):
        return command.node == node
    # The nodes follow the first three words, as in `pcs cluster stop node1`.
    words = command.text.split()
    named_nodes = [word for word in words[3:] if not word.startswith("-")]
    return "--all" in words or node in (named_nodes or [command.node])


def _union(effects: Iterable[Effect]) -> Effect:
    return reduce(or_, effects, Effect.NONE)
