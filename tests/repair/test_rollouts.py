"""The rollouts of procedures: which there are, in which order they act, and how they are shown."""

from __future__ import annotations

import pytest

from hadoctor.collect.inputs.pacemaker import pacemaker_subject
from hadoctor.facts.node.processes import Process, Stack
from hadoctor.facts.node.running_corosync import RunningMap
from hadoctor.facts.node.sbd import SbdDisk, SbdDisks, SbdSlot
from hadoctor.facts.node.services import Service, Services
from hadoctor.facts.node.votequorum import QuorumState, Voter
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.model.pacemaker.sbd_config import read_sbd_config
from hadoctor.model.reload import Requires
from hadoctor.repair.observe.cluster_context import ClusterContext
from hadoctor.repair.plan.planners.sbd import in_stored_cib
from hadoctor.repair.plan.planners.sbd_timeouts import align_timeouts
from hadoctor.repair.plan.script import script
from hadoctor.repair.work.actions import (
    SBD_DROP_IN,
    Execute,
    Install,
    Need,
    PeerCopy,
    SetProperty,
    TextEdit,
    flatten,
)
from hadoctor.repair.work.allowlist import violations
from hadoctor.repair.work.step import Disruption
from hadoctor.report.rollout import rollout_steps
from hadoctor.source import Source
from hadoctor.target import DEFAULT_TARGETS
from tests.collect.probe.worlds import ADDRESSES, CONF, world
from tests.repair.changes import conf_change

from .planned import planned
from .planning import planned as recorded
from .test_conf import RUNNING
from .test_stack import QUORATE

THREE = QuorumState(True, total=3, quorum=2, voters=(Voter(1, 1), Voter(2, 1), Voter(3, 1)))
SITE = ClusterContext("n2", ("n1", "n3"), all_are_members=True, pacemaker=True, quorum=THREE)
SBD = "/etc/default/sbd"
DEVICE = (
    "quorum {\n provider: corosync_votequorum\n device {\n model: net\n votes: 1\n"
    " net {\n host: 10.0.0.9\n algorithm: ffsplit\n }\n }\n}\n"
)
DISK = SbdDisk("/dev/a", "", "7e", 15, 2, 1, 20, (SbdSlot("alpha", "clear"),))


def written(site: ClusterContext, needs: Requires, after: bytes = b"b\n"):
    return script(site, *conf_change(site, needs, b"a\n", after))


def kinds(rollout) -> str:
    return " ".join(type(one).__name__ for one in flatten(rollout.actions))


@pytest.mark.parametrize(
    ("site", "needs", "wanted", "disruption"),
    [
        (SITE, Requires.RELOAD, "Install Reload", Disruption.RELOAD),
        (
            SITE,
            Requires.DEVICE_RESTART,
            "Install Reload" + " WhileStopped" * 3,
            Disruption.RESTART,
        ),
        (
            SITE,
            Requires.ROLLING_RESTART,
            "Install InMaintenance" + " WhileStopped" * 3,
            Disruption.RESTART,
        ),
        (
            SITE._replace(needs_running_corosync=True),
            Requires.ROLLING_RESTART,
            "Install" + " OnStandby WhileStopped" * 3,
            Disruption.FAILOVER,
        ),
        (
            SITE._replace(quorum=THREE._replace(quorum=3)),
            Requires.ROLLING_RESTART,
            "InMaintenance WhileStopped Install",
            Disruption.RESTART,
        ),
        (
            SITE._replace(needs_running_corosync=True),
            Requires.FULL_STOP,
            "WhileStopped Install",
            Disruption.FAILOVER,
        ),
    ],
)
def test_the_least_disruption(site, needs, wanted, disruption) -> None:
    rollout = written(site, needs).rollout
    assert (kinds(rollout), rollout.disruption) == (wanted, disruption)
    assert written(site._replace(local="n3", peers=("n1", "n2")), needs).rollout == rollout


def test_none_on_proxmox_or_after_a_decision() -> None:
    assert written(SITE._replace(proxmox=True), Requires.RELOAD).rollout is None
    assert written(SITE, Requires.RELOAD).for_human_only().rollout is None


def test_steps_show_the_difference_without_secrets() -> None:
    rollout = written(SITE, Requires.FULL_STOP, b"totem {\n key: 0123456789abcdef\n}\n").rollout
    told = rollout_steps(rollout)
    assert [one.text for one in told[1:4]] == [
        "stop pacemaker and corosync on all nodes",
        "change /etc/corosync/corosync.conf on all nodes",
        "start corosync and pacemaker on all nodes",
    ]
    assert "+totem {" in told[2].difference
    assert "0123456789" not in str(told)


def sbd_procedure(code: str, settings: bytes, *facts, conf: str = CONF, running=True, **properties):
    pairs = "".join(
        f'<nvpair id="{name}" name="{name.replace("_", "-")}" value="{value}"/>'
        for name, value in properties.items()
    )
    cib = (
        '<cib validate-with="pacemaker-3.9" crm_feature_set="3.16.1"><configuration><crm_config>'
        f'<cluster_property_set id="p">{pairs}</cluster_property_set></crm_config>'
        "<nodes/><resources/><constraints/></configuration><status/></cib>"
    )
    names = ("corosync", "sbd", "pacemakerd") if running else ()
    found = planned(
        world({SBD: settings.decode()}),
        RunningMap(RUNNING),
        Stack(tuple(Process(name, 7) for name in names)),
        Services((Service("sbd", True, "enabled", start_seconds=60),)),
        QuorumState(True, expected=3, total=3, quorum=2),
        *facts,
        conf=conf,
        cib=cib.encode(),
        sbd=settings,
    )
    (procedure,) = (one for one in found.procedures if code in {cure.code for cure in one.cures})
    return procedure


def sbd_rollouts(*arguments, **options):
    return sbd_procedure(*arguments, **options).rollouts


@pytest.mark.real
def test_who_waits_for_the_watchdog_gets_more_time_first() -> None:
    settings = b"SBD_WATCHDOG_TIMEOUT=5\nSBD_DELAY_START=yes\n"
    (rollout,) = sbd_rollouts("FEN021", settings, conf=CONF + DEVICE, stonith_watchdog_timeout=10)
    assert rollout.actions[1:4] == (
        SetProperty("stonith-timeout", "84s"),
        SetProperty("stonith-watchdog-timeout", "70"),
        SetProperty("dc-deadtime", "90s"),
    )
    drop_in, file = (one for one in rollout.actions if isinstance(one, Install))
    assert (drop_in.path, drop_in.content.after[-4:]) == (SBD_DROP_IN, b"100\n")
    assert file.content == TextEdit(settings, settings.replace(b"=5", b"=35"))
    assert kinds(rollout).endswith("Install" + " OnStandby WhileStopped" * 2)


@pytest.mark.real
def test_a_timeout_that_stops_pacemaker_is_raised_in_the_stored_cib() -> None:
    settings = b"SBD_WATCHDOG_TIMEOUT=15\n"
    (rollout,) = sbd_rollouts("FEN006", settings, running=False, stonith_watchdog_timeout=10)
    assert kinds(rollout) == "Expect Execute Start"
    assert rollout.actions[1].do[-3:] == ("stonith-watchdog-timeout", "--update", "30")


@pytest.mark.parametrize("value", ["20", "20s"])
def test_the_watchdog_timeout_is_allowed_with_and_without_a_unit(value: str) -> None:
    """The records of released versions have the unit."""
    change = SetProperty("stonith-watchdog-timeout", value)
    assert not list(violations(script(SITE, change, *in_stored_cib(SITE, change)).rollout))


def sbd_device_procedures(disk: SbdDisk, parameter: str, action: str = "reboot"):
    name, value = parameter.split("=")
    cib = (
        '<cib validate-with="pacemaker-3.9" crm_feature_set="3.16.1"><configuration><crm_config>'
        f'<cluster_property_set id="p"><nvpair id="a" name="stonith-action" value="{action}"/>'
        '</cluster_property_set></crm_config><nodes><node id="1" uname="alpha"/></nodes><resources>'
        '<primitive id="fence" class="stonith" type="fence_sbd"><instance_attributes id="i">'
        f'<nvpair id="t" name="{name}" value="{value}"/></instance_attributes></primitive>'
        "</resources><constraints/></configuration><status/></cib>"
    )
    settings = b"SBD_DEVICE=/dev/a\n"
    return planned(
        world({SBD: settings.decode()}),
        RunningMap(RUNNING),
        Stack(tuple(Process(name, 7) for name in ("corosync", "sbd", "pacemakerd"))),
        QuorumState(True, expected=3, total=3, quorum=2),
        SbdDisks((disk,)),
        conf=CONF,
        cib=cib.encode(),
        sbd=settings,
    ).procedures


@pytest.mark.real
@pytest.mark.parametrize(
    ("parameter", "action", "raised"),
    [
        ("pcmk_reboot_timeout=25s", "reboot", "pcmk_reboot_timeout"),
        ("pcmk_off_timeout=25s", "off", "pcmk_off_timeout"),
        ("pcmk_off_timeout=25s", "reboot", ""),
        ("pcmk_reboot_timeout=36", "reboot", ""),
    ],
)
def test_msgwait_does_not_outgrow_the_timeout_of_a_device(parameter, action, raised) -> None:
    procedures = sbd_device_procedures(DISK, parameter, action)
    (headers,) = (made for made in procedures if made.title.startswith("correct the timeouts"))
    assert bool(headers.rollouts) == (not raised)
    if raised:
        assert headers.lines[1] == f"$ crm resource param fence set {raised} 36"


@pytest.mark.parametrize(("seconds", "is_automatic"), [(35, False), (36, True)])
def test_only_a_person_raises_msgwait_beyond_a_device(seconds, is_automatic, monkeypatch) -> None:
    monkeypatch.setattr("tests.repair.planned.check_plan", lambda *_: None)  # It would start bash.
    procedures = sbd_device_procedures(DISK, f"pcmk_reboot_timeout={seconds}")
    (headers,) = (made for made in procedures if made.title.startswith("correct the timeouts"))
    assert bool(headers.rollouts) is is_automatic


@pytest.mark.parametrize(
    ("parameter", "cured"), [("pcmk_off_timeout=70", True), ("pcmk_reboot_timeout=70", False)]
)
def test_no_property_cures_the_timeout_of_a_device(parameter: str, cured: bool) -> None:
    procedures = sbd_device_procedures(DISK._replace(watchdog=40, msgwait=80), parameter)
    assert any(cure.code == "FEN017" for made in procedures for cure in made.cures) == cured


@pytest.mark.real
def test_headers_are_rewritten_while_all_nodes_are_stopped() -> None:
    (rollout,) = sbd_rollouts("FEN029", b"SBD_DEVICE=/dev/a\n", SbdDisks((DISK,)))
    assert kinds(rollout) == "Require Expect WhileStopped Execute"
    assert rollout.actions[1].text == DISK.uuid
    (create,) = (one for one in flatten(rollout.actions) if isinstance(one, Execute))
    assert (create.do[-2], create.undo[-2]) == ("30", "20")


@pytest.mark.real
@pytest.mark.parametrize(
    "disk",
    [
        DISK._replace(slots=(*DISK.slots, SbdSlot("stranger", "clear"))),
        DISK._replace(slots=None),
        DISK._replace(uuid=""),
    ],
)
def test_not_on_a_disk_that_may_belong_to_others(disk) -> None:
    assert sbd_rollouts("FEN029", b"SBD_DEVICE=/dev/a\n", SbdDisks((disk,))) == ()


def test_the_shorter_watchdog_timeout_is_raised() -> None:
    texts = {"n1": b"SBD_WATCHDOG_TIMEOUT='20'\n", "n2": b"", "n3": b"SBD_WATCHDOG_TIMEOUT=20\n"}
    files = {node: read_sbd_config(Source(f"{node}:{SBD}", text)) for node, text in texts.items()}
    cib = b"<cib><configuration><crm_config/></configuration></cib>"
    pacemaker = pacemaker_subject(Source("cib.xml", cib), "cib", DEFAULT_TARGETS).facts.get(
        Pacemaker
    )
    _, file, restart = align_timeouts(SITE._replace(needs_running_corosync=True), pacemaker, files)
    assert (file.nodes, file.content.after, restart.node) == (("n2",), texts["n3"], "n2")
    assert file.path == SBD


@pytest.mark.real
@pytest.mark.parametrize(
    ("old", "new", "content"),
    [
        ("token: 5000", "token: 5000\n    tokn: 5", PeerCopy),
        ("name: shop", "name: store", TextEdit),
    ],
)
def test_a_file_that_is_not_in_effect(old, new, content) -> None:
    """With a warning it is replaced. Otherwise it is put into effect, if all nodes have it."""
    made = recorded(conf=lambda text: text.replace(old, new))
    ((rollout,),) = (one.rollouts for one in made.procedures if one.title.startswith("decide"))
    (file,) = (one for one in rollout.actions if isinstance(one, Install))
    assert isinstance(file.content, content)


@pytest.mark.real
@pytest.mark.parametrize(("other", "need"), [("joined", Need.MEMBERS), ("left", Need.OUTSIDE)])
def test_a_node_with_a_dead_address_may_be_a_member_through_another_link(other, need) -> None:
    keys = {"runtime.members.1.ip": "r(0) ip(127.0.1.1)", "runtime.members.2.status": other}
    facts = RunningMap(RUNNING | keys), Stack((Process("corosync", 7),))
    found = planned(world(), *facts, addresses=ADDRESSES)
    (restart,) = (one for one in found.procedures if one.title == "restart corosync on this node")
    assert restart.rollouts[0].actions[0].need is need


@pytest.mark.parametrize(
    ("active", "wanted"), [("active", ["Require Execute Start"]), ("inactive", [])]
)
def test_a_masked_pacemaker_starts_if_nothing_else_is_against_it(active, wanted) -> None:
    """The second corosync was not started by systemd."""
    units = (
        Service("corosync", True, "enabled", active),
        Service("pacemaker", False, "masked", "inactive"),
    )
    found = planned(
        world(),
        RunningMap(RUNNING),
        Stack((Process("corosync", 7),)),
        Services(units),
        conf=QUORATE,
    )
    (start,) = (one for one in found.procedures if one.title == "start pacemaker on this node")
    assert [kinds(one) for one in start.rollouts] == wanted
