"""An option without effect is never ignored silently."""

from __future__ import annotations

import pytest

from tests.cli.test_check import BAD, GOOD, hadoctor

pytestmark = pytest.mark.real

TUTORIAL = GOOD.parents[2] / "tutorial"


@pytest.mark.parametrize(
    ("command", "said"),
    [
        ("check FILE --unsafe-fixes", "--unsafe-fixes has no effect without --fix or --diff"),
        ("check FILE --stdin-name a", "--stdin-name has no effect without - as a file"),
        ("check FILE --exit-zero --fail-on error", "--fail-on has no effect with --exit-zero"),
        ("convert FILE --to cmap --stdin-name a", "--stdin-name has no effect without -"),
        ("rule --all COR006", "CODE has no effect with --all"),
        ("generate --from FOLDER --describe -o a", "--into has no effect with --describe"),
    ],
)
def test_it_is_named(command: str, said: str) -> None:
    words = {"FILE": str(BAD), "FOLDER": str(TUTORIAL)}
    done = hadoctor(*(words.get(word, word) for word in command.split()))
    assert said in done.stderr.decode()
    assert done.stdout


def test_a_verdict_has_an_effect_in_every_format() -> None:
    done = hadoctor("check", GOOD, "--verdict", "--format", "brief")
    assert b"no effect" not in done.stderr
