"""Chooses the sign that rates a layer such as quorum or fencing, and says why a layer is not healthy."""

from __future__ import annotations

from collections.abc import Mapping
from typing import TYPE_CHECKING

from hadoctor.diagnosis.urgency import is_current_problem, layer_of_code
from hadoctor.engine.registry import rule_of
from hadoctor.facts import Missing
from hadoctor.facts.invariants import Status
from hadoctor.finding import Severity
from hadoctor.report.gaps import format_reason
from hadoctor.report.text import HANG, Piece
from hadoctor.rule import LAYERS

if TYPE_CHECKING:
    from hadoctor.engine import Report


# The style and sign of a layer, by the worst severity of its findings. None stands for a healthy layer.
BOARD_SIGNS = {
    None: ("good", "✓"),
    Severity.WARNING: ("warning", "!"),
    Severity.ERROR: ("error", "✗"),
}
UNKNOWN_SIGN = ("dim", "–")
AFFECTED = ("warning", "~")
"""The style and sign for a node or layer that suffers from a cause elsewhere."""
SIGN_LABELS = {
    BOARD_SIGNS[Severity.ERROR]: "",
    BOARD_SIGNS[Severity.WARNING]: "",
    AFFECTED: "affected: ",
    UNKNOWN_SIGN: "not checked: ",
    BOARD_SIGNS[None]: "",
}
"""The order of the signs in a status line, and the words for those that need some."""
RUNTIME_PREFIX = "RUN"
"""The code prefix of the rules that check the running cluster."""
DECISIVE_RULES = ("FW001", "TIM001", "TIM003")
"""The rules without which a layer cannot be called healthy: they check that cluster traffic passes and that
the clock is right. The other rules of those layers check how the firewall and the clock are managed."""
LAYER_WIDTH = 10
"""The width of the column with the layer names."""


def status_line(signs: Mapping[str, Piece]) -> list[Piece]:
    """Returns the layers grouped by their signs, such as `✗ firewall corosync  – not checked: time`."""
    pieces: list[Piece] = []
    for sign, label in SIGN_LABELS.items():
        if names := " ".join(name for name in signs if signs[name] == sign):
            if sign == BOARD_SIGNS[None] and pieces and len(signs) == len(LAYERS):
                # The names of all layers would fill the line by themselves.
                names = "all other layers"
            style = "dim" if sign == UNKNOWN_SIGN else "plain"
            pieces += [("plain", "  "), sign, (style, f" {label}{names}")]
    return [*pieces[:1], HANG, *pieces[1:]]


def why_broken(report: Report, layer: str) -> str:
    """Returns how a layer fails its health check (`Report.health`), or an empty string."""
    observation = report.health.of_layer(layer) if report.health else None
    return observation.text if observation and observation.status is Status.BROKEN else ""


def broken_sign(report: Report) -> Piece:
    """Returns the sign of a layer that fails its health check but has no finding. The cause is in another
    layer, or the user ignores its rule."""
    has_cause = any(is_current_problem(cause.findings) for cause in report.causes)
    return AFFECTED if has_cause else BOARD_SIGNS[Severity.WARNING]


def why_unverified(report: Report, layer: str) -> str:
    """Returns why a layer cannot be called healthy, or an empty string. A correct configuration is not
    enough: the live state must be known too."""
    skips = [skip for skip in report.skipped if layer_of_code(skip.code) == layer]
    checked = any(layer_of_code(code) == layer for code in report.checked)
    observation = report.health.of_layer(layer) if report.health else None
    if observation and observation.status is Status.OFF:
        return observation.text
    unseen = ""
    if observation and observation.status is Status.NOT_SEEN:
        unseen = format_reason(observation.gap) if observation.gap else observation.text
    if not checked:
        return (
            f"not checked: {unseen or next((skip.why for skip in skips), 'no rule was selected')}"
        )
    if unseen:
        return f"configuration checked, live state unavailable: {unseen}"
    for skip in skips:
        # Two kinds of skip make the layer uncertain: one of DECISIVE_RULES was skipped (`gap` is None), or
        # any rule had an incomplete fact because something did not answer (`gap` says why it is incomplete).
        if (_is_decisive(skip.code) and skip.gap is None) or skip.gap is Missing.NO_ANSWER:
            return f"not certain: {skip.why}"
    runtime_skip = next((skip for skip in skips if skip.code.startswith(RUNTIME_PREFIX)), None)
    if runtime_skip and not any(
        layer_of_code(code) == layer and (code.startswith(RUNTIME_PREFIX) or _is_decisive(code))
        for code in report.checked
    ):
        return f"configuration checked, live state unavailable: {runtime_skip.why}"
    return ""


def _is_decisive(code: str) -> bool:
    rule = rule_of(code)
    return rule is not None and rule.within(DECISIVE_RULES)
