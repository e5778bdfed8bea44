"""The recipe "Keep a cluster in Git", as it is written. The nodes' own tools judge the change."""

from __future__ import annotations

import re
import time
from collections.abc import Callable
from typing import NamedTuple

import pytest

from tests.docs.pages import tokens

from . import executed, production, tutorial
from .administrator import sh
from .cib_xml import pairs
from .cluster import CHECKOUT, Cluster
from .contents import AGENT
from .faults import CONF
from .fixtures import lab
from .inside import Result
from .lab import Lab
from .node import Node
from .polling import until
from .services import NGINX, REDIS
from .terminal import on_a_terminal
from .test_recipes import LIMIT, Recipe
from .traces import logins
from .workstation import type_in

__all__ = ["lab"]
pytestmark = [pytest.mark.lab, pytest.mark.exhaustive]
MATCHES = "The cluster matches the files."
FENCE_PASSWORD = "borage-Tm48"


class User(NamedTuple):
    """An administrator with a terminal on one computer."""

    cluster: Cluster
    computer: Node
    home: str
    shell: str
    run: Callable[[str], Result]
    adapt: Callable[[str], str] = str
    """Gives a command of the page the names of this site."""

    def follow(self, heading: str, *numbers: int, codes: tuple[int, ...] = (0,)) -> str:
        recipe, printed = Recipe(self.cluster, "git.md", heading, self.shell), ""
        for number in numbers:
            for _, line in recipe.commands(number):
                printed = self.paste(self.adapt(line), codes)
        return printed

    def paste(self, line: str, codes: tuple[int, ...] = (0,)) -> str:
        done = self.run(f"cd {self.home}; test ! -d lb || cd lb; {line}")
        assert done.code in codes, f"{line}\n{done.out}"
        return done.out

    def has_no_drift(self) -> bool:
        return MATCHES in self.paste(
            self.adapt("hadoctor plan . --on admin@n1,admin@n2 --fail-on change")
        )

    def write(self, name: str, text: str) -> None:
        self.computer.write(f"{self.home}/lb/{name}", text)
        self.computer.sh(f"chown -R --reference {self.home} {self.home}/lb", check=True)

    def edit(self, name: str, pattern: str, replacement: str) -> None:
        text, count = re.subn(pattern, replacement, self.computer.read(f"{self.home}/lb/{name}"))
        assert count == 1, text
        self.write(name, text)


def fence(page: str, language: str) -> str:
    return next(token.content for token in tokens(f"docs/{page}") if token.info == language)


def answers(node: Node, *command: str) -> str:
    return node.run(*command, timeout=LIMIT).out.strip()


def add_database_and_fencing(cluster: Cluster) -> None:
    """Adds Redis, a resource to remove, a property, and a first fencing level that has a password."""
    first, names = cluster.nodes[0], node_names(cluster)
    for node in cluster.nodes:
        hosts = zip(cluster.nodes, names, strict=True)
        table = "".join(f"{host.address()} {name}\n" for host, name in hosts)
        node.write("/etc/hosts", node.read("/etc/hosts") + table)
        node.write("/usr/sbin/fence_lab", AGENT.read_text(), 0o755)
        node.sh(f"firewall-cmd --add-port={REDIS.port}/tcp", timeout=LIMIT)
    plugs = ";".join(f"{name}:n{number}" for number, name in enumerate(names, 1))
    values = {"pcmk_host_map": plugs, "password": FENCE_PASSWORD, "pcmk_delay_max": "2s"}
    device = (
        '<primitive id="power" class="stonith" type="fence_lab">'
        f"{pairs('instance_attributes', 'power', values)}</primitive>"
    )
    levels = "".join(
        f'<fencing-level id="level-{name}" target="{name}" index="1" devices="power"/>'
        for name in names
    )
    spare = '<primitive id="spare" class="ocf" provider="pacemaker" type="Dummy"/>'
    first.write(
        "/root/more.xml",
        f"<configuration><resources>{REDIS.resources(cluster.plan)}{spare}{device}</resources>"
        f"<constraints>{REDIS.constraints()}</constraints>"
        f"<fencing-topology>{levels}</fencing-topology></configuration>",
    )
    sh(
        first,
        "cibadmin --modify --scope configuration --xml-file /root/more.xml",
        "crm_attribute --name batch-limit --update 7",
    )
    wait_for_replica(cluster)


def node_names(cluster: Cluster) -> list[str]:
    return [answers(node, "crm_node", "--name") for node in cluster.nodes]


def wait_for_replica(cluster: Cluster) -> None:
    assert until(lambda: REDIS.replicas(cluster), bool, LIMIT)
    sh(cluster.nodes[0], "crm_resource --wait")


def primary(cluster: Cluster) -> str:
    """Returns the agent's own record of the primary."""
    return answers(cluster.nodes[0], "crm_attribute", "-n", "redis_REPL_INFO", "--query", "--quiet")


def fail_over(cluster: Cluster) -> None:
    old = primary(cluster)
    standby = f"crm_standby --node {old} --lifetime reboot"
    sh(cluster.nodes[0], f"{standby} --update on", "crm_resource --wait", f"{standby} --delete")
    wait_for_replica(cluster)
    assert primary(cluster) != old


def import_the_cluster(user: User) -> None:
    user.computer.run("ln", "-s", f"{CHECKOUT}/.venv/bin/pre-commit", "/usr/local/bin", check=True)
    user.paste("git config --global user.name admin; git config --global user.email a@example.org")
    user.follow("Import the cluster", 1, codes=(0, 1))
    user.follow("Import the cluster", 2)
    user.write(".pre-commit-config.yaml", fence("check.md", "yaml"))
    user.write("hadoctor.toml", fence("check.md", "toml"))
    assert "Passed" in user.follow("Import the cluster", 3)


def keep_in_git(user: User, edit_pacemaker: Callable[[], None]) -> None:
    """The change removes a property and a running resource, and sets the token."""
    cluster, review = user.cluster, "Review and apply a change"
    first = cluster.nodes[0]
    import_the_cluster(user)
    fail_over(cluster)
    assert REDIS.write(cluster, "4711")
    promoted = primary(cluster)

    def state() -> list[str]:
        assert NGINX.answers(cluster)
        assert (primary(cluster), REDIS.read(cluster)) == (promoted, {"4711"})
        cib = answers(first, "cibadmin", "--query", "--scope", "configuration")
        assert (cib.count("<fencing-level"), cib.count(FENCE_PASSWORD)) == (2, 1)
        token = "corosync-cmapctl", "-g", "runtime.config.totem.token"
        return [
            answers(first, "crm_attribute", "--name", "batch-limit", "--query", "--quiet"),
            *(answers(node, *token).split()[-1] for node in cluster.nodes),
            *re.findall("spare", answers(first, "crm_mon", "-1")),
        ]

    before, logs = state(), executed.logs(cluster)
    assert user.has_no_drift()
    edit_pacemaker()
    user.edit(
        "corosync.conf", r"(?s)totem \{(?:(.*?)\n\s*token: \d+)?", r"totem {\n  token: 7000\1"
    )
    assert printed_command("apply", user.follow(review, 1, codes=(0, 1)))
    start = time.time()
    report = user.follow(review, 2)
    assert MATCHES in report
    assert len(logins(cluster, start)) <= len(cluster.nodes)
    assert state() == ["", "7000", "7000"]
    assert user.has_no_drift()

    user.paste(printed_command("undo", report))
    assert state() == before
    user.follow(review, 3)
    assert user.has_no_drift()
    actions = executed.actions_between(logs, executed.logs(cluster))
    assert {action.subject for action in actions} == {"spare"}

    sh(first, "crm_attribute --name batch-limit --update 8")
    user.follow("Adopt a change of the cluster", 1)
    assert user.paste("git --no-pager show --format= --numstat").split()[:2] == ["1", "1"]
    assert user.has_no_drift()
    assert FENCE_PASSWORD not in user.paste("git --no-pager log --patch")


def printed_command(name: str, report: str) -> str:
    (command,) = re.findall(rf"(?m)^ +((?:sudo )?hadoctor {name} .*)", report)
    return command


def test_on_the_tutorials_site_with_crm(lab: Lab) -> None:
    """The administrator works on a node, with passwords."""
    with tutorial.web_site(lab) as cluster:
        node = cluster.nodes[0]
        add_database_and_fencing(cluster)

        def run(line: str) -> Result:
            session = on_a_terminal(node, pasted=line)
            print(f"admin$ {line}\n{session}", flush=True)
            return Result(session.code, "\n".join(session.lines), "")

        def adapt(line: str) -> str:
            return re.sub(r"^(hadoctor .*)--on \S+", r"sudo \1--all", line)

        def edit() -> None:
            user.edit("cluster.crm", r" \\\n\s*batch-limit=7", "")
            user.edit("cluster.crm", r"primitive spare (?:.*\\\n)*.*\n", "")

        user = User(cluster, node, "/home/admin", "crm", run, adapt)
        keep_in_git(user, edit)


def test_on_the_production_site_with_pcs(lab: Lab) -> None:
    with production.site(lab) as cluster:
        add_database_and_fencing(cluster)
        user = User(cluster, cluster.desk, "/root", "pcs", lambda line: type_in(cluster, line))

        def edit() -> None:
            user.paste("pcs -f cluster.xml property unset batch-limit")
            user.paste("pcs -f cluster.xml resource delete spare")

        keep_in_git(user, edit)

        path, job = fence("git.md", "crontab").splitlines()
        as_cron = "env", "-i", path, "HOME=/root", "sh", "-c", f"cd; {job.split(maxsplit=5)[5]}"
        assert answers(cluster.desk, *as_cron) == "", "cron would send a mail"
        sh(cluster["n1"], "crm_attribute --name batch-limit --update 9")
        cluster["n2"].sh(f"sed -i 's/^totem {{/&\\n token: 9000/' {CONF}", check=True)
        mail = answers(cluster.desk, *as_cron)
        assert re.search("batch-limit.* 9 .*totem.token.* 9000|9000.*batch-limit", mail, re.DOTALL)
        user.paste(printed_command("apply", mail))
        assert answers(cluster.desk, *as_cron) == ""
