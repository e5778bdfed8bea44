"""Fencing: cluster properties about it, and the parameters that the fencer adds to every device."""

from __future__ import annotations

from hadoctor.model.pacemaker.option import Option, Place, Type


def _renamed(old: str, new: str, row: Option, release: str = "3.0.2") -> tuple[Option, ...]:
    """Returns the two rows of an option that `release` renamed. That release warns about the old name, and
    earlier releases ignore the new name."""
    current = row._replace(name=new, since=release, until="", legacy=(old,), legacy_warns=True)
    return row._replace(name=old, until=row.until or release), current._replace(renamed=release)


_ACTION = Option(Place.PROPERTY, "", Type.WORD, "how to fence a node", "reboot")

PROPERTIES: tuple[Option, ...] = (
    *_renamed(
        "stonith-enabled",
        "fencing-enabled",
        Option(
            Place.PROPERTY,
            "",
            Type.BOOLEAN,
            "fence nodes that are lost or cannot stop a resource",
            "true",
            note="with false, a lost node is assumed to be dead; if it still writes, data is corrupted",
        ),
    ),
    _ACTION._replace(name="stonith-action", words=("reboot", "off", "poweroff"), until="3.0"),
    *_renamed(
        "stonith-action",
        "fencing-action",
        _ACTION._replace(words=("reboot", "off"), since="3.0"),
    ),
    *_renamed(
        "stonith-timeout",
        "fencing-timeout",
        Option(
            Place.PROPERTY,
            "",
            Type.INTERVAL,
            "how long a fencing action may take unless the device has its own pcmk_ACTION_timeout",
            "60s",
        ),
    ),
    *_renamed(
        "stonith-max-attempts",
        "fencing-max-attempts",
        Option(
            Place.PROPERTY,
            "",
            Type.POSITIVE,
            "failed attempts before the cluster stops fencing a node for a while",
            "10",
        ),
    ),
    *_renamed(
        "stonith-watchdog-timeout",
        "fencing-watchdog-timeout",
        Option(
            Place.PROPERTY,
            "",
            Type.SIGNED_TIMEOUT,
            "after this time a lost node counts as reset by its watchdog; 0: never",
            "0",
            note="a negative time means twice the watchdog timeout of SBD; a positive one must be longer than"
            " that timeout",
        ),
    ),
    *_renamed(
        "fence-reaction",
        "fencing-reaction",
        Option(
            Place.PROPERTY,
            "",
            Type.WORD,
            "what a node does when it is notified of its own fencing",
            "stop",
            words=("stop", "panic"),
        ),
    ),
    Option(
        Place.PROPERTY,
        "startup-fencing",
        Type.BOOLEAN,
        "fence nodes that have not been seen since the start",
        "true",
        advanced=True,
        note="with false, nodes that were never seen are assumed to be dead",
    ),
    Option(
        Place.PROPERTY,
        "have-watchdog",
        Type.BOOLEAN,
        "whether SBD was running when Pacemaker started",
        "false",
        generated=True,
        note="set by Pacemaker; set by hand, it hides missing fencing",
    ),
    Option(
        Place.PROPERTY,
        "concurrent-fencing",
        Type.BOOLEAN,
        "fence several nodes at once",
        "false, or true if the packager chose so",
        until="3.0",
    ),
    Option(
        Place.PROPERTY,
        "concurrent-fencing",
        Type.BOOLEAN,
        "fence several nodes at once",
        "true",
        since="3.0",
        deprecated="3.0",
        note="3.0.2 warns if it is false",
    ),
    Option(
        Place.PROPERTY,
        "priority-fencing-delay",
        Type.INTERVAL,
        "after a split, wait before fencing the nodes whose resources have a higher priority",
        "0",
        note="at least twice pcmk_delay_base or pcmk_delay_max; needs resources with a priority",
    ),
    Option(
        Place.PROPERTY,
        "node-pending-timeout",
        Type.INTERVAL,
        "fence a node that has joined but is not ready within this time; 0: never",
        "0",
        since="2.1.7",
    ),
    Option(
        Place.PROPERTY,
        "fence-remote-without-quorum",
        Type.BOOLEAN,
        "a partition without quorum may fence remote nodes",
        "true",
        since="2.1.10",
        until="3.0",
    ),
    Option(
        Place.PROPERTY,
        "fence-remote-without-quorum",
        Type.BOOLEAN,
        "a partition without quorum may fence remote nodes",
        "false",
        since="3.0.1",
        advanced=True,
    ),
)

_HOST_ARGUMENT = Option(
    Place.FENCE,
    "pcmk_host_argument",
    Type.TEXT,
    "the agent's parameter for the node to fence; none: the agent gets no such parameter",
    advanced=True,
)


def _for(action: str) -> tuple[Option, ...]:
    """Returns the parameters pcmk_ACTION_action, pcmk_ACTION_timeout and pcmk_ACTION_retries for one
    action."""
    return (
        Option(
            Place.FENCE,
            f"pcmk_{action}_action",
            Type.TEXT,
            f"the command to give to the agent for {action}",
            action,
            advanced=True,
        ),
        Option(
            Place.FENCE,
            f"pcmk_{action}_timeout",
            Type.TIMEOUT,
            f"how long {action} may take, instead of the timeout for all",
            "60s",
            advanced=True,
        ),
        Option(
            Place.FENCE,
            f"pcmk_{action}_retries",
            Type.INTEGER,
            f"how often {action} is tried within its timeout",
            "2",
            advanced=True,
        ),
    )


PARAMETERS: tuple[Option, ...] = (
    _HOST_ARGUMENT._replace(default="port", until="3.0"),
    _HOST_ARGUMENT._replace(
        default="port or plug if the agent has it, otherwise none", since="3.0"
    ),
    Option(
        Place.FENCE,
        "pcmk_host_map",
        Type.TEXT,
        "the ports of the device for each node: node1:1;node2:2,3",
    ),
    Option(
        Place.FENCE, "pcmk_host_list", Type.TEXT, "the nodes that the device can fence: node1,node2"
    ),
    Option(
        Place.FENCE,
        "pcmk_host_check",
        Type.WORD,
        "how the fencer finds out which nodes the device can fence",
        "static-list with a list or map; otherwise dynamic-list, status or none, depending on the"
        " agent",
        words=("dynamic-list", "static-list", "status", "none"),
    ),
    Option(
        Place.FENCE,
        "pcmk_delay_max",
        Type.INTERVAL,
        "a random delay before off and reboot, so that two nodes do not fence each other",
        "0s",
        note="upper limit of the whole delay, including pcmk_delay_base",
    ),
    Option(
        Place.FENCE,
        "pcmk_delay_base",
        Type.TEXT,
        "a fixed delay before off and reboot: a time, or a time per node: node1:1s;node2:10s",
        "0s",
    ),
    Option(
        Place.FENCE,
        "pcmk_action_limit",
        Type.INTEGER,
        "concurrent actions on the device; -1: no limit",
        "1",
    ),
    *(
        row
        for action in ("reboot", "off", "on", "list", "monitor", "status")
        for row in _for(action)
    ),
)

OPTIONS: tuple[Option, ...] = (*PROPERTIES, *PARAMETERS)
