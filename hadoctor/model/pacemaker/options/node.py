"""The node attributes that the cluster itself reads. Any other name is for rules and agents."""

from __future__ import annotations

from hadoctor.model.pacemaker.option import OptionType, PacemakerOption, Place

NODE_OPTIONS: tuple[PacemakerOption, ...] = (
    PacemakerOption(
        Place.NODE,
        "standby",
        OptionType.BOOLEAN,
        "put the node in standby, so that it cannot run resources",
        "false",
        value_if_invalid="false",
        note="easily forgotten after maintenance",
    ),
    PacemakerOption(
        Place.NODE,
        "maintenance",
        OptionType.BOOLEAN,
        "do not start, stop or monitor the resources on the node",
        "false",
        value_if_invalid="false",
    ),
    PacemakerOption(
        Place.NODE,
        "terminate",
        OptionType.TEXT,
        "fence the node if the value is true or a number above 0",
        "false",
        note="meant to be set only briefly",
    ),
    PacemakerOption(
        Place.NODE,
        "resource-discovery-enabled",
        OptionType.BOOLEAN,
        "probe for resources that are already running on a remote node",
        "true",
        deprecated_since="2.1.8",
        note="false applies only to remote and guest nodes; resource-discovery in a location"
        " constraint has the same effect",
    ),
    PacemakerOption(
        Place.NODE,
        "site-name",
        OptionType.TEXT,
        "name of the node's site, which rules can use as #site-name",
        "cluster-name",
    ),
    PacemakerOption(
        Place.NODE,
        "#health",
        OptionType.SCORE,
        "node health (green, yellow, red or a score), set in any attribute whose name starts with #health",
        note="node-health-strategy defines its effect",
    ),
)
