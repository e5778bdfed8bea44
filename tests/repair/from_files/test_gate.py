"""What the gate refuses about a commit, and what it leaves to a person. The scheduler is scripted."""

import re
from types import SimpleNamespace

import pytest

from hadoctor.facts import Unknown
from hadoctor.facts.node.cluster import ClusterState, NodeState, ResourceState
from hadoctor.repair.gate import commits, simulation
from hadoctor.repair.gate.commits import modes_lost_with_restarts
from hadoctor.repair.gate.fence_targets import changed_fence_targets
from hadoctor.repair.gate.prediction import Prediction
from hadoctor.repair.gate.shared_holders import taken_from_others, used_twice
from hadoctor.repair.observe.health import LiveLoss, LossKind, ResourceHealth
from hadoctor.repair.plan import commit as planned_commit
from hadoctor.repair.work.actions import COROSYNC, PACEMAKER, Reload, Rollout, WhileStopped
from hadoctor.repair.work.step import Disruption, Harm
from hadoctor.scheduler.moves import find_moves
from hadoctor.util.formats import TEMPORARY_STOP
from tests.model.pacemaker.read import pacemaker
from tests.repair.fake_cluster import Resource
from tests.repair.gate.answers import assert_answer
from tests.repair.gate.scripted_scheduler import after_maintenance, containing, react
from tests.repair.tables import table

from .site import EDIT, MAINTENANCE, WITHOUT_WEB, text_with

APP, WEB = (
    Resource("app", agent="ocf:pacemaker:Dummy"),
    Resource("web", agent="ocf:heartbeat:Delay"),
)
EDITED = containing("45s")
SPARE = 'primitive spare stonith:fence_dummy params pcmk_host_list="n1 n2"'


def predict(site, *edits):
    return site.gate.commit(*site.repair_for(*edits))


@table(
    "event, refuses_edit, refuses_removal",
    {
        "all is well": (lambda _: None, False, False),
        "no coordinator": (lambda site: site.having(has_dc=False), True, True),
        "no quorum": (
            lambda site: site.on("2", daemons="").on("1", waits_for_all=True),
            True,
            True,
        ),
        "a split": (lambda site: site.on("2", side="other"), True, True),
        "a node is off": (lambda site: site.on("2", daemons=""), False, False),
        "the resource is blocked": (lambda site: site.flag("web", blocked="true"), False, True),
        "it is unmanaged": (lambda site: site.flag("web", managed="false"), False, True),
        "it has failed": (lambda site: site.flag("web", failed="true"), False, False),
        "its node is unclean": (lambda site: site.on("1", flags="unclean"), None, True),
    },
)
def test_the_preconditions(make_site, event, refuses_edit, refuses_removal):
    site = make_site()
    event(site)
    assert bool(predict(site, WITHOUT_WEB).objections) is refuses_removal
    assert refuses_edit in (None, bool(predict(site, EDIT).objections))


@table(
    "reaction, expected",
    {
        "nothing happens": (react(EDITED), ["no refused", "no risk", "no loss"]),
        "a restart": (
            react(EDITED, "restart app n1"),
            ["loss: INTERRUPTION app", "no refused", "no risk"],
        ),
        "a move": (
            react(EDITED, APP._replace(on="2")),
            ["loss: MOVE app", "no refused", "no risk"],
        ),
        "it can run nowhere": (react(EDITED, APP._replace(on="")), ["risk of OUTAGE"]),
        "a fencing": (react(EDITED, "fence n2"), ["refused"]),
        "it never ends": (react(EDITED, settles=False), ["refused"]),
    },
)
def test_the_reaction(make_site, reaction, expected):
    assert_answer(predict(make_site(script=[reaction]), EDIT), expected)


DISK = "primitive {0} ocf:heartbeat:Filesystem params device=/dev/sd{1} directory=/{0} fstype=ext4"
ADDRESS = "primitive {0} ocf:heartbeat:IPaddr2 params ip=10.0.0.{1}"


def holding(primitive, text):
    """In `text`, "a=7@n1" is the resource a, which has the thing 7 and runs on n1. "!" makes it unmanaged."""
    found = re.findall(r"(\w)=(\d)@(\w*)(!?)", text)
    lines = (
        primitive.format(name, thing) + " meta is-managed=false" * bool(mark)
        for name, thing, _, mark in found
    )
    resources = (
        ResourceState(name, "", "Started", tuple(node.split()), managed=not mark)
        for name, _, node, mark in found
    )
    nodes = tuple(NodeState(name, online=True) for name in ("n1", "n2"))
    cluster = ClusterState("n1", nodes=nodes, resources=tuple(resources))
    return SimpleNamespace(cluster=cluster, pacemaker=pacemaker("\n".join(lines) + "\n"))


@table(
    "primitive",
    {
        "a disk": DISK,
        "a disk by its label": DISK.replace("/dev/sd{1}", '"LABEL=disk{1}"'),
        "a disk without a type": DISK.replace(" fstype=ext4", ""),
        "an address": ADDRESS,
    },
)
@table(
    "before, after, stopped_first, is_refused",
    {
        "a second one starts elsewhere": ("a=7@n1", "a=7@n1 b=7@n2", "", True),
        "the first is unmanaged": ("a=7@n1!", "a=7@n1! b=7@n2", "", True),
        "they move apart": ("a=7@n1 b=7@n1", "a=7@n1 b=7@n2", "", True),
        "they swap": ("a=7@n1 b=8@n2", "a=8@n1 b=7@n2", "", True),
        "a new one takes over": ("a=7@n1", "a=8@n1 b=7@n1", "", True),
        "it takes over after maintenance": ("a=7@n1!", "a=8@n1! b=7@", "", True),
        "one stops while the other starts": ("a=7@n1 b=7@", "a=7@ b=7@n2", "", True),
        "one stops for a new one": ("a=7@n1", "a=7@ b=7@n2", "", True),
        "the first was stopped": ("a=7@", "a=8@ b=7@n2", "", False),
        "a rename": ("a=7@n1", "b=7@n2", "a", False),
        "it starts on the same node": ("a=7@n1", "a=7@n1 b=7@n1", "", False),
        "it does not start": ("a=7@n1", "a=7@n1 b=7@", "", False),
        "they were apart before": ("a=7@n1 b=7@n2", "a=7@n1 b=7@n2", "", False),
        "another value": ("a=7@n1", "a=7@n1 b=8@n2", "", False),
    },
)
def test_two_resources_never_begin_to_use_one_thing(
    primitive, before, after, stopped_first, is_refused
):
    objections = used_twice(holding(primitive, before), holding(primitive, after), [*stopped_first])
    assert bool([*objections]) is is_refused


@table("primitive, is_refused", {"a disk": (DISK, True), "an address": (ADDRESS, False)})
def test_a_disk_that_stays_mounted_keeps_its_name_in_the_cib(primitive, is_refused):
    objections = used_twice(holding(primitive, "a=7@n1!"), holding(primitive, "a=8@n1!"), ())
    assert bool([*objections]) is is_refused


@table(
    "primitive, before, after, losing",
    {
        "the duplicate leaves": (ADDRESS, "a=7@n1 b=7@n1", "a=7@n1", [("a",)]),
        "it gets another address": (ADDRESS, "a=7@n1 b=7@n1", "a=7@n1 b=8@n1", [("a",)]),
        "it is on another node": (ADDRESS, "a=7@n1 b=7@n2", "a=7@n1", []),
        "the other moves away": (ADDRESS, "a=7@n1 b=7@n1", "a=7@n2", []),
        "it was stopped": (ADDRESS, "a=7@n1 b=7@", "a=7@n1", []),
        "a second mount": (DISK, "a=7@n1 b=7@n1", "a=7@n1", []),
    },
)
def test_a_stop_takes_a_shared_address_from_the_other_resource(primitive, before, after, losing):
    risks = taken_from_others(holding(primitive, before), holding(primitive, after))
    assert [risk.subjects for risk in risks if risk.needs_person] == losing


@table(
    "edits, nodes",
    {
        "the map swaps the nodes": (
            ['pcmk_host_list="n1 n2" => pcmk_host_map="n1:n2;n2:n1"'],
            ("n1", "n2"),
        ),
        "one node gets a plug": (['pcmk_host_list="n1 n2" => pcmk_host_map="n1:7;n2:n2"'], ("n1",)),
        "another address": (['"n1 n2" += ip=10.0.0.9'], ("n1", "n2")),
        "a further device has the other node's plug": (
            ["primitive spare stonith:fence_dummy params pcmk_host_list=n2 plug=n1"],
            ("n2",),
        ),
        "a further device": ([f"{SPARE} ip=10.0.0.9"], None),
        "a delay": (['"n1 n2" += pcmk_delay_max=5s'], None),
        "a rename": (["primitive power => primitive ipmi"], None),
    },
)
def test_another_machine_for_a_fence_device_needs_a_person(edits, nodes):
    risks = changed_fence_targets(pacemaker(text_with()), pacemaker(text_with(*edits)))
    assert [risk.subjects for risk in risks if risk.needs_person] == [*filter(None, [nodes])]


BOARDS = [
    f"primitive ipmi{n} stonith:fence_ipmilan params ip=10.0.0.9 ipport=623{n} pcmk_host_list=n{n}"
    for n in (1, 2)
]


@table(
    "edit, nodes",
    {
        "another port": ("ipport=6231 => ipport=6233", [("n1",)]),
        "it loses its list of nodes": ("6231 pcmk_host_list=n1 => 6231", [("n2",)]),
        "another login": ("ipport=6231 += username=admin", []),
    },
)
def test_a_management_board_is_one_machine(edit, nodes):
    old, new = pacemaker(text_with(*BOARDS)), pacemaker(text_with(*BOARDS, edit))
    assert [risk.subjects for risk in changed_fence_targets(old, new)] == nodes


@table("stops", {"the stop is blocked": False, "the stop does not depend on it": True})
def test_a_removal_beside_an_unmanaged_resource(make_site, stops):
    script = [react(containing(TEMPORARY_STOP), WEB._replace(on=""))] if stops else []
    site = make_site(script=script)
    site.flag("app", managed="false")
    assert bool(predict(site, WITHOUT_WEB).objections) is not stops


def test_the_stop_before_a_removal_is_predicted_with_what_depends_on_it(make_site):
    stop = react(containing(TEMPORARY_STOP), WEB._replace(on=""), "restart app n1")
    assert {"app", "web"} <= predict(make_site(script=[stop]), WITHOUT_WEB).affected


@table(
    "cluster, file, needs_person",
    {
        "a further device": ([], [SPARE], False),
        "a device is renamed": ([], ["primitive power => primitive ipmi"], False),
        "a device fewer": ([SPARE], [], True),
        "a level fewer": (
            [SPARE, "fencing_topology n1: power spare"],
            [SPARE, "fencing_topology n1: power"],
            True,
        ),
        "a level more": (
            [SPARE, "fencing_topology n1: power"],
            [SPARE, "fencing_topology n1: power spare"],
            False,
        ),
        "a node is left out": ([], ['"n1 n2" => n1'], True),
        "fencing is disabled": ([], ["enabled=true => enabled=false"], True),
    },
)
def test_less_fencing_needs_a_person(make_site, cluster, file, needs_person):
    prediction = predict(make_site(*cluster), *file)
    risks = [risk for risk in prediction.risks if not {"spare", "ipmi"} & {*risk.subjects}]
    assert (prediction.objections, any(risk.needs_person for risk in risks)) == ((), needs_person)


@table("effects", {"a restart": ["restart app n1"], "no effect": []})
def test_an_effect_that_waits_for_the_end_of_maintenance_needs_a_person(make_site, effects):
    site = make_site(
        MAINTENANCE, script=[react(lambda cib: EDITED(cib) and after_maintenance(cib), *effects)]
    )
    prediction = predict(site, EDIT)
    assert [f"{task} {name} {node}" for task, name, node, _ in prediction.postponed] == effects
    assert (prediction.needs_person, prediction.reactions) == (bool(effects), ())


@pytest.mark.parametrize("mode", ["standby", "maintenance"])
@table(
    "action, is_refused",
    {
        "its restart": (WhileStopped(("n2",), (COROSYNC, PACEMAKER)), True),
        "that of another node": (WhileStopped(("n1",), (COROSYNC, PACEMAKER)), False),
        "a reload": (Reload("n2"), False),
    },
)
def test_no_restart_ends_the_temporary_mode_of_a_node(make_site, mode, action, is_refused):
    site = make_site().on("2", attributes={mode: "on"})
    rollout = Rollout(("n1", "n2"), (action,), Disruption.RESTART)
    assert bool(site.gate.modes_lost_with(rollout).objections) is is_refused


PROMOTABLE = ["primitive db ocf:pacemaker:Stateful", "clone db-clone db meta promotable=true"]


@table(
    "cluster, edit, harms",
    {
        "a second primary": (PROMOTABLE, "promotable=true += promoted-max=2", {Harm.WRITES}),
        "still one": (PROMOTABLE, "promotable=true += promoted-max=1", set()),
        "a first replica": (
            [*PROMOTABLE, "promotable=true += clone-max=1"],
            "clone-max=1 => clone-max=2",
            set(),
        ),
        "room for a second primary": (
            [*PROMOTABLE, "promotable=true += clone-max=1 promoted-max=2"],
            "clone-max=1 => clone-max=2",
            {Harm.WRITES},
        ),
        "more instances": (
            ["clone web-clone web meta clone-max=1"],
            "clone-max=1 => clone-max=2",
            {Harm.SECOND_INSTANCE},
        ),
        "a clone with one": ([], "clone web-clone web meta clone-max=1", set()),
        "a new clone": ([], "clone web-clone web", {Harm.SECOND_INSTANCE}),
        "more replicas of a bundle": (
            ["bundle box docker image=x replicas=1 network control-port=3121 primitive web"],
            "replicas=1 => replicas=2",
            {Harm.SECOND_INSTANCE},
        ),
    },
)
def test_a_second_instance_needs_a_person(make_site, monkeypatch, cluster, edit, harms):
    monkeypatch.setattr(commits, "running_orphans", lambda *_: ())
    prediction = predict(make_site(*cluster), *cluster, edit)
    assert prediction.harms & {Harm.WRITES, Harm.SECOND_INSTANCE} == harms


@table("restarts, count", {"a restart": (True, 1), "no restart": (False, 0)})
def test_a_restart_needs_the_cib_to_rule_out_a_temporary_standby(make_site, restarts, count):
    actions = [WhileStopped(("n1",), (PACEMAKER,), ())] if restarts else []
    assert (
        len([*modes_lost_with_restarts(actions, make_site().status, Unknown("no answer"))]) == count
    )


@table(
    "effects, needs_person",
    {"it starts": ([APP._replace(id="more", on="1")], False), "it cannot": ([], True)},
)
def test_a_new_resource_that_cannot_start_needs_a_person(make_site, effects, needs_person):
    site = make_site(script=[react(containing('id="more"'), *effects)])
    prediction = predict(site, "primitive more ocf:pacemaker:Dummy")
    assert (("more",) in [risk.subjects for risk in prediction.risks]) == needs_person


@table(
    "value, reaction, needs_person",
    {
        "a device that exists": ("/dev/sdc", "restart app n1", False),
        "a mistyped device": ("/dev/sdx", "restart app n1", True),
        "a mistyped configuration file": ("/etc/app.cfn", "restart app n1", True),
        "a file that the service creates": ("/run/app.pid", "restart app n1", False),
        "a program with arguments": ('"/usr/bin/app -v"', "restart app n1", False),
        "no path": ("two", "restart app n1", False),
        "a node that lacks the old path too": ("/opt/app", APP._replace(on="2"), False),
    },
)
def test_a_start_with_new_parameters(make_site, value, reaction, needs_person):
    site = make_site(
        "fake=one => fake=/dev/sdb", script=[react(lambda cib: b"/dev/sdb" not in cib, reaction)]
    )
    site.nodes["n1"].files |= {"/dev/sdb": b"", "/dev/sdc": b""}
    prediction = predict(site, f"fake=one => fake={value}")
    notes = [gap for gap in prediction.unchecked if gap.subjects == ("app",) and not gap.harm]
    assert (prediction.needs_person, len(notes)) == (needs_person, 1)


def test_a_restart_with_the_same_parameters_leaves_nothing_unchecked(make_site):
    assert predict(make_site(script=[react(EDITED, "restart app n1")]), EDIT).unchecked == ()


@table(
    "edits, started",
    {
        "a mount point": (["/srv => /opt/data"], []),
        "a new resource may bring it": (
            ["/dev/sdb => /dev/vg/data", "primitive vg ocf:heartbeat:LVM"],
            [APP._replace(id="vg", on="1")],
        ),
    },
)
def test_a_path_that_the_change_itself_may_create(make_site, edits, started):
    disk = "primitive disk ocf:heartbeat:Filesystem params device=/dev/sdb directory=/srv"
    restart = react(lambda cib: b"/data" in cib, "restart disk n1", *started)
    prediction = predict(make_site(disk, script=[restart]), disk, *edits)
    assert "disk" in prediction.affected
    assert "disk" not in prediction.subjects_of(Harm.OUTAGE)


@pytest.mark.parametrize(
    ("lost", "is_covered"), [({"n2"}, True), ({"n3"}, False), ({"n2", "n3"}, False)]
)
def test_only_a_replica_that_is_meant_to_stop_need_not_stay_promotable(make_site, lost, is_covered):
    site = make_site(*PROMOTABLE)
    state = ResourceHealth(site.live_cib().cluster, b"", site.pacemaker)
    stop = LiveLoss(LossKind.INSTANCE, "db", "db stops on n2", nodes=frozenset({"n2"}))
    effects = commits.lasting_effects(state, state, Prediction(lasting_losses=(stop,)), ())
    loss = LiveLoss(LossKind.REPLICA, "db", "", nodes=frozenset(lost))
    assert effects.final_approval(Disruption.NONE).covers(loss) is is_covered


def test_a_start_on_another_node_after_the_temporary_stop_is_a_takeover(make_site, monkeypatch):
    monkeypatch.setattr(planned_commit, "to_restart_separately", lambda *_: ("app",))
    moves = []

    def predict_takeover(before, after, _diagnosis):
        moves.extend(find_moves(before.cluster, after.cluster, before.pacemaker))
        return Prediction()

    monkeypatch.setattr(simulation, "predict_takeover", predict_takeover)
    stop = react(containing(TEMPORARY_STOP), APP._replace(on=""))
    site = make_site(script=[stop, react(containing('"two"'), APP._replace(on="2"))])
    predict(site, "fake=one => fake=two")
    assert [move.resource for move in moves if move.origin] == ["app"]


@pytest.mark.parametrize(("node", "gaps"), [("1", 0), ("2", 1)])
def test_a_renamed_resource_that_starts_elsewhere_is_not_checked(make_site, node, gaps):
    stop = react(containing(TEMPORARY_STOP), APP._replace(on=""))
    start = react(containing('id="shop"'), APP._replace(id="shop", on=node))
    site = make_site(script=[stop, start])
    assert len(predict(site, "primitive app => primitive shop").unchecked) == gaps


def test_a_restart_with_a_shorter_timeout_may_get_the_node_fenced(make_site):
    site = make_site("op_defaults timeout=60s", script=[react(EDITED, "restart app n1")])
    assert set(predict(site, EDIT).subjects_of(Harm.FENCING)) == {"app"}
