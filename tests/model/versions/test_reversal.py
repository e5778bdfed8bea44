"""An undo takes back one change, keeps all that has happened since, and has the invariants of a change."""

from hadoctor.model.versions.reversal import reverted
from tests.repair.tables import table
from tests.scheduler.plan.test_drift import model

from .building import (
    BASE,
    EDIT,
    MAINTENANCE,
    MOVED,
    RENAMED_C,
    SCHEMA,
    STANDBY,
    STOPPED,
    WITHOUT_C,
    assert_means,
    edited,
    meta,
    obstacles,
    value_of,
)

NEW = "primitive d systemd:nginx"


def undo(change, later="", before=BASE):
    after = edited(change, text=before)
    return reverted(model(before), model(after), model(edited(later, text=after)), SCHEMA)


@table(
    "change",
    {
        "a parameter": EDIT,
        "a new resource": NEW,
        "a removal": WITHOUT_C,
        "a rename": RENAMED_C,
        "the order of a group": "group g a b => group g b a",
        "a property": "stonith-enabled=true += batch-limit=7",
        "a removed constraint": "location home g 50: n1 =>",
    },
)
@table(
    "later",
    {
        "nothing": "",
        "another edit": "192.0.2.1 => 192.0.2.2",
        "a standby": STANDBY,
        "a stop": meta("b", "target-role=Stopped"),
        "a move": "location cli-prefer-g g inf: n2",
    },
)
def test_only_the_change_is_taken_back(change, later):
    result = undo(change, later)
    assert_means(result.result, edited(later))
    assert result[1:] == ((), (), False)


@table(
    "change, later, expected",
    {
        "the same parameter has changed": (EDIT, "fake=two => fake=three", ["changed"]),
        "another one has": (EDIT, "fake=two += state=/a", []),
        "somebody has reverted it": (EDIT, "fake=two => fake=one", []),
        "the new resource was edited": (NEW, f"{NEW} += op monitor interval=5s", ["changed"]),
        "it has a constraint by now": (NEW, "location l d 5: n1", ["changed"]),
        "it was moved": (NEW, "location cli-prefer-d d inf: n1", []),
        "it was stopped": (NEW, f"{NEW} += meta target-role=Stopped", []),
        "it is unmanaged": (NEW, f"{NEW} += meta is-managed=false", ["state"]),
        "the cluster is in maintenance": (NEW, MAINTENANCE, ["state"]),
        "an edit during maintenance": (EDIT, MAINTENANCE, []),
        "the name is used again": (WITHOUT_C, "primitive c systemd:nginx", ["changed"]),
        "the renamed resource was stopped": (
            RENAMED_C,
            "=10s += meta target-role=Stopped",
            ["state"],
        ),
    },
)
def test_the_refusals(change, later, expected):
    assert obstacles(undo(change, later)) == expected


@table(
    "state", {"a standby": STANDBY, "maintenance": MAINTENANCE, "a stop": STOPPED, "a move": MOVED}
)
def test_a_state_that_the_change_has_set_is_ended(state):
    result = undo(state)
    assert_means(result.result, BASE)
    assert (obstacles(result), result.changes_state) == ([], True)


def test_a_state_that_was_ended_since_does_not_return():
    result = undo(EDIT, "attributes standby=on =>", edited(STANDBY))
    assert_means(result.result, BASE)


def test_the_records_are_those_of_now():
    before = edited("property mysql_replication: db_REPL_INFO=n1")
    result = undo(EDIT, "INFO=n1 => INFO=n2", before).result
    assert (value_of(result, "fake"), value_of(result, "db_REPL_INFO")) == ("one", "n2")


@table(
    "change, guesses", {"an attribute": ("n2 += attributes site=b", 1), "a parameter": (EDIT, 0)}
)
def test_removing_an_attribute_again_is_a_guess(change, guesses):
    result = undo(change)
    assert_means(result.result, BASE)
    assert len(result.guesses) == guesses
