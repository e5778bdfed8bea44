"""A new user on freshly installed Debian hosts answers the questions of `generate` on a terminal, and types
the commands of the README from top to bottom. A client then reaches nginx through the firewall."""

from __future__ import annotations

import io
import re
from collections.abc import Iterator
from contextlib import ExitStack, closing
from pathlib import Path

import pexpect
import pytest

from tests.stacks.stack import CHECKOUT

from .fixtures import lab
from .inside import ENVIRONMENT
from .lab import Lab
from .node import Node
from .polling import until
from .services import NGINX, options
from .terminal import check_dialogue

__all__ = ["lab"]
pytestmark = pytest.mark.lab
SAMPLE = Path("/etc/corosync/corosync.conf")
"""The configuration that Debian's package has installed on this machine."""
PROMPT = r"exit=(\d+)> "


class Login:
    """A shell of root on a terminal of a node."""

    def __init__(self, node: Node) -> None:
        program, *arguments = (*node.enter(), "bash", "--norc", "--noediting")
        environment = {**ENVIRONMENT, "PS1": "exit=$?> "}
        self.terminal = pexpect.spawn(
            program, arguments, env=environment, encoding="utf-8", timeout=120
        )
        self.terminal.expect(PROMPT)
        self.type(f'cd; hadoctor() {{ PYTHONPATH={CHECKOUT} {node.python} -B -m hadoctor "$@"; }}')

    def type(self, line: str) -> None:
        """Types a line and agrees to what the command asks. The command must succeed."""
        self.terminal.logfile_read = sent = io.StringIO()
        self.terminal.sendline(line)
        while self.expect(PROMPT, r"\[y/N\] "):
            self.terminal.sendline("y")
        assert self.terminal.match[1] == "0", line
        check_dialogue(sent.getvalue())

    def expect(self, *patterns: str) -> int:
        index = self.terminal.expect(list(patterns))
        print(self.terminal.before, self.terminal.after, sep="", end="")
        return index

    def close(self) -> None:
        self.terminal.close(force=True)


def as_debian_installs_it(node: Node) -> None:
    """Starts the sample cluster, nginx, and a server on port 8080 that the firewall must hide."""
    assert "cluster_name: debian" in SAMPLE.read_text()
    node.write(str(SAMPLE), SAMPLE.read_text())
    enable = "SYSTEMCTL_SKIP_SYSV=1 systemctl enable --now corosync pacemaker nginx apache2"
    node.sh(enable, timeout=60, check=True)
    online = "Online: [ node1 ]"
    assert online in until(lambda: node.run("crm_mon", "-1").out, lambda out: online in out, 60)


def commands(readme: str, names: tuple[str, ...]) -> Iterator[tuple[str, str]]:
    """Yields each command of the README with the node to type it on."""
    blocks = re.findall(r"(?s) +([^\n]+):\n\n +```sh\n(.*?)\n +```", readme)
    assert len(blocks) == readme.count("```sh")
    places = {"In this folder": names[:1], "On every node": names}
    places |= {f"On {name}": (name,) for name in names}
    for place, block in blocks:
        for line in map(str.strip, block.splitlines()):
            for name in re.findall(r"# on (\S+)$", line) or places[place]:
                yield name, line


@pytest.mark.exhaustive
@pytest.mark.parametrize(
    ("agent", "shell"), [("systemd:nginx", "crm"), ("ocf:heartbeat:nginx", "pcs")]
)
def test_from_the_questions_to_a_client(lab: Lab, agent: str, shell: str) -> None:
    with lab.cluster(blank=True, wait=False, **options(NGINX)) as cluster, ExitStack() as stack:

        def answers(url: str) -> bool:
            return "It works" in cluster.desk.run("curl", "-s", "-m", "2", url).out

        for node in cluster.nodes:
            as_debian_installs_it(node)
            assert answers(f"http://{node.address()}:8080/")
        first, second = cluster.nodes
        logins = {node.name: stack.enter_context(closing(Login(node))) for node in cluster.nodes}
        user = logins["n1"]
        user.terminal.sendline("hadoctor generate")
        for question, answer in (
            ("All nodes", f"n1 n2={second.address(0)},{second.address(1)}"),
            ("Virtual IPs", NGINX.address),
            ("Services", agent),
            ("Fence agent", "fence_lab"),
            ("fence device of n1", ""),
            ("fence device of n2", ""),
            ("Enter to accept", "firewall=nftables"),
        ):
            user.expect(question)
            user.terminal.sendline(answer)
        user.expect("Enter to accept")
        user.type("")
        user.type("cd nginx && cp authkey /root/generated-key")

        boot = second.pid
        for name, line in commands(first.read("/root/nginx/README.md"), cluster.plan.names):
            logins[name].type(line.rpartition("# with pcs: ")[2] if shell == "pcs" else line)
        assert second.pid != boot, "the last step fences it"
        cluster.wait_sound(120)

        user.type("cmp /root/generated-key /etc/corosync/authkey")
        assert "node1" not in first.run("crm_mon", "-1", check=True).out
        for node, other in ((first, second), (second, first)):
            node.sh("systemctl reload nftables", check=True)
            user.type(f"crm_standby -N {node.name} -v off; crm_standby -N {other.name} -v on")
            user.type("crm_resource --wait")
            assert NGINX.address in node.run("ip", "address").out
            assert until(lambda: answers(f"http://{NGINX.address}/"), bool, 10)
            assert not answers(f"http://{node.address()}:8080/")
