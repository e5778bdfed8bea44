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
    "an operation that takes longer has failed",
    "20s",
)

OPERATION_OPTIONS: tuple[PacemakerOption, ...] = (
    PacemakerOption(
        Place.OPERATION,
        "interval",
        OptionType.INTERVAL,
        "how often the operation runs; 0: only when needed",
        "0",
        value_if_invalid="0",
        note="only monitors recur; without a unit it means seconds; with an invalid value (10x, 1d) the"
        " monitor never runs",
    ),
    _TIMEOUT._replace(
        until="2.1.8",
        note="without a unit it means seconds; no ISO 8601, no sign before the number",
    ),
    _TIMEOUT._replace(
        since="2.1.8", note="without a unit it means seconds; no ISO 8601; 0 means the default"
    ),
    PacemakerOption(
        Place.OPERATION,
        "on-fail",
        OptionType.WORD,
        "what to do when the operation fails",
        "restart; for stop: fence if fencing is on, otherwise block",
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
        "wait before the first run",
        "0",
        value_if_invalid="0",
    ),
    PacemakerOption(
        Place.OPERATION,
        "interval-origin",
        OptionType.DATE,
        "runs are scheduled relative to this time (ISO 8601)",
        note="not together with start-delay",
    ),
    _RECORD_PENDING._replace(until="3.0"),
    _RECORD_PENDING._replace(since="3.0", deprecated_since="3.0"),
    PacemakerOption(Place.OPERATION, "name", OptionType.TEXT, "the action of the agent; needed"),
    PacemakerOption(Place.OPERATION, "description", OptionType.TEXT, "a comment"),
    PacemakerOption(
        Place.OPERATION,
        "OCF_CHECK_LEVEL",
        OptionType.INTEGER,
        "how thorough the agent's monitor is; an instance attribute of the operation",
        "0",
        note="the agent's meta-data list the levels as depth",
    ),
)
