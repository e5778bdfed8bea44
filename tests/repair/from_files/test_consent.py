"""A state, a start and a guess each have a prompt of their own, which no option answers."""

import pytest

from tests.repair.fake_cluster import Resource
from tests.repair.gate.scripted_scheduler import containing, react
from tests.repair.tables import table

from .command import apply, write_files
from .site import EDIT, MAINTENANCE, STANDBY, STOPPED

STARTED = STOPPED.replace("Stopped", "Started")
SITE = "node 2: n2 += attributes site="
ALL_OPTIONS = "--all --yes --allow failover --stop-cluster test"
SEPARATE_EDITS = table(
    "before, after, is_optional",
    {
        "a standby": ("", STANDBY, False),
        "maintenance": ("", MAINTENANCE, False),
        "a stop": ("", STOPPED, False),
        "a move": ("", "location cli-prefer-app app inf: n1", False),
        "a guess": (f"{SITE}a", f"{SITE}b", False),
        "a start": (STOPPED, STARTED, True),
    },
)


@SEPARATE_EDITS
def test_yes_only_makes_the_rest(make_site, before, after, is_optional):
    site = make_site(before)
    write_files(after, EDIT)
    assert apply(site, ALL_OPTIONS).code == (0 if is_optional else 1)
    assert site.has(before, EDIT)


@SEPARATE_EDITS
@pytest.mark.parametrize("answer", ["y", "n"])
def test_it_has_its_own_prompt(make_site, before, after, is_optional, answer):
    site = make_site(before)
    write_files(after, EDIT)
    done = apply(site, "--all --allow failover", ["y", answer] if before else [answer, "y"])
    assert site.has(after if answer == "y" else before, EDIT)
    assert done.code == (0 if is_optional or answer == "y" else 1)


@SEPARATE_EDITS
def test_a_saved_plan_can_approve_it(make_site, before, after, is_optional):
    site = make_site(before)
    write_files(after, EDIT)
    apply(site, "--all --dry-run --output plan=saved.json")
    assert apply(site, "--all --approve saved.json").code == 0
    assert site.has(after, EDIT)


@table(
    "state, is_applied", {"it sets maintenance": (MAINTENANCE, False), "it does not": ("", True)}
)
def test_a_script_restarts_nothing_if_the_file_may_count_on_a_state(make_site, state, is_applied):
    site = make_site(script=[react(containing('"two"'), "restart app n1")])
    write_files("fake=one => fake=two", state)
    apply(site, ALL_OPTIONS)
    assert len(site.commits) == is_applied


@table(
    "options, code",
    {"a move is not allowed": ("--allow restart", 1), "it is": ("--allow failover", 0)},
)
def test_yes_covers_the_disruption_of_allow(make_site, options, code):
    site = make_site(script=[react(containing("45s"), Resource("app", "2", "ocf:pacemaker:Dummy"))])
    write_files(EDIT)
    assert (apply(site, f"--all --yes {options}").code, site.has(EDIT)) == (code, not code)


@table(
    "edit, needs_person",
    {
        "an ordinary edit": (EDIT, False),
        "a new error": ("interval=10s += op monitor interval=10s timeout=9s", True),
        "less fencing": ("stonith-enabled=true => stonith-enabled=false", True),
    },
)
def test_later_harm_needs_a_person(make_site, edit, needs_person):
    site = make_site()
    write_files(edit)
    assert (apply(site, ALL_OPTIONS).code, site.has(edit)) == (int(needs_person), not needs_person)
    assert (apply(site, answers=["y"] * needs_person).code, site.has(edit)) == (0, True)


def test_a_used_plan_does_not_end_a_later_stop(make_site):
    """The cluster looks the same if the first run was killed before its start, so this is not a success."""
    site = make_site(STOPPED)
    write_files(STARTED, EDIT)
    apply(site, "--all --dry-run --output plan=saved.json")
    assert apply(site, "--all --approve saved.json").code == 0
    site.load(STOPPED, EDIT)
    commits = len(site.commits)
    assert (apply(site, "--all --approve saved.json").code, len(site.commits)) == (5, commits)
