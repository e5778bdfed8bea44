"""A file never ends a state. Setting one, a start, and a guess about an attribute are edits of their own."""

from hadoctor.model.versions.wanted import with_edits
from tests.repair.tables import table

from .building import (
    BASE,
    EDIT,
    MAINTENANCE,
    MOVED,
    STANDBY,
    STOPPED,
    UNMANAGED,
    WITHOUT_C,
    assert_means,
    build,
    edited,
    meta,
    obstacles,
    value_of,
)

UNPROMOTED = meta("db-clone", "target-role=Unpromoted")
STARTED = meta("c", "target-role=Started")
SITE = "node 2: n2 += attributes site="
EACH_STATE = table(
    "state, kind",
    {
        "a standby": (STANDBY, "standby"),
        "a node in maintenance": ("node 2: n2 += attributes maintenance=true", "maintenance"),
        "the cluster in maintenance": (MAINTENANCE, "maintenance"),
        "a group in maintenance": (meta("g", "maintenance=true"), "maintenance"),
        "unmanaged": (UNMANAGED, "unmanaged"),
        "all unmanaged": ("rsc_defaults is-managed=false", "unmanaged"),
        "stopped": (STOPPED, "stopped"),
        "a stopped member": (meta("b", "target-role=Stopped"), "stopped"),
        "all stopped": ("stonith-enabled=true += stop-all-resources=true", "stopped"),
        "unpromoted": (UNPROMOTED, "unpromoted"),
        "a move": (MOVED, "move"),
    },
)


def separate(wanted):
    return [edit.kind.name for edit in wanted.separate]


def kept(wanted):
    return [setting.kind.value for setting in wanted.kept]


@EACH_STATE
def test_a_state_that_the_file_lacks_is_kept_and_listed(state, kind):
    wanted = build(edited(state), edited(EDIT))
    assert_means(wanted.lasting, edited(state, EDIT))
    assert (kept(wanted), separate(wanted), obstacles(wanted)) == ([kind], [], [])


@EACH_STATE
def test_a_state_that_both_have_is_not_listed(state, kind):
    wanted = build(edited(state), edited(state, EDIT))
    assert_means(wanted.lasting, edited(state, EDIT))
    assert (kept(wanted), separate(wanted)) == ([], [])


@EACH_STATE
def test_setting_a_state_is_an_edit_of_its_own(state, kind):
    wanted = build(BASE, edited(state, EDIT))
    assert_means(wanted.lasting, edited(EDIT))
    assert separate(wanted) == ["STATE"]
    assert wanted.separate[0].wanted[0].kind.value == kind
    assert_means(with_edits(wanted.lasting, wanted.separate), edited(state, EDIT))


@table(
    "cluster, file, kind",
    {
        "standby=off": (STANDBY, STANDBY.replace("=on", "=off"), "standby"),
        "maintenance-mode=false": (
            MAINTENANCE,
            "stonith-enabled=true += maintenance-mode=false",
            "maintenance",
        ),
        "is-managed=true": (UNMANAGED, meta("c", "is-managed=true"), "unmanaged"),
        "a move elsewhere": (MOVED, MOVED.replace("n2", "n1"), "move"),
        "unpromoted instead of stopped": (
            meta("db-clone", "target-role=Stopped"),
            UNPROMOTED,
            "stopped",
        ),
    },
)
def test_a_file_that_contradicts_a_state_does_not_end_it(cluster, file, kind):
    wanted = build(edited(cluster), edited(file))
    assert_means(wanted.lasting, edited(cluster))
    assert (kept(wanted), separate(wanted)) == ([kind], [])


@table(
    "cluster, file, expected",
    {
        "stopped": (STOPPED, STARTED, ["START"]),
        "running": ("", STARTED, []),
        "unpromoted": (UNPROMOTED, meta("db-clone", "target-role=Started"), ["START"]),
        "in a stopped group": (
            meta("g", "target-role=Stopped"),
            meta("b", "target-role=Started"),
            ["START"],
        ),
        "stopped by default": ("rsc_defaults target-role=Stopped", STARTED, ["START"]),
        "another resource is stopped": (meta("g", "target-role=Stopped"), STARTED, []),
        "the default is Started": (STOPPED, "rsc_defaults target-role=Started", []),
        "a stop instead of a demotion": (
            UNPROMOTED,
            meta("db-clone", "target-role=Stopped"),
            ["STATE"],
        ),
    },
)
def test_only_an_explicit_role_offers_a_start(cluster, file, expected):
    wanted = build(edited(cluster), edited(file))
    assert separate(wanted) == expected
    assert_means(wanted.lasting, edited(cluster))


def test_the_start_only_starts_its_resource():
    wanted = build(edited(STOPPED, STANDBY), edited(STARTED))
    assert_means(with_edits(wanted.lasting, wanted.separate), edited(STANDBY))


def test_removing_the_exception_from_a_state_sets_that_state():
    default = "rsc_defaults target-role=Stopped"
    wanted = build(edited(default, STARTED), edited(default))
    assert separate(wanted) == ["STATE"]
    assert_means(wanted.lasting, edited(default, STARTED))


@table(
    "cluster, file",
    {
        "a new resource is stopped": ([], ["primitive d Dummy meta target-role=Stopped"]),
        "a stopped resource is removed": (["=10s += meta target-role=Stopped"], [WITHOUT_C]),
        "a moved resource is removed": ([MOVED], [WITHOUT_C]),
    },
)
def test_a_state_comes_and_goes_with_its_resource(cluster, file):
    wanted = build(edited(*cluster), edited(*file))
    assert_means(wanted.lasting, edited(*file))
    assert (kept(wanted), separate(wanted), obstacles(wanted)) == ([], [], [])


@table("state, is_kept", {"unmanaged": (UNMANAGED, True), "managed": ("", False)})
def test_a_disabled_monitor_is_a_part_of_being_unmanaged(state, is_kept):
    cluster = edited(state, "interval=10s += enabled=false")
    assert_means(build(cluster, BASE).lasting, cluster if is_kept else BASE)


@table(
    "cluster, file, is_guess",
    {
        "an attribute is added": ("", f"{SITE}a", False),
        "it is changed": (f"{SITE}a", f"{SITE}b", True),
        "it is removed": (f"{SITE}a", "", True),
        "a utilization is changed": ("n2 += utilization cpu=1", "n2 += utilization cpu=2", False),
        "an unknown property is added": ("", "property own: leader=n1", False),
        "that is changed": ("property own: leader=n1", "property own: leader=n2", True),
        "that is removed": ("property own: leader=n1", "", True),
        "a defined property is removed": ("stonith-enabled=true += batch-limit=7", "", False),
    },
)
def test_what_may_be_an_agents_is_a_guess(cluster, file, is_guess):
    wanted = build(edited(cluster), edited(file))
    assert separate(wanted) == ["GUESS"] * is_guess
    assert_means(wanted.lasting, edited(cluster if is_guess else file))
    assert_means(with_edits(wanted.lasting, wanted.separate), edited(file))


def test_a_state_comes_first_and_a_start_last():
    wanted = build(edited(STOPPED, f"{SITE}a"), edited(STARTED, MOVED))
    assert separate(wanted) == ["STATE", "GUESS", "START"]


def test_a_new_clone_comes_with_its_own_stop():
    result = build(BASE, edited("clone c-clone c meta target-role=Stopped"))
    assert (value_of(result.lasting, "target-role"), result.separate) == ("Stopped", ())


def test_an_inherited_state_that_the_file_would_override_is_kept():
    cluster = edited(meta("g", "is-managed=false"))
    result = build(cluster, edited(meta("b", "is-managed=true"), text=cluster))
    assert [(item.key.owner.name, item.kind.value) for item in result.kept] == [("b", "unmanaged")]
