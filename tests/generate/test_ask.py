"""The questions: defaults from the host, invalid answers are asked again, and the result is always
usable."""

from __future__ import annotations

import pytest
from hypothesis import given
from hypothesis import strategies as st

from hadoctor.generate.ask import ask_all, upgraded_answers
from hadoctor.generate.reading.cluster import read_description
from hadoctor.generate.toml_text import to_toml
from tests.collect.probe.worlds import world

from .test_read import told

INTERFACES = """\
[{"ifname": "docker0", "flags": ["UP"], "addr_info": [{"local": "172.17.0.1", "prefixlen": 16}]},
 {"ifname": "eth0", "flags": ["UP"], "addr_info": [{"local": "10.0.0.1", "prefixlen": 22}]},
 {"ifname": "eth1", "flags": ["UP"], "addr_info": [{"local": "10.1.0.1", "prefixlen": 24}]}]
"""
HOST = world(
    {
        "/proc/sys/kernel/hostname": "n1\n",
        "/etc/hosts": "127.0.1.1 n1 n4\n10.1.0.3 n3\n",
        "/etc/ssh/sshd_config": "#Port 22\n",
        "/etc/ssh/sshd_config.d/port.conf": "Port 2222\n",
        "/etc/haproxy/haproxy.cfg": "frontend shop\n  bind :8443\n  # bind :81\n",
        "/lib/systemd/system/haproxy.service": "[Service]\n",
        "/srv/running/corosync.conf": "totem {\n}\n",
    },
    {"ip -j addr": INTERFACES},
    {"/etc/ssh/sshd_config.d": ("port.conf",)},
)


class Script:
    """Answers by words in the question; otherwise the default."""

    def __init__(self, **answers: list[str]) -> None:
        self.answers = answers
        self.asked: list[str] = []

    def __call__(self, question: str, default: str) -> str:
        self.asked.append(question)
        assert len(self.asked) < 100, "the same question for ever"
        for words, answers in self.answers.items():
            if words.replace("_", " ") in question and answers:
                return answers.pop(0) or default
        return default


def cluster(**changed: list[str]) -> Script:
    usual = {
        "All_nodes": ["n1 n2=10.0.0.2, 10.1.0.2"],
        "Virtual": ["10.0.0.100"],
        "Services": ["systemd:haproxy"],
        "Fence_agent": ["fence_ipmilan"],
        "fence_device": ["ip=10.9.0.1 username=a password='b c'", "ip=10.9.0.2 username=a"],
    }
    return Script(**usual | changed)


def described(script: Script, **answers: str):
    return read_description(to_toml(ask_all(script, HOST, answers, {}).description))


def test_a_cluster() -> None:
    description = described(script := cluster())
    assert len(script.asked) == 7
    assert [node.name for node in description.nodes] == ["n1", "n2"]
    (vip,) = description.floating_ips
    assert (vip.prefix, vip.services[0].agent) == (22, "systemd:haproxy")
    assert description.fencing.agent == "fence_ipmilan"
    assert dict(description.fencing.parameters_for("n1"))["password"] == "b c"
    assumed = (
        "n1=10.0.0.1,10.1.0.1 name=haproxy transport=knet firewall=none key=yes folder=haproxy"
    )
    assert set(assumed.split()) <= set(script.asked[-1].split())


@pytest.mark.parametrize(
    ("answer", "addresses"),
    [
        ("n1 n2=10.1.0.2,10.0.0.2", "10.1.0.1,10.0.0.1 10.1.0.2,10.0.0.2"),
        ("n3, n1", "10.1.0.3 10.1.0.1"),
        ("n1=fd00::1 n3=fd00::3", "fd00::1 fd00::3"),
    ],
)
def test_addresses_from_this_host(answer: str, addresses: str) -> None:
    nodes = described(cluster(All_nodes=[answer])).nodes
    assert [",".join(map(str, node.addresses)) for node in nodes] == addresses.split()


@pytest.mark.parametrize(
    ("agent", "port", "questions"),
    [
        ("systemd:haproxy", "tcp/8443", 7),
        ("ocf:heartbeat:pgsql", "tcp/5432", 7),
        ("systemd:nginx", "udp/4711", 8),  # It is not installed on this host.
        ("systemd:shop", "udp/4711", 8),
    ],
)
def test_the_ports_of_the_service_are_opened(agent: str, port: str, questions: int) -> None:
    script = cluster(Services=[agent], Ports_that=["udp/4711"])
    assert described(script, firewall="ufw").open_ports == ("tcp/2222", port)
    assert len(script.asked) == questions
    assert f"open=tcp/2222,{port} " in script.asked[-1]


@pytest.mark.parametrize(
    ("change", "authkey"),
    [
        ("name=db", True),
        ("key=no", False),
        ("transport=udpu", False),
        ("folder=/srv/running", False),
    ],
)
def test_only_a_new_encrypted_cluster_gets_a_key(change: str, authkey: bool) -> None:
    assert ask_all(cluster(to_accept=[change]), HOST, {}, {}).authkey == authkey


@pytest.mark.parametrize("answer", ["haproxy", "haproxy.service", "lb=haproxy"])
def test_an_installed_unit_needs_no_class(answer: str) -> None:
    (vip,) = described(cluster(Services=["shop", answer])).floating_ips
    assert [service.agent for service in vip.services] == ["systemd:haproxy"]


def test_what_does_not_fit_is_asked_again() -> None:
    script = Script(
        All_nodes=["n1", "n1 n4", "n1 n2=192.0.2.2", "n1 n2=10.0.0.1", "n1 n2=10.0.0.2"],
        Fence_agent=["no", "none", "none"],
        without_fencing=["no", "yes"],
        to_accept="no name transport=udp transport=udpu firewall=ufw open=80 open=tcp/80".split(),
    )
    found = described(script)
    assert (found.open_ports, found.transport, found.has_fencing) == (("tcp/80",), "udpu", False)
    for error in (
        "2 to 32 nodes",
        "Write 'n4' as NAME=ADDRESS",
        "Write 'n1' as NAME=ADDRESS",
        "10.0.0.1 is already an address",
        "'no' is not name, ",
        "Write it as name=VALUE",
        "'udp' is not knet or udpu",
        "'80' is not valid",
    ):
        assert sum(error in question for question in script.asked) == 1, error


def test_earlier_answers_are_the_defaults() -> None:
    answers: dict[str, str] = {}
    first = ask_all(cluster(to_accept=["name=web"]), HOST, answers, {})
    assert ask_all(Script(), HOST, answers, {}) == first
    other = described(Script(Virtual=["-"], to_accept=["name=db"]), **answers)
    assert (other.floating_ips, other.name) == ((), "db")


def test_old_answers_that_end_in_the_middle_of_a_list() -> None:
    saved = {"node 1": "a", "addresses 1": "10.0.0.1", "node 2": "b", "node 3": "", "node 4": "d"}
    assert upgraded_answers(saved)["nodes"] == "a=10.0.0.1 b"


def test_a_device_without_what_its_agent_needs() -> None:
    script = cluster()
    script.answers["fence_device"][:0] = ["username=a", "ip", "ip='1", "ip=10.9.0.1 username='$x'"]
    described(script)
    whys = [one.partition(". Parameters")[0] for one in script.asked if ". Parameters" in one]
    assert whys[0] == "fence_ipmilan needs 'ip' for 'n1'"
    assert whys[1:3] == ["Each parameter has the form NAME=VALUE", "A quotation mark is not closed"]
    assert "username" in whys[3]


@given(st.lists(st.text(max_size=12), max_size=40))
def test_any_answers(answers: list[str]) -> None:
    """Always ends with a valid description or a list of its mistakes."""
    rest = iter(answers)

    def ask(question: str, default: str) -> str:
        answer = next(rest, None)
        if answer:
            return answer
        if "All nodes" in question:
            return "n1 n3"
        if "Fence agent" in question:
            return "none"
        if "(-: " in question:
            return "-"
        return "yes" if "without fencing" in question else default

    assert told(to_toml(ask_all(ask, HOST, {}, {}).description)) != []
