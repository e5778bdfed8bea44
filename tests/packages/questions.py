"""The commands that hadoctor must answer outside the checkout, however it was installed."""

import shutil
from typing import NamedTuple

from hadoctor import __version__
from tests.scheduler.verdict import available
from tests.stacks.stack import CHECKOUT

INPUTS = {
    "tutorial": "tutorial",
    "paste": "pasted/lab-loopback",
    "logs": "incidents/power-loss",
    "why": "why",
    "demo": "demo",
    "role": "broken-files/jinja-in-tasks",
}
"""Folders of fixtures/, by the names of their copies."""
CLUSTER = (
    "--name web --node a=10.0.0.1 --node b=10.0.0.2 --fencing none"
    " --address vip=10.0.0.9/24 --service vip=ocf:heartbeat:apache"
)


class Question(NamedTuple):
    arguments: str
    code: int
    answer: str


QUESTIONS = (
    Question("--version", 0, f"hadoctor {__version__}\n"),
    Question("--help", 0, "Undo a repair, or a change from files."),
    Question("undo --help", 0, "--list"),
    Question("drill --help", 0, "--allow-down"),
    Question("check --format brief tutorial", 1, " TOT001 "),
    Question("check --format brief role", 1, " PCM286 not valid Jinja"),
    Question("diagnose paste/paste.txt", 1, "probable cause:\nerror RUN294 "),
    Question("diagnose demo/facts", 1, "probable cause:\nerror FW001 "),
    Question("convert --to pcs demo/cluster.crm", 0, "resource create nginx-ip "),
    Question("history logs", 1, "node1 was fenced because it stopped responding"),
    Question(
        "why web why/ban-and-standby.xml", 1, "resource clear web\n  → 'web' will run on alpha"
    ),
    Question("plan standby.sh --against why/ban-and-standby.xml", 1, "stop     fence  on alpha"),
    # The next answers come from data files: forms.txt, services.toml, install.sh, and the agents' pages.
    Question("check incomplete.sh", 1, "the pcs command is incomplete"),
    Question(f"generate {CLUSTER} --diff why", 1, "systemctl disable --now apache2"),
    Question("explain IPaddr2", 0, "cidr_netmask"),
)


def script(program, folder, questions=QUESTIONS):
    """Copies the inputs to `folder`. Returns shell commands to run there, which save the answers."""
    available.require()
    for name, source in INPUTS.items():
        shutil.copytree(CHECKOUT / "fixtures" / source, folder / name)
    (folder / "standby.sh").write_text("pcs node standby alpha\n")
    (folder / "incomplete.sh").write_text("pcs resource op add web\n")
    return "\n".join(
        f"(set +ex; LC_ALL=C.UTF-8 {program} {one.arguments}; echo exit $?) > answer{number} 2>&1"
        for number, one in enumerate(questions)
    )


def assert_answered(folder, questions=QUESTIONS):
    for number, one in enumerate(questions):
        said = (folder / f"answer{number}").read_text("utf-8")
        assert one.answer in said, said
        assert said.endswith(f"exit {one.code}\n"), said
