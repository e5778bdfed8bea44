"""Commands that change resources: places, old forms, and what the real pcs cannot tell."""

import random

import pytest

import hadoctor
from hadoctor.model.pcs.load import load
from hadoctor.source import Source
from hadoctor.target import DEFAULT_TARGETS
from tests.generated import rounds

from .resource_commands import Script

A = "resource create a ocf:heartbeat:Dummy"
B = "resource create b ocf:heartbeat:Dummy"
STATEFUL = "resource create s ocf:pacemaker:Stateful"
DEVICE = "stonith create f fence_scsi devices=/dev/b"


def loaded(*commands, pcs="0.11"):
    text = "".join(f"pcs {command}\n" for command in commands)
    return load(Source("commands", text.encode()), DEFAULT_TARGETS.with_("pcs", pcs))


def element(found, id_):
    return next(one for one in found.configuration.walk() if one.id == id_)


def layout(parent):
    """As in `g(a b) c`."""
    inside = parent.all("primitive", "group", "clone", "master", "bundle")
    return " ".join(one.id + (f"({layout(one)})" if layout(one) else "") for one in inside)


def resources(found):
    return layout(found.configuration.first("resources"))


def test_values_have_their_places():
    found = loaded(
        "resource create ip 'ocf:heartbeat:IPaddr2' ip=192.0.2.1 op monitor interval='5s'"
        " start timeout=1min --group web",
        "resource update ip ip=192.0.2.2",
    )
    ip = element(found, "ip")
    assert [ip.place(one).text for one in ("class", "provider", "type")] == [
        "ocf",
        "heartbeat",
        "IPaddr2",
    ]
    assert element(found, "ip-instance_attributes-ip").place("value").line == 2
    assert element(found, "ip-monitor-interval-5s").place("interval").text == "5s"
    assert element(found, "ip-start-interval-0s").span.text == "start timeout=1min"
    assert element(found, "web").span.text == "web"


def test_what_pcs_adds_is_shown_at_the_agent_and_cannot_be_edited():
    stop = element(loaded(A), "a-stop-interval-0s")
    assert stop.span.text == "ocf:heartbeat:Dummy"
    assert not stop.whole.text
    assert not any(value.is_in_text for value in stop.attributes.values())


@pytest.mark.parametrize(
    ("written", "stored"),
    [
        ("ipaddr2", ["ocf", "heartbeat", "IPaddr2"]),
        ("ping", ["ocf", "pacemaker", "ping"]),
        ("Mine", ["ocf", "heartbeat", "Mine"]),
        ("systemd:vpn@a:b", ["systemd", None, "vpn@a:b"]),
    ],
)
def test_agents(written, stored):
    made = element(loaded(f"resource create a {written}"), "a")
    assert [made.get(one) for one in ("class", "provider", "type")] == stored


def test_a_unit_gets_the_times_of_pacemaker():
    ops = element(loaded("resource create a systemd:httpd"), "a").first("operations").children
    assert [(op.id, op.get("timeout")) for op in ops] == [
        ("a-monitor-interval-60", "100"),
        ("a-start-interval-0s", "100"),
        ("a-stop-interval-0s", "100"),
    ]


@pytest.mark.parametrize(
    ("commands", "expected"),
    [
        ((f"{A} --group g", f"{B} --group g", f"{A} --group g"), "g(a b)"),
        ((f"{A} clone", A), "a"),
        ((f"{A} --group g", f"{A} clone"), "a-clone(a)"),
        ((A, "resource clone a", "resource promotable a"), "a-clone(a)"),
        ((f"{A} clone c", f"{B} clone c"), "c(b)"),
        ((f"{A} group g --future", f"{B} group g before a --future"), "g(b a)"),
        ((A, "resource group add g other a"), "g(a)"),
        ((A, B, "resource delete a b"), ""),
    ],
)
def test_alternatives_and_newer_forms(commands, expected):
    found = loaded(*commands)
    assert resources(found) == expected
    assert all(one.may_exist_in_cluster for one in found.refusals)
    assert not found.not_understood


@pytest.mark.parametrize(
    ("commands", "at", "gone", "replacement"),
    [
        ((f"{A} --clone interleave=true",), "--clone", "0.10", "clone"),
        ((f"{STATEFUL} master notify=true",), "master", "0.10", "promotable s-master"),
        ((f"{STATEFUL} --master",), "--master", "0.10", "promotable s-master"),
        ((STATEFUL, "resource master ms s notify=true"), "master ms s", "0.10", "promotable s ms"),
        ((A, "cluster remote-node add vm a"), "remote-node add", "0.10", "node add-guest"),
        ((f"{STATEFUL} op monitor role=Master",), "Master", "0.12", "Promoted"),
        ((DEVICE, "resource update f devices=/dev/c"), "resource", "0.12", "stonith"),
        ((DEVICE, "resource clone f"), "f", "0.12", ""),
        ((f"{DEVICE} --group g",), "g", "0.12", ""),
    ],
)
def test_old_forms(commands, at, gone, replacement):
    (old,) = loaded(*commands, pcs="0.12").old_forms
    assert (old.at.text, old.removed_in, old.replacement) == (at, gone, replacement)


def test_what_differs_in_pcs_0_9():
    found = loaded(
        f"{STATEFUL} master notify=true", "cluster node add-remote 192.0.2.1 far", pcs="0.9"
    )
    assert element(found, "s-master").tag == "master"
    assert element(found, "far-instance_attributes-server").get("value") == "192.0.2.1"


@pytest.mark.parametrize(
    ("commands", "message"),
    [
        (("resource create web IPaddr2", "resource enable wbe"), "did you mean 'web'?"),
        ((f"{A} state=1 state=2",), "'state' is given twice"),
        ((f"{A} --group g", "resource update g x=1"), "'g' is a group"),
        ((A, f"{B} --group g --after a"), "'a' is not in group 'g'"),
        ((A, "resource op add a stop timeout=1min"), "already gave 'a' the agent's stop"),
    ],
)
def test_refusals(commands, message):
    (refusal,) = loaded(*commands).refusals
    assert message in refusal.text
    assert not refusal.may_exist_in_cluster


def test_deleting_first_is_no_typo():
    found = loaded("resource create webs IPaddr2", "resource delete web")
    assert [at.text for at in found.undefined_names] == ["web"]
    assert not found.refusals


def test_scsi_devices():
    found = loaded(DEVICE, "stonith update-scsi-devices f add /dev/c /dev/a remove /dev/b")
    assert element(found, "f-instance_attributes-devices").get("value") == "/dev/a,/dev/c"


@pytest.mark.parametrize(
    ("agent", "codes"),
    [
        ("ocf:example:unknown promotable", []),
        ("ocf:example:unknown op monitor interval=9s promotable", ["OPS001"]),
        ("ocf:heartbeat:Dummy op stop timeout=1s", ["OPS002"]),
        ("ocf:heartbeat:Dummy op monitor interval=1s", ["OPS008"]),
        ("lsb:httpd", []),
        ("systemd:httpd", []),
    ],
)
def test_rules_blame_only_the_operations_that_are_written(agent, codes):
    report = hadoctor.check(text=f"pcs resource create a {agent}\n")
    assert [one.code for one in report.findings if one.code.startswith("OPS")] == codes


@pytest.mark.parametrize("seed", range(rounds(10)))
def test_damaged_commands_leave_a_sound_tree(seed):
    chance = random.Random(seed)
    commands = [line.split()[1:] for line in Script(seed, "0.12").commands(60)]
    words = [word for command in commands for word in command]
    words += ["''", "=", "master", "--master", "group", "id=r0", "name=", "role=", "interval="]
    for command in chance.choices(commands, k=40):
        at = chance.randrange(2, len(command) + 1)
        command[at : at + chance.randint(0, 2)] = chance.choices(words, k=chance.randint(0, 2))
    text = [" ".join(command).replace("'fake=a", "a").replace("b'", "b") for command in commands]
    found = loaded(*text, pcs=chance.choice(("0.9", "0.11", "0.12")))
    every = list(found.configuration.walk())
    assert len(every) == len(set(every))
    assert all(layout(one) for one in every if one.tag in ("group", "clone", "master"))


@pytest.mark.parametrize(
    "options",
    [
        "--cloneopt clone-max=2 notify=true",
        "--clone --cloneopt clone-max=2 --cloneopt notify=true",
        "--cloneopt=clone-max=2 --cloneopt=notify=true",
    ],
)
def test_cloneopt_gives_options_of_the_clone(options):
    found = loaded(f"{A} {options}", pcs="0.9")
    assert resources(found) == "a-clone(a)"
    meta = element(found, "a-clone").first("meta_attributes").children
    assert {one.get("name"): one.get("value") for one in meta} == {
        "clone-max": "2",
        "notify": "true",
    }
    assert "the option --cloneopt" in {one.what for one in loaded(f"{A} {options}").old_forms}


@pytest.mark.parametrize("option", ["bcast0", "cluster_conf", "last_node_standing_window"])
def test_the_value_of_an_old_option_is_no_argument(option):
    found = loaded(f"cluster setup --name web a b --{option} 1", pcs="0.9")
    assert len(found.corosync_confs[0].nodelist.sections) == 2
