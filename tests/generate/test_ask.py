"""The questions: defaults from the host, invalid answers are asked again, and the result is always
usable."""

from __future__ import annotations

from hypothesis import given
from hypothesis import strategies as st

from hadoctor.facts.interfaces import HostAddress
from hadoctor.generate.ask import HostDefaults, ask_all
from hadoctor.generate.read import read
from hadoctor.generate.values import toml
from hadoctor.model.address import Literal, parse

from .test_read import told


def local(text: str, length: int, interface: str) -> HostAddress:
    literal = parse(text)
    assert isinstance(literal, Literal)
    return HostAddress(literal, length, interface, dynamic=False)


KNOWN = HostDefaults("n1", (local("10.0.0.1", 22, "eth0"), local("10.1.0.1", 24, "eth1")), "ufw")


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


def cluster() -> Script:
    return Script(
        Cluster_name=["web"],
        Name_of_node=["", "n2", ""],
        IP_addresses=["", "10.0.0.2, 10.1.0.2"],
        Floating=["10.0.0.100", ""],
        Service=["systemd:haproxy", ""],
        Fence_agent=["fence_ipmilan"],
        fence_device=["ip=10.9.0.1 username=a password='b c'", "ip=10.9.0.2 username=a"],
    )


def test_a_cluster() -> None:
    found = ask_all(cluster(), KNOWN)
    description = read(toml(found))
    assert [node.name for node in description.nodes] == ["n1", "n2"]
    assert [str(one) for one in description.nodes[0].addresses] == ["10.0.0.1", "10.1.0.1"]
    (vip,) = description.addresses
    assert (vip.prefix, vip.services[0].agent) == (22, "systemd:haproxy")
    assert description.firewall == "ufw"
    assert description.fencing.agent == "fence_ipmilan"
    assert dict(description.fencing.parameters_for("n1"))["password"] == "b c"


def test_what_does_not_fit_is_asked_again() -> None:
    script = Script(
        Transport=["tcp", "udp", "udpu"],
        IP_addresses=["here", "10.0.0.1, 10.0.0.3", "10.0.0.1", "10.0.0.1", "10.0.0.2"],
        Fence_agent=["no", "none", "none"],
        without_fencing=["no", "yes"],
        Ports_open=["22 80", "tcp/22 tcp/80"],
    )
    found = ask_all(script, KNOWN)
    assert found["host"]["open"] == ["tcp/22", "tcp/80"]
    assert found["cluster"]["transport"] == "udpu"
    assert found["fencing"] == {"agent": "none"}
    assert [node["addresses"] for node in found["nodes"]] == [["10.0.0.1"], ["10.0.0.2"]]
    again = [
        one for one in script.asked if any(one.endswith(f". {first}") for first in script.asked)
    ]
    assert len(again) == 7
    assert again[1] == "'udp' is not knet or udpu. Transport, knet or udpu"
    read(toml(found))


def test_earlier_answers_are_the_defaults() -> None:
    answers: dict[str, str] = {}
    first = ask_all(cluster(), KNOWN, answers)
    assert ask_all(Script(), KNOWN, answers) == first
    other = ask_all(Script(Floating=["-"], Cluster_name=["db"]), KNOWN, answers)
    assert "addresses" not in other
    assert other["cluster"] == {"name": "db"}


def test_a_device_without_what_its_agent_needs() -> None:
    script = cluster()
    script.answers["fence_device"][:0] = ["username=a", "ip", "ip='1", "ip=10.9.0.1 username='$x'"]
    ask_all(script, KNOWN)
    whys = [one.partition(". Parameters")[0] for one in script.asked if ". Parameters" in one]
    assert whys[0] == "fence_ipmilan needs 'ip' for 'n1'"
    assert whys[1:3] == ["Each parameter has the form NAME=VALUE", "A quotation mark is not closed"]
    assert "username" in whys[3]


@given(st.lists(st.text(max_size=12), max_size=40))
def test_any_answers(answers: list[str]) -> None:
    """Always ends with a valid description or a list of its mistakes."""
    rest = iter(answers)
    count = [0]

    def ask(question: str, default: str) -> str:
        count[0] += 1
        answer = next(rest, None)
        if answer:
            return answer
        if "IP addresses" in question:
            return f"10.0.0.{count[0]}"
        if "Name of" in question and "no more" not in question:
            return f"name{count[0]}"
        if "Fence agent" in question:
            return "none"
        if "(-: " in question:
            return "-"
        return "yes" if "without fencing" in question else default

    assert told(toml(ask_all(ask, KNOWN))) != []
