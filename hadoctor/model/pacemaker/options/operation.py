"""The attributes of operations. op_defaults takes the same names.

Each row describes an option in the releases from `since` to just before `until`."""

from __future__ import annotations

from hadoctor.model.pacemaker.option import OptionType, PacemakerOption, Place

_RECORD_PENDING = PacemakerOption(
    Place.OPERATION,
    "record-pending",
    OptionType.BOOLEAN,
    "record operations that have begun but not finished",
    "true",
)
_TIMEOUT = PacemakerOption(
    Place.OPERATION,
    "timeout",
    OptionType.TIMEOUT,
    "how long the operation may take before it is considered failed",
    "20s",
)

OPERATION_OPTIONS: tuple[PacemakerOption, ...] = (
    PacemakerOption(
        Place.OPERATION,
        "interval",
        OptionType.INTERVAL,
        "how often the operation runs (0 means only when needed)",
        "0",
        value_if_invalid="0",
        note="only monitors recur, and a monitor with an invalid interval (10x, 1d) never runs; the"
        " default unit is seconds",
    ),
    _TIMEOUT._replace(
        until="2.1.8",
        note="the default unit is seconds; ISO 8601 durations and signed numbers are not accepted",
    ),
    _TIMEOUT._replace(
        since="2.1.8",
        note="the default unit is seconds, and 0 selects the default timeout; ISO 8601 durations are"
        " not accepted",
    ),
    PacemakerOption(
        Place.OPERATION,
        "on-fail",
        OptionType.WORD,
        "what to do when the operation fails",
        "restart; for a stop operation, fence if fencing is enabled, otherwise block",
        words=(
            *("ignore", "block", "demote", "stop", "restart", "standby", "fence"),
            "restart-container",
        ),
        note="demote works only for promote and recurring monitors of the promoted role; fence and"
        " standby need fencing",
    ),
    PacemakerOption(
        Place.OPERATION,
        "role",
        OptionType.WORD,
        "the monitor runs only where the resource is in this role",
        words=("Stopped", "Started", "Promoted", "Unpromoted", "Master", "Slave"),
        note="a promotable clone needs a monitor for each role, with different intervals",
    ),
    PacemakerOption(
        Place.OPERATION, "enabled", OptionType.BOOLEAN, "whether the operation is used", "true"
    ),
    PacemakerOption(
        Place.OPERATION,
        "start-delay",
        OptionType.TIMEOUT,
        "how long to wait before the operation runs for the first time",
        "0",
        value_if_invalid="0",
    ),
    PacemakerOption(
        Place.OPERATION,
        "interval-origin",
        OptionType.DATE,
        "runs are scheduled relative to this time (ISO 8601)",
        note="cannot be combined with start-delay",
    ),
    _RECORD_PENDING._replace(until="3.0"),
    _RECORD_PENDING._replace(since="3.0", deprecated_since="3.0"),
    PacemakerOption(Place.OPERATION, "name", OptionType.TEXT, "agent action to run (required)"),
    PacemakerOption(Place.OPERATION, "description", OptionType.TEXT, "a comment"),
    PacemakerOption(
        Place.OPERATION,
        "OCF_CHECK_LEVEL",
        OptionType.INTEGER,
        "how thorough the agent's monitor is (set as an instance attribute of the operation)",
        "0",
        note="the depth attributes in the agent's meta-data show the supported levels",
    ),
)
