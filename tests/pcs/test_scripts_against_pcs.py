"""Whole scripts and guides give the CIB that the real pcs stores for their commands."""

from pathlib import Path

import pytest

from hadoctor.collect.inputs import embedded
from hadoctor.source import Source
from hadoctor.syntax.pcs import parse_commands

from .test_resources_against_pcs import assert_same

pytestmark = pytest.mark.real
SCRIPTS = sorted((Path(__file__).parents[2] / "fixtures/pcs/scripts").iterdir())
ABSENT = ("ocf:linbit:", "systemd:")
"""The real pcs cannot ask these agents for their operations here."""


def arguments(path):
    """Without the commands that need a cluster, and all on the oracle's own CIB."""
    for part in embedded.parts(Source(path.name, path.read_bytes())):
        for one in parse_commands(part.source) if part.kind == "pcs" else ():
            words = [word.text for word in one.words]
            options = [option for name, option in one.options.items() if name != "-f"]
            if words[:1] != ["cluster"]:
                yield [*words, *(word.text for o in options for word in (o.name, o.value) if word)]


def forced(words):
    absent = any(word.startswith(ABSENT) for word in words)
    return [*words, *["--force"] * ("create" in words), *["--no-default-ops"] * absent]


@pytest.mark.parametrize("path", SCRIPTS, ids=lambda path: path.name)
def test_the_same_cib(pcs, path):
    """Some have mistakes, or agents that are not installed: pcs must accept the rest."""
    given = list(map(forced, arguments(path)))
    ran = pcs.run(given)
    assert len(assert_same(pcs, ran)) > len(given) / 2, ran.errors
