"""The gate's answer as text, so that a row of a table can name the part that it is about."""

from __future__ import annotations

from hadoctor.repair.gate.prediction import Prediction


def answer_lines(prediction: Prediction) -> list[str]:
    return [
        *(f"refused: {why}" for why in prediction.objections),
        *(f"risk of {risk.harm.name}: {risk.text}" for risk in prediction.risks),
        *(f"unchecked: {gap.text}" for gap in prediction.unchecked),
        *(f"not predicted: {why}" for why in prediction.unknown_effects),
        *(f"effect: {line}" for line in prediction.effect_lines),
        *(f"other effect: {line}" for line in prediction.other_effects),
        *(f"reaction: {action}" for action in prediction.reactions),
        *(f"affected: {resource}" for resource in prediction.affected),
        *(f"loss: {loss.kind.name} {loss.subject}" for loss in prediction.losses),
    ]


def assert_answer(prediction: Prediction, expected: list[str]) -> None:
    """Checks that a line begins with each expected text, or that none does if "no " precedes it."""
    lines = answer_lines(prediction)
    for text in expected:
        is_there = any(line.startswith(text.removeprefix("no ")) for line in lines)
        assert is_there is not text.startswith("no "), "\n".join([f"expected {text!r} in:", *lines])
