"""The cluster properties about fencing, and the parameters that the fencer adds to every device.

Each row describes an option in the releases from `since` to just before `until`."""

from __future__ import annotations

from hadoctor.model.pacemaker.option import OptionType, PacemakerOption, Place


def _renamed_option(
    old: str, new: str, row: PacemakerOption, release: str = "3.0.2"
) -> tuple[PacemakerOption, ...]:
    """Returns the two rows of an option that `release` renamed from `old` to `new`. `row` supplies all
    fields except the name.

    That release warns about the old name, and earlier releases ignore the new name."""
    current = row._replace(
        name=new, since=release, until="", old_names=(old,), warns_of_old_names=True
    )
    return row._replace(name=old, until=row.until or release), current._replace(renamed_in=release)


# Here and below, a row with an empty name is a template: each use of it fills in the name.
_FENCING_ACTION = PacemakerOption(
    Place.PROPERTY, "", OptionType.WORD, "how to fence a node", "reboot"
)

PROPERTIES: tuple[PacemakerOption, ...] = (
    *_renamed_option(
        "stonith-enabled",
        "fencing-enabled",
        PacemakerOption(
            Place.PROPERTY,
            "",
            OptionType.BOOLEAN,
            "fence nodes that are lost or cannot stop a resource",
            "true",
            note="if false, a lost node is assumed to be down, and data will be corrupted if that node"
            " is still writing",
        ),
    ),
    _FENCING_ACTION._replace(
        name="stonith-action", words=("reboot", "off", "poweroff"), until="3.0"
    ),
    *_renamed_option(
        "stonith-action",
        "fencing-action",
        _FENCING_ACTION._replace(words=("reboot", "off"), since="3.0"),
    ),
    *_renamed_option(
        "stonith-timeout",
        "fencing-timeout",
        PacemakerOption(
            Place.PROPERTY,
            "",
            OptionType.INTERVAL,
            "how long a fencing action may take unless the device has its own pcmk_ACTION_timeout",
            "60s",
        ),
    ),
    *_renamed_option(
        "stonith-max-attempts",
        "fencing-max-attempts",
        PacemakerOption(
            Place.PROPERTY,
            "",
            OptionType.POSITIVE,
            "how many times fencing a node may fail before the cluster temporarily stops retrying",
            "10",
        ),
    ),
    *_renamed_option(
        "stonith-watchdog-timeout",
        "fencing-watchdog-timeout",
        PacemakerOption(
            Place.PROPERTY,
            "",
            OptionType.SIGNED_TIMEOUT,
            "how long to wait before assuming that a lost node was reset by its watchdog (0 disables this)",
            "0",
            note="a positive value must be longer than SBD_WATCHDOG_TIMEOUT; a negative value means twice"
            " the local SBD_WATCHDOG_TIMEOUT, and can corrupt data if SBD_WATCHDOG_TIMEOUT differs between"
            " the nodes",
        ),
    ),
    *_renamed_option(
        "fence-reaction",
        "fencing-reaction",
        PacemakerOption(
            Place.PROPERTY,
            "",
            OptionType.WORD,
            "what a node does when it is notified of its own fencing",
            "stop",
            words=("stop", "panic"),
        ),
    ),
    PacemakerOption(
        Place.PROPERTY,
        "startup-fencing",
        OptionType.BOOLEAN,
        "fence nodes that have not been seen since the cluster started",
        "true",
        is_for_experts=True,
        note="if false, nodes that were never seen are assumed to be down",
    ),
    PacemakerOption(
        Place.PROPERTY,
        "have-watchdog",
        OptionType.BOOLEAN,
        "whether SBD was running when Pacemaker started",
        "false",
        is_set_by_cluster=True,
        note="Pacemaker sets this property, and setting it manually hides the lack of fencing",
    ),
    PacemakerOption(
        Place.PROPERTY,
        "concurrent-fencing",
        OptionType.BOOLEAN,
        "fence several nodes at once",
        "false, unless the package was built with true as the default",
        until="3.0",
    ),
    PacemakerOption(
        Place.PROPERTY,
        "concurrent-fencing",
        OptionType.BOOLEAN,
        "fence several nodes at once",
        "true",
        since="3.0",
        deprecated_since="3.0",
        note="3.0.2 warns if it is false",
    ),
    PacemakerOption(
        Place.PROPERTY,
        "priority-fencing-delay",
        OptionType.INTERVAL,
        "after a split, wait before fencing the nodes whose resources have a higher priority",
        "0",
        note="use at least twice the largest pcmk_delay_base or pcmk_delay_max of any fence device; the"
        " delay applies only if resources have a priority",
    ),
    PacemakerOption(
        Place.PROPERTY,
        "node-pending-timeout",
        OptionType.INTERVAL,
        "fence a node that has joined but is still pending after this time (0 disables this)",
        "0",
        since="2.1.7",
    ),
    PacemakerOption(
        Place.PROPERTY,
        "fence-remote-without-quorum",
        OptionType.BOOLEAN,
        "a partition without quorum may fence remote nodes",
        "true",
        since="2.1.10",
        until="3.0",
    ),
    PacemakerOption(
        Place.PROPERTY,
        "fence-remote-without-quorum",
        OptionType.BOOLEAN,
        "a partition without quorum may fence remote nodes",
        "false",
        since="3.0.1",
        is_for_experts=True,
    ),
)

_HOST_ARGUMENT = PacemakerOption(
    Place.FENCE,
    "pcmk_host_argument",
    OptionType.TEXT,
    "agent parameter that receives the node to fence (with none, no such parameter is passed)",
    is_for_experts=True,
)


def _action_parameters(action: str) -> tuple[PacemakerOption, ...]:
    """Returns the parameters pcmk_ACTION_action, pcmk_ACTION_timeout and pcmk_ACTION_retries for one
    action."""
    return (
        PacemakerOption(
            Place.FENCE,
            f"pcmk_{action}_action",
            OptionType.TEXT,
            f"agent action to run instead of {action}",
            action,
            is_for_experts=True,
        ),
        PacemakerOption(
            Place.FENCE,
            f"pcmk_{action}_timeout",
            OptionType.TIMEOUT,
            f"timeout for the {action} action on this device, which overrides the general timeout",
            "60s",
            is_for_experts=True,
        ),
        PacemakerOption(
            Place.FENCE,
            f"pcmk_{action}_retries",
            OptionType.INTEGER,
            f"how many times the {action} action is attempted within its timeout",
            "2",
            is_for_experts=True,
        ),
    )


PARAMETERS: tuple[PacemakerOption, ...] = (
    _HOST_ARGUMENT._replace(default="port", until="3.0"),
    _HOST_ARGUMENT._replace(
        default="port or plug if the agent has it, otherwise none", since="3.0"
    ),
    PacemakerOption(
        Place.FENCE,
        "pcmk_host_map",
        OptionType.TEXT,
        "mapping of node names to the device's ports, for example node1:1;node2:2,3",
    ),
    PacemakerOption(
        Place.FENCE,
        "pcmk_host_list",
        OptionType.TEXT,
        "nodes that the device can fence, for example node1,node2",
    ),
    PacemakerOption(
        Place.FENCE,
        "pcmk_host_check",
        OptionType.WORD,
        "how the fencer finds out which nodes the device can fence",
        "static-list if pcmk_host_list or pcmk_host_map is set; otherwise dynamic-list, status"
        " or none, depending on the agent",
        words=("dynamic-list", "static-list", "status", "none"),
    ),
    PacemakerOption(
        Place.FENCE,
        "pcmk_delay_max",
        OptionType.INTERVAL,
        "a random delay before off and reboot, so that two nodes do not fence each other",
        "0s",
        note="this is the maximum total delay, including pcmk_delay_base",
    ),
    PacemakerOption(
        Place.FENCE,
        "pcmk_delay_base",
        OptionType.TEXT,
        "a fixed delay before off and reboot, which can be set per node, for example node1:1s;node2:10s",
        "0s",
    ),
    PacemakerOption(
        Place.FENCE,
        "pcmk_action_limit",
        OptionType.INTEGER,
        "how many actions may run at once on the device (-1 means no limit)",
        "1",
    ),
    *(
        row
        for action in ("reboot", "off", "on", "list", "monitor", "status")
        for row in _action_parameters(action)
    ),
)

OPTIONS: tuple[PacemakerOption, ...] = (*PROPERTIES, *PARAMETERS)
