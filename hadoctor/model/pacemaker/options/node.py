"""The node attributes that the cluster itself reads. Any other name is for rules and agents."""

from __future__ import annotations

from hadoctor.model.pacemaker.option import OptionType, PacemakerOption, Place

NODE_OPTIONS: tuple[PacemakerOption, ...] = (
    PacemakerOption(
        Place.NODE,
        "standby",
        OptionType.BOOLEAN,
        "the node runs no resources",
        "false",
        value_if_invalid="false",
        note="easily forgotten after maintenance",
    ),
    PacemakerOption(
        Place.NODE,
        "maintenance",
        OptionType.BOOLEAN,
        "leave the resources on the node alone: no start, no stop, no monitoring",
        "false",
        value_if_invalid="false",
    ),
    PacemakerOption(
        Place.NODE,
        "terminate",
        OptionType.TEXT,
        "fence the node: a boolean, or a number that is true above 0",
        "false",
        note="meant to be set only briefly",
    ),
    PacemakerOption(
        Place.NODE,
        "resource-discovery-enabled",
        OptionType.BOOLEAN,
        "check what already runs on a remote node",
        "true",
        deprecated_since="2.1.8",
        note="false works only for remote and guest nodes; resource-discovery in a location constraint"
        " does the same",
    ),
    PacemakerOption(
        Place.NODE,
        "site-name",
        OptionType.TEXT,
        "site of the node; in rules it is #site-name",
        "cluster-name",
    ),
    PacemakerOption(
        Place.NODE,
        "#health",
        OptionType.SCORE,
        "health of the node: green, yellow, red or a score; any name that starts with #health counts",
        note="node-health-strategy defines its effect",
    ),
)
