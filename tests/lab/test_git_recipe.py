"""The recipe "Keep a cluster in Git", as it is written. The nodes' own tools judge the rollout."""

from __future__ import annotations

import re
from collections.abc import Callable
from typing import NamedTuple

import pytest

from tests.docs.pages import text_of, tokens

from . import production, tutorial
from .cluster import CHECKOUT, Cluster
from .faults import CONF
from .fixtures import lab
from .inside import Result
from .lab import Lab
from .node import Node
from .services import NGINX
from .terminal import on_a_terminal
from .test_recipes import LIMIT, Recipe, commands_below
from .workstation import type_in

__all__ = ["lab"]
pytestmark = [pytest.mark.lab, pytest.mark.exhaustive]
APPLY, WAY_BACK = "To apply the change", "Only if you want to go back"
MATCHES = "The cluster matches the files."
RECORD = ("crm_attribute", "--node", "{}", "--name", "db-data-status")
"""An attribute such as an agent writes."""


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

    def paste_below(self, title: str, report: str) -> str:
        assert title in text_of("docs/git.md")
        # A diagnosis also reports the site's other findings.
        return "".join(
            self.paste(command, (0, 1) if "hadoctor diagnose" in command else (0,))
            for command in commands_below(title, report)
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


def import_the_cluster(user: User) -> None:
    user.computer.run("ln", "-s", f"{CHECKOUT}/.venv/bin/pre-commit", "/usr/local/bin", check=True)
    user.paste("git config --global user.name admin; git config --global user.email a@example.org")
    user.follow("Import the cluster", 1, codes=(0, 1))
    user.follow("Import the cluster", 2, 3)
    user.write(".pre-commit-config.yaml", fence("check.md", "yaml"))
    user.write("hadoctor.toml", fence("check.md", "toml"))
    assert "Passed" in user.follow("Import the cluster", 4)


def answers(node: Node, *command: str) -> str:
    return node.run(*command, timeout=LIMIT).out.strip()


def keep_in_git(user: User, edit_pacemaker: Callable[[], None]) -> None:
    """The change removes a property and a running resource, and sets the token."""
    cluster, review = user.cluster, "Review and roll out a change"
    first = cluster.nodes[0]
    record = [word.format(answers(first, "crm_node", "--name")) for word in RECORD]
    first.run(*record, "--update", "OLD", check=True)
    spare = "crm configure primitive spare ocf:pacemaker:Dummy && crm_resource --wait"
    first.sh(f"crm_attribute --name batch-limit --update 7 && {spare}", timeout=LIMIT, check=True)
    import_the_cluster(user)
    assert user.follow(review, 3).strip().count(MATCHES) == 1
    first.run(*record, "--update", "NEW", check=True)

    def state() -> list[str]:
        cluster.wait_sound(LIMIT)
        assert NGINX.answers(cluster)
        assert answers(first, *record, "--query", "--quiet") == "NEW"
        token = "corosync-cmapctl", "-g", "runtime.config.totem.token"
        return [
            answers(first, "crm_attribute", "--name", "batch-limit", "--query", "--quiet"),
            *(answers(node, *token).split()[-1] for node in cluster.nodes),
            *re.findall("spare", answers(first, "crm_mon", "-1")),
        ]

    before = state()
    edit_pacemaker()
    user.edit(
        "corosync.conf", r"(?s)totem \{(?:(.*?)\n\s*token: \d+)?", r"totem {\n  token: 7000\1"
    )
    report = user.follow(review, 1, codes=(0, 1))
    prompts = user.paste_below(APPLY, report)
    assert all(re.search(r"totem\.token.*7000", text) for text in (report, prompts))
    assert state() == ["", "7000", "7000"]
    assert MATCHES in user.follow(review, 3)

    user.paste_below(WAY_BACK, report)
    assert state() == before
    user.paste("git revert --no-edit HEAD")
    assert MATCHES in user.follow(review, 3)


def test_on_the_tutorials_site_with_crm(lab: Lab) -> None:
    """The administrator works on a node, with passwords."""
    with tutorial.web_site(lab) as cluster:
        node = cluster.nodes[0]

        def run(line: str) -> Result:
            session = on_a_terminal(node, pasted=line)
            print(f"admin$ {line}\n{session}", flush=True)
            return Result(session.code, session.screen, "")

        def adapt(line: str) -> str:
            line = re.sub(r"^(hadoctor .*)--on \S+", r"sudo \1--all", line)
            return line.replace("@n1", f"@{node.address()}")

        def edit() -> None:
            user.edit("cluster.crm", r" \\\n\s*batch-limit=7", "")
            user.edit("cluster.crm", r"primitive spare (?:.*\\\n)*.*\n", "")

        user = User(cluster, node, "/home/admin", "crm", run, adapt)
        keep_in_git(user, edit)


def test_on_the_production_site_with_pcs(lab: Lab) -> None:
    with production.site(lab) as cluster:
        user = User(cluster, cluster.desk, "/root", "pcs", lambda line: type_in(cluster, line))

        def edit() -> None:
            user.edit("cluster.xml", r'<nvpair [^>]*name="batch-limit"[^>]*>', "")
            user.edit("cluster.xml", r'(?s)<primitive id="spare"(?:[^>]*/>|.*?</primitive>)', "")

        keep_in_git(user, edit)

        path, job = fence("git.md", "crontab").splitlines()
        as_cron = "env", "-i", path, "HOME=/root", "sh", "-c", f"cd; {job.split(maxsplit=5)[5]}"
        assert answers(cluster.desk, *as_cron) == "", "cron would send a mail"
        cluster["n1"].sh("pcs node standby node2", timeout=LIMIT, check=True)
        cluster["n2"].sh(f"sed -i 's/^totem {{/&\\n token: 9000/' {CONF}", check=True)
        mail = answers(cluster.desk, *as_cron)
        assert "totem.token is 9000 on node2, and " in mail
        assert "will take node2 out of standby" in mail
        user.paste_below(APPLY, mail)
        assert answers(cluster.desk, *as_cron) == ""
