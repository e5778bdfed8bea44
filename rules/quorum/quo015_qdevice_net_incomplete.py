"""# QUO015 qdevice-net-incomplete

A setting in `quorum.device` is missing or invalid, so corosync-qdevice does not start.

## Why

Corosync checks only `model`, `votes` and two timeouts, and starts with nearly any other value. But
corosync-qdevice, the program that talks to the server, rejects missing and unknown values. The node then runs
without the vote that it relies on. Without `model` corosync ignores the whole section.

## When to ignore it

For the limits of `connect_timeout` and the `heuristics` times, and for the algorithm `test`, if you start
corosync-qdevice with options that allow more.

## Bad

```corosync shop-four-nodes
quorum {
    provider: corosync_votequorum
    device {
        model: net
        votes: 1
        net {
            algorithm: fifty-fifty
        }
    }
}
```

## Good

```corosync shop-four-nodes
quorum {
    provider: corosync_votequorum
    device {
        model: net
        votes: 1
        net {
            host: 10.0.0.9
            algorithm: ffsplit
        }
    }
}
```

## Sources

* corosync-qdevice(8)
* corosync-qdevice, started beside corosync with each of these
"""

from hadoctor.finding import Finding, Severity
from hadoctor.model.c_numbers import strtol
from hadoctor.model.corosync import Corosync
from hadoctor.model.option import Kind, Option
from hadoctor.model.qdevice import is_qdevice_switch_off
from hadoctor.phrase import either, must_be
from hadoctor.rule import Condition, Findings, Reach, rule

WHY = "corosync starts, but corosync-qdevice does not"
CASE_INSENSITIVE = ("tls", "mode", "keep_active_partition_tie_breaker")
"""The only keys whose values corosync-qdevice reads case-insensitively."""


@rule(
    "QUO015",
    severity=Severity.ERROR,
    causes=Condition.QDEVICE_LOST,
    explains=Condition.QDEVICE_DOWN,
)
def qdevice_net_incomplete(corosync: Corosync) -> Findings:
    model = corosync.entry("quorum.device.model")
    sections = corosync.sections("quorum.device")
    if not corosync.votes.uses_votequorum or not sections:
        return
    if not corosync.votes.device:
        if model or corosync.is_certainly_unset("quorum.device.model"):
            yield Finding(
                "quorum device without a model",
                at=model.pair.span if model else sections[0].head_span,
                why="corosync ignores the whole section, so there is no quorum device",
            )
        return
    net_sections = corosync.sections("quorum.device.net") or sections
    required = {
        "quorum.device.net.host": net_sections[0].head_span,
        "totem.cluster_name": corosync.place("totem"),
    }
    if corosync.votes.device == "net":
        for path, place in required.items():
            if corosync.is_certainly_unset(path):
                yield Finding(
                    f"{path} is not set",
                    at=place,
                    why="corosync-qdevice requires it and does not start",
                )
    for entry in corosync.cmap.entries.values():
        option = entry.option
        if option is None or not entry.schema_path.startswith("quorum.device."):
            continue
        expected, why = _expected_value(option, entry.text), WHY
        if option.key == "host" and not entry.text:
            expected, why = (
                "the address of the server",
                "corosync-qdevice will never find its server",
            )
        if expected:
            yield Finding(
                must_be(option.path, expected, entry.text),
                at=entry.span if entry.text else entry.pair.span,
                why=why,
                reach=Reach.STATEMENT,
            )
    mode = corosync.entry("quorum.device.heuristics.mode")
    exec_keys = [
        key for key in corosync.cmap.entries if key.startswith("quorum.device.heuristics.exec_")
    ]
    if (
        mode
        and mode.option
        and not exec_keys
        and not is_qdevice_switch_off(mode.text)
        and not _expected_value(mode.option, mode.text)
    ):
        yield Finding(
            f"heuristics.mode is '{mode.text}', but no exec_NAME is set",
            at=mode.span,
            why="corosync-qdevice disables the heuristics",
            severity=Severity.WARNING,
        )


def _expected_value(option: Option, text: str) -> str:
    """Returns what corosync-qdevice expects instead of `text`, or an empty string if it accepts the value.

    Corosync itself stores nearly all of these values without checking them."""
    if option.key == "tie_breaker":
        number = strtol(text)
        valid = text in option.words or (number is not None and 1 <= number <= 0xFFFFFFFF)
        return "" if valid else "lowest, highest or the id of a node"
    if option.key == "force_ip_version":
        return "" if strtol(text) in (0, 4, 6) else "0, 4 or 6"
    if option.key == "algorithm" and text == "test":
        return "an algorithm for production ('test' is only for testing)"
    if option.kind is Kind.WORD:
        word = text.lower() if option.key in CASE_INSENSITIVE else text
        return "" if word in option.words else _list_choices(option)
    # An option with limits is a number, although corosync stores it as text.
    if option.kind is Kind.TEXT and option.low is not None and option.high is not None:
        number = strtol(text)
        if number is None or not option.low <= number <= option.high:
            return f"an integer from {option.low} to {option.high}"
    return ""


def _list_choices(option: Option) -> str:
    """Returns the allowed words of an option as a phrase, without the aliases and test algorithms."""
    words = [
        word for word in option.words if word not in ("2nodelms", "test", "yes", "no", "1", "0")
    ]
    return either(words)
