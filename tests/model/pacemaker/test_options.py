"""The tables of options agree with the daemons' own metadata, and with each other."""

from __future__ import annotations

import subprocess
import xml.etree.ElementTree as ElementTree
from itertools import combinations
from pathlib import Path

import pytest

from hadoctor.model.pacemaker.option import OptionType, PacemakerOption, Place
from hadoctor.model.pacemaker.options import (
    OPTIONS,
    definitions_in_all_releases,
    names,
    option,
    places_with_option,
    property_names,
    replacement_for,
    suggest_option,
)
from hadoctor.model.pacemaker.options.retired import REPLACEMENTS
from hadoctor.target import PACEMAKER_TARGETS, Target, release
from tests.model.pacemaker.simulated import pacemaker

OLD, NEW = PACEMAKER_TARGETS["2.1"], PACEMAKER_TARGETS["3.0"]
DAEMONS = Path("/usr/lib/pacemaker")
TYPES = {
    "boolean": {OptionType.BOOLEAN},
    "integer": {OptionType.INTEGER, OptionType.POSITIVE, OptionType.SCORE},
    "time": {OptionType.INTERVAL, OptionType.TIMEOUT, OptionType.SIGNED_TIMEOUT},
    "percentage": {OptionType.PERCENTAGE},
    "select": {OptionType.WORD},
    "string": {OptionType.TEXT, OptionType.WORD},
}


def named(place: Place, name: str, target: Target) -> PacemakerOption:
    found = option(place, name, target)
    assert found is not None, name
    return found


def test_a_row_for_each_release() -> None:
    for one, two in combinations(OPTIONS, 2):
        if (one.place, one.name) == (two.place, two.name):
            for target in PACEMAKER_TARGETS.values():
                assert not (one.applies_to(target) and two.applies_to(target)), one.path
    for row in OPTIONS:
        if row.type is OptionType.WORD:
            assert row.words, row.path
        assert row.meaning, row.path
        assert not row.meaning.endswith("."), row.path


def test_renamed() -> None:
    assert named(Place.PROPERTY, "stonith-enabled", OLD).name == "stonith-enabled"
    assert named(Place.PROPERTY, "stonith-enabled", NEW).name == "fencing-enabled"
    assert named(Place.PROPERTY, "stonith-enabled", NEW).warns_of_old_names
    assert option(Place.PROPERTY, "fencing-enabled", OLD) is None
    assert definitions_in_all_releases(Place.PROPERTY, "fencing-enabled")
    assert named(Place.PROPERTY, "crmd-transition-delay", OLD).name == "transition-delay"
    assert option(Place.PROPERTY, "crmd-transition-delay", NEW) is None
    assert named(Place.CLONE, "master-max", OLD).name == "promoted-max"
    assert "poweroff" in named(Place.PROPERTY, "stonith-action", OLD).words
    assert "poweroff" not in named(Place.PROPERTY, "stonith-action", NEW).words


def test_misspelt() -> None:
    assert suggest_option(Place.PROPERTY, "stonith_enabled") == "stonith-enabled"
    assert suggest_option(Place.PROPERTY, "stonith_enabled", NEW) == "fencing-enabled"
    assert suggest_option(Place.RESOURCE, "Target-Role") == "target-role"
    assert suggest_option(Place.RESOURCE, "migration-treshold") == "migration-threshold"
    assert suggest_option(Place.RESOURCE, "ip") is None
    assert places_with_option("timeout") == (Place.OPERATION,)


def test_places() -> None:
    assert option(Place.CLONE, "target-role") is not None
    assert option(Place.RESOURCE, "clone-max") is None
    assert named(Place.NODE, "#health-cpu", OLD).name == "#health"
    assert "clone-max" in names(Place.CLONE)
    assert replacement_for(Place.PROPERTY, "default-resource-stickiness")


@pytest.mark.parametrize("target", PACEMAKER_TARGETS.values(), ids=PACEMAKER_TARGETS)
def test_defaults_can_be_read(target: Target) -> None:
    for row in OPTIONS:
        if row.applies_to(target) and row.default and " " not in row.default:
            assert row.can_parse(row.default, target) or row.default == "port", row.path


@pytest.mark.parametrize("target", PACEMAKER_TARGETS.values(), ids=PACEMAKER_TARGETS)
def test_a_retired_name_is_not_known(target: Target) -> None:
    for place, name in REPLACEMENTS:
        assert option(place, name, target) is None, name


def test_readers() -> None:
    assert named(Place.PROPERTY, "cluster-recheck-interval", OLD).can_parse("PT5M", OLD)
    assert not named(Place.OPERATION, "timeout", OLD).can_parse("PT5M", OLD)
    assert not named(Place.PROPERTY, "stonith-max-attempts", OLD).can_parse("0", OLD)
    assert named(Place.PROPERTY, "no-quorum-policy", OLD).can_parse("IGNORE", OLD)
    assert not named(Place.PROPERTY, "no-quorum-policy", OLD).can_parse("fence", OLD)
    assert named(Place.PROPERTY, "no-quorum-policy", NEW).can_parse("fence", NEW)
    assert named(Place.PROPERTY, "batch-limit", OLD).can_parse("INFINITY", OLD)
    assert named(Place.PROPERTY, "stonith-watchdog-timeout", OLD).can_parse("-1", OLD)


@pytest.mark.real
@pytest.mark.skipif(pacemaker() != OLD, reason="needs the daemons of Pacemaker 2.1.5")
@pytest.mark.parametrize("daemon", ["based", "controld", "schedulerd", "fenced"])
def test_as_the_daemons_say(daemon: str) -> None:
    program = DAEMONS / f"pacemaker-{daemon}"
    if not program.exists():
        pytest.skip("the daemon is not installed")
    place = Place.FENCE if daemon == "fenced" else Place.PROPERTY
    done = subprocess.run([program, "metadata"], capture_output=True, timeout=20, check=True)
    for parameter in ElementTree.fromstring(done.stdout).iter("parameter"):
        name, content = parameter.get("name", ""), parameter.find("content")
        row = named(place, name, OLD)
        assert content is not None
        assert row.name == name
        assert row.type in TYPES[content.get("type", "")], name
        words = [o.get("value") for o in content.iter("option")]
        assert not words or set(words) == set(row.words), name
        default = content.get("default", "")
        if default not in ("", "none") and " " not in row.default:
            assert row.default == default, name


@pytest.mark.parametrize(
    ("name", "number", "read"),
    [
        ("fencing-enabled", "2.1.5", ("stonith-enabled",)),
        ("stonith-enabled", "3.0.1", ("stonith-enabled",)),
        ("fencing-enabled", "3.0.2", ("fencing-enabled", "stonith-enabled")),
        ("stonith-enabled", "3.0.2", ("fencing-enabled", "stonith-enabled")),
        (
            "join-integration-timeout",
            "2.1.5",
            ("join-integration-timeout", "crmd-integration-timeout"),
        ),
        ("join-integration-timeout", "3.0.0", ("join-integration-timeout",)),
        ("no-such-thing", "3.0.0", ("no-such-thing",)),
    ],
)
def test_spellings(name: str, number: str, read: tuple[str, ...]) -> None:
    target = Target(number, release(number))
    assert property_names(name, target) == read
    older = {new: old for (_, old), new in REPLACEMENTS.items()}
    translated = property_names(name, target, translated=True)
    assert translated[: len(read)] == read
    assert set(translated[len(read) :]) == {older[one] for one in read if one in older}
