"""The files that must not replace a cluster's configuration, each beside the nearest that may."""

from hadoctor.model.versions.wanted_refusals import uncertain_states
from tests.repair.tables import table
from tests.scheduler.plan.test_drift import model

from .building import (
    BASE,
    EDIT,
    MAINTENANCE,
    MOVED,
    RENAMED_C,
    STANDBY,
    STOPPED,
    UNMANAGED,
    WITHOUT_C,
    build,
    edited,
    meta,
    obstacles,
)

NAMED = "stonith-enabled=true += cluster-name="
STOPPED_GROUP = meta("g", "target-role=Stopped")
RENAMED_GROUP = ["group g => group h", "home g => home h"]
LEAVES_GROUP = "group g a b => group g a"


@table(
    "cluster, file, expected",
    {
        "the same name": (f"{NAMED}web", [f"{NAMED}web"], []),
        "no name in the file": (f"{NAMED}web", [], []),
        "another name": (f"{NAMED}web", [f"{NAMED}shop"], ["other-cluster"]),
        "other nodes": ("", ["n1 => m1", "n2 => m2"], ["other-cluster"]),
        "a node joins": ("", ["node 3: n3"], ["membership"]),
        "a node leaves": ("", ["node 2: n2 =>"], ["membership"]),
        "a remote node joins": ("", ["node r1:remote", "primitive r1 ocf:pacemaker:remote"], []),
    },
)
def test_the_file_must_be_for_this_cluster_and_its_nodes(cluster, file, expected):
    assert obstacles(build(edited(cluster), edited(*file))) == expected


@table(
    "part, expected",
    {
        "one of the nodes": ("node 2: n2", []),
        "a further one": ("node 2: n2\nnode 3: n3", ["membership"]),
    },
)
def test_a_part_need_not_have_all_nodes(part, expected):
    assert obstacles(build(BASE, part, is_whole=False)) == expected


@table(
    "state, file, is_refused",
    {
        "a rename": ("", [RENAMED_C], False),
        "a rename of a stopped resource": (STOPPED, [RENAMED_C], True),
        "and it stays stopped": (STOPPED, [STOPPED, RENAMED_C], False),
        "another agent replaces it": (STOPPED, [WITHOUT_C, "primitive d systemd:nginx"], False),
        "a rename of a moved resource": (MOVED, [RENAMED_C], True),
        "a rename during a standby": (STANDBY, [RENAMED_C], False),
        "a rename of a group": ("", RENAMED_GROUP, False),
        "a rename of a stopped group": (STOPPED_GROUP, RENAMED_GROUP, True),
        "a rename of a moved group": ("location cli-prefer-g g inf: n2", RENAMED_GROUP, True),
        "a member leaves a group": ("", [LEAVES_GROUP], False),
        "it leaves a stopped group": (STOPPED_GROUP, [LEAVES_GROUP], True),
        "it leaves an unmanaged group": (meta("g", "is-managed=false"), [LEAVES_GROUP], True),
        "it is stopped itself": (meta("b", "target-role=Stopped"), [LEAVES_GROUP], False),
        "a stopped resource joins a group": (STOPPED, ["group g a b += c"], False),
    },
)
def test_a_rename_or_regrouping_must_not_lose_a_state(state, file, is_refused):
    assert set(obstacles(build(edited(state), edited(*file)))) == (
        {"state"} if is_refused else set()
    )


@table(
    "state, is_refused",
    {
        "running": ("", False),
        "stopped": (STOPPED, False),
        "a node is in standby": (STANDBY, False),
        "unmanaged": (UNMANAGED, True),
        "unmanaged by default": ("rsc_defaults is-managed=false", True),
        "another one is unmanaged": (meta("g", "is-managed=false"), False),
        "in maintenance": (meta("c", "maintenance=true"), True),
        "the cluster is in maintenance": (MAINTENANCE, True),
    },
)
def test_a_resource_is_only_removed_if_it_can_be_stopped(state, is_refused):
    assert obstacles(build(edited(state), edited(WITHOUT_C))) == ["state"] * is_refused


@table(
    "file, is_refused",
    {
        "its clone is renamed": (["db-clone => ms-db"], True),
        "its primitive is renamed": (["primitive db => primitive pg", "db meta => pg meta"], True),
        "it is removed": (
            ["primitive db ocf:pacemaker:Stateful =>", "clone db-clone db meta promotable=true =>"],
            False,
        ),
        "it is edited": ([meta("db-clone", "notify=true")], False),
    },
)
def test_a_promotable_resource_is_never_renamed(file, is_refused):
    assert obstacles(build(BASE, edited(*file))) == ["promotable"] * is_refused


def test_an_ordinary_clone_may_be_renamed():
    assert obstacles(build(edited("clone old c"), edited("clone new c"))) == []


ALERT = "alert mail /usr/local/bin/alert"


@table(
    "schema, edit, expected",
    {
        "an old schema": ("pacemaker-2.0", EDIT, []),
        "it is too old for an alert": ("pacemaker-2.0", ALERT, ["schema"]),
        "the first with alerts": ("pacemaker-2.5", ALERT, []),
        "an unknown schema": ("pacemaker-next", ALERT, []),
        "no schema allows it": ("pacemaker-3.7", "interval=10s += on-fail=panic", ["invalid"]),
    },
)
def test_the_schema_must_allow_the_file(schema, edit, expected):
    assert obstacles(build(BASE, edited(edit), schema=schema)) == expected


@table("state, count", {"a running group": ("", 0), "a stopped group": (STOPPED_GROUP, 1)})
def test_a_new_member_inherits_the_state_of_its_group(state, count):
    old = edited(state)
    new = edited("group g a b += c", text=old)
    assert len([*uncertain_states(model(old), model(new))]) == count


WITH_PARAMETER = "primitive c ocf:heartbeat:Dummy += params state=/run/c"
UNMONITORED = "interval=10s += enabled=false"


@table(
    "cluster, edit, expected",
    {
        "it is managed": ([], WITH_PARAMETER, []),
        "it is unmanaged": ([UNMANAGED], WITH_PARAMETER, ["state"]),
        "another agent": ([UNMANAGED], "c ocf:heartbeat:Dummy => c ocf:pacemaker:Dummy", ["state"]),
        "only a timeout": ([UNMANAGED], "interval=10s += timeout=45s", []),
        "no monitor runs": ([UNMANAGED, UNMONITORED], WITH_PARAMETER, []),
        "nor in maintenance": ([UNMANAGED, MAINTENANCE], WITH_PARAMETER, []),
    },
)
def test_the_monitor_of_an_unmanaged_resource_keeps_its_parameters(cluster, edit, expected):
    assert obstacles(build(edited(*cluster), edited(*cluster, edit))) == expected


@table(
    "file, expected",
    {
        "unmanaged, with a parameter": ([UNMANAGED, WITH_PARAMETER], ["state"]),
        "maintenance, with a removal": ([MAINTENANCE, WITHOUT_C], ["state"]),
        "maintenance, with a parameter": ([MAINTENANCE, EDIT], []),
        "a standby, with a removal": ([STANDBY, WITHOUT_C], []),
    },
)
def test_a_state_of_the_file_does_not_stop_the_change_halfway(file, expected):
    assert obstacles(build(BASE, edited(*file))) == expected


def test_a_refusal_names_the_state_once():
    (refusal,) = build(edited(STOPPED_GROUP), edited(*RENAMED_GROUP)).refusals
    kind, key = refusal.state
    assert (kind.value, key.owner.name, key.name) == ("stopped", "g", "target-role")


BUNDLE = "bundle box docker image=web"


@table(
    "state, expected",
    {"it runs": ("", []), "it is stopped": (" meta target-role=Stopped", ["state"])},
)
def test_a_renamed_bundle_must_not_lose_its_state(state, expected):
    assert (
        obstacles(build(edited(BUNDLE + state), edited(BUNDLE.replace("box", "crate")))) == expected
    )


@table("state, count", {"it runs": ("", 0), "it is stopped": (STOPPED, 1)})
def test_a_resource_with_another_agent_may_be_the_successor(state, count):
    new = edited(WITHOUT_C, "primitive d ocf:heartbeat:anything")
    assert len([*uncertain_states(model(edited(state)), model(new))]) == count


@table(
    "cluster, expected", {"a new value": ("one", ["unsupported"]), "crm has loaded it": ("é", [])}
)
def test_crm_text_cannot_bring_a_letter_outside_ascii(cluster, expected):
    old, new = (edited(f"fake=one => fake={value}") for value in (cluster, "é"))
    assert obstacles(build(old, new)) == expected


TEMPLATE = ["rsc_template t Dummy params state=/a op monitor interval=9s", "primitive d @t"]


@table(
    "cluster, file",
    {
        "in its template": ([*TEMPLATE, "@t += meta is-managed=false"], ["state=/a => state=/b"]),
        "with a new monitor": (
            [meta("a", "is-managed=false")],
            ["fake=one => fake=two op monitor interval=9s"],
        ),
        "with an unmanaged group": ([], [WITH_PARAMETER, "group h c meta is-managed=false"]),
    },
)
def test_other_ways_to_give_an_unmanaged_monitor_new_parameters(cluster, file):
    assert obstacles(build(edited(*cluster), edited(*cluster, *file))) == ["state"]


@table(
    "agent, limit, expected",
    {
        "Redis": ("ocf:heartbeat:redis", "promoted-max=2", ["promotable"]),
        "PostgreSQL, with the old name": ("ocf:heartbeat:pgsql", "master-max=2", ["promotable"]),
        "MySQL": ("ocf:heartbeat:mysql", "promoted-max=3", ["promotable"]),
        "still one": ("ocf:heartbeat:redis", "promoted-max=1", []),
        "Galera": ("ocf:heartbeat:galera", "promoted-max=2", []),
        "DRBD": ("ocf:linbit:drbd", "promoted-max=2", []),
    },
)
def test_an_agent_that_knows_one_primary_gets_no_second(agent, limit, expected):
    database = [f"primitive store {agent}", "clone stores store meta notify=false promotable=true"]
    file = edited(*database, f"notify=false promotable=true += {limit}")
    assert obstacles(build(edited(*database), file)) == expected


REDIS = "primitive store ocf:heartbeat:redis"
TWO_PRIMARIES = [REDIS, "clone stores store meta promotable=true promoted-max=2"]
IN_BUNDLE = (
    "bundle box docker image=x replicas=3 promoted-max=1 network control-port=3121 primitive store"
)


@table(
    "cluster, file, expected",
    {
        "a new clone": ([], TWO_PRIMARIES, ["promotable"]),
        "a bundle": ([REDIS, IN_BUNDLE], [REDIS, IN_BUNDLE, "-max=1 => -max=2"], ["promotable"]),
        "room for the second": (
            [*TWO_PRIMARIES, "promoted-max=2 += clone-max=1"],
            TWO_PRIMARIES,
            ["promotable"],
        ),
        "the cluster has two already": (TWO_PRIMARIES, [*TWO_PRIMARIES, EDIT], []),
    },
)
def test_other_ways_to_a_second_primary(cluster, file, expected):
    assert obstacles(build(edited(*cluster), edited(*file))) == expected


@table(
    "agent, before, after, expected",
    {
        "PAF": ("ocf:heartbeat:pgsqlms", "notify=true", "", ["unsafe"]),
        "DRBD": ("ocf:linbit:drbd", "notify=true", "notify=true clone-node-max=2", ["unsafe"]),
        "PAF in maintenance": (
            "ocf:heartbeat:pgsqlms",
            "notify=true maintenance=true",
            "",
            ["unsafe"],
        ),
        "a stopped PAF": ("ocf:heartbeat:pgsqlms", "notify=true target-role=Stopped", "", []),
        "the cluster has that fault": ("ocf:heartbeat:pgsqlms", "", "priority=1", []),
        "an agent that does not check": ("ocf:heartbeat:redis", "notify=true", "", ["unsafe"]),
        "PostgreSQL": ("ocf:heartbeat:pgsql", "notify=true", "", ["unsafe"]),
        "MySQL": ("ocf:heartbeat:mysql", "notify=true", "notify=false", ["unsafe"]),
        "an agent that needs nothing": ("ocf:pacemaker:Stateful", "notify=true", "", []),
    },
)
def test_a_running_clone_gets_no_attribute_that_its_agent_rejects(agent, before, after, expected):
    cluster, file = (
        edited(f"primitive store {agent}", f"clone stores store meta promotable=true {attributes}")
        for attributes in (before, after)
    )
    assert obstacles(build(cluster, file)) == expected


@table(
    "pause",
    {
        "its maintenance": "target-role=Stopped += maintenance=true",
        "it is unmanaged": "target-role=Stopped += is-managed=false",
        "the cluster's maintenance": MAINTENANCE,
        "a node's maintenance": "node 2: n2 += attributes maintenance=on",
    },
)
def test_a_clone_may_still_run_if_it_was_stopped_during_a_pause(pause):
    clone = "clone stores store meta notify=true promotable=true target-role=Stopped"
    cluster = ["primitive store ocf:heartbeat:pgsqlms", clone, pause]
    file = [*cluster, "store meta notify=true => store meta"]
    assert obstacles(build(edited(*cluster), edited(*file))) == ["unsafe"]


@table(
    "agent, edits",
    {
        "no longer promotable": (
            "heartbeat:pgsqlms",
            ["notify=true promotable=true => notify=true"],
        ),
        "no clone": (
            "heartbeat:pgsqlms",
            ["clone stores store meta notify=true promotable=true =>"],
        ),
        "a waiver in the same edit": (
            "linbit:drbd",
            [
                "store meta notify=true => store meta",
                "drbd += params ignore_missing_notifications=true",
            ],
        ),
    },
)
def test_other_ways_to_make_an_agent_reject_its_clone(agent, edits):
    cluster = [
        f"primitive store ocf:{agent}",
        "clone stores store meta notify=true promotable=true",
    ]
    assert obstacles(build(edited(*cluster), edited(*cluster, *edits))) == ["unsafe"]


@table(
    "before, after, expected",
    {
        "it becomes unique": ("", "globally-unique=true", ["promotable"]),
        "it is no longer unique": ("globally-unique=yes", "", ["promotable"]),
        "the default is written out": ("", "globally-unique=false", []),
        "it stays unique": ("globally-unique=true", "globally-unique=true clone-max=4", []),
    },
)
def test_the_instances_of_a_promotable_resource_are_never_renamed(before, after, expected):
    cluster, file = (edited(f"db meta promotable=true += {text}") for text in (before, after))
    assert obstacles(build(cluster, file)) == expected
