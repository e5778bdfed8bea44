"""Site rules are modelled on the built-in ones, so whatever those of a release import must stay."""

from pathlib import Path

import pytest

from hadoctor.engine.site_rules import install_old_names
from tests.model.pacemaker.read import pacemaker as pacemaker_of

RELEASED = Path(__file__).parent.parent / "fixtures" / "released"
LINES = {
    line for path in RELEASED.rglob("rule-imports.txt") for line in path.read_text().splitlines()
}
ROWS = sorted(line.split() for line in LINES if not line.startswith("#"))


@pytest.mark.parametrize("row", ROWS, ids=[row[0] for row in ROWS])
def test_still_importable(row):
    install_old_names()
    module, *names = row
    found = __import__(module, fromlist=names)
    assert [name for name in names if not hasattr(found, name)] == []


def test_a_parameter_keeps_its_old_name():
    install_old_names()
    from hadoctor.model.pacemaker.relations import dependencies

    text = "primitive a Dummy\nprimitive b Dummy\ncolocation c 10: a b\n"
    pacemaker = pacemaker_of(text)
    assert any(dependencies(pacemaker, least=10).edges.values())
    assert not any(dependencies(pacemaker, least=11).edges.values())


def test_an_attribute_keeps_its_old_name():
    install_old_names()
    pacemaker = pacemaker_of("primitive a Dummy\nprimitive b Dummy\ngroup g a b\n")
    assert [resource.id for resource in pacemaker.top] == ["g"]
    assert pacemaker.translated is False
