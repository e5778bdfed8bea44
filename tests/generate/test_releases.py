"""Files generated for a series of Pacemaker work with every release of that series."""

from __future__ import annotations

import re

import pytest

from hadoctor.generate.files import generate
from hadoctor.generate.pacemaker_config import properties, resource_defaults
from hadoctor.generate.pcs_script import pcs_steps
from hadoctor.generate.reading.cluster import read_description
from hadoctor.generate.toml_text import to_toml
from hadoctor.model.pacemaker.option import Place
from hadoctor.model.pacemaker.options import option
from hadoctor.target import PACEMAKER_TARGETS, Target, release

from .descriptions import sound

RELEASES = {
    "2.0": ("2.0.5",),
    "2.1": ("2.1.0", "2.1.5", "2.1.8", "2.1.11"),
    "3.0": ("3.0.0", "3.0.1", "3.0.2", "3.0.3"),
}


def test_every_series_is_tried() -> None:
    assert RELEASES.keys() == PACEMAKER_TARGETS.keys()


@pytest.mark.parametrize(
    ("series", "number"), [(s, number) for s, numbers in RELEASES.items() for number in numbers]
)
@pytest.mark.parametrize("agent", ["none", "fence_ipmilan"])
def test_every_release_knows_the_names(series: str, number: str, agent: str) -> None:
    target = Target(series, release(number))
    told = {"ip": "10.9.0.1", "username": "a", "password_script": "/p"}
    fencing = {"agent": agent, "parameters": told if agent != "none" else {}}
    data = {**sound(1), "fencing": fencing, "versions": {"pacemaker": series}}
    description = read_description(to_toml(data))
    (set_by_pcs,) = [c[2:] for c, *_ in pcs_steps(description) if c[:2] == ("property", "set")]
    written = {*properties(description), *(pair.partition("=")[0] for pair in set_by_pcs)}
    assert [n for n in written if option(Place.PROPERTY, n, target) is None] == []
    assert [
        n for n in resource_defaults(description) if option(Place.RESOURCE, n, target) is None
    ] == []


def test_fencing_is_off_in_every_release_of_the_series() -> None:
    """3.0.0 and 3.0.1 ignore fencing-enabled: fencing stays on, and nothing starts without a
    device."""
    data = {**sound(1), "fencing": {"agent": "none"}, "versions": {"pacemaker": "3.0"}}
    made = generate(read_description(to_toml(data)))
    assert made.blocking_findings == ()
    for name in ("cluster.crm", "cluster.pcs.sh"):
        text = made.files[name].decode()
        assert re.search(r"\bstonith-enabled=false\b", text), name
        assert "fencing-enabled" not in text, name
