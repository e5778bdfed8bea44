"""A damaged file fails the check of its directory, and the report shows what is wrong with it."""

import shutil
from pathlib import Path

import pytest

FIXTURES = Path(__file__).parents[2] / "fixtures"
CREATE = "pcs resource create vip ocf:heartbeat:IPaddr2 ip=10.0.0.9 cidr_netmask=24"
TASK = f"- name: a\n  command: {CREATE}\n"
GUIDE = f"# Setup\n\n```sh\n{CREATE.replace('create', 'creat')}\n```\n"


@pytest.fixture
def check(cli):
    def run(name, text):
        Path(name).parent.mkdir(exist_ok=True)
        Path(name).write_bytes(text.encode())
        shutil.copy(FIXTURES / "tutorial/corosync.conf", "corosync.conf")
        return cli("check --no-config --full --ignore TOT,NET,QUO,SEC,RES,OPS,FEN .")

    return run


@pytest.mark.parametrize("start", ["", "<!DOCTYPE html>\n"])
def test_an_error_page_in_place_of_a_configuration(check, start):
    done = check("b/corosync.conf", f"{start}<html><body>404 Not Found</body></html>\n")
    assert done.code == 3
    assert "a web page" in done.out + done.err


@pytest.mark.parametrize(
    ("lines", "message"),
    [
        (f'echo "start\n{CREATE}', "a.sh:2:6"),
        (f'echo "start\n{CREATE} nic="eth0"', "a.sh:2:6"),
        (f"{CREATE}\necho it's done", "a quote is not closed"),
        ("echo 'start\ncrm configure primitive a Dummy", "a quote is not closed"),
        (f"setup() {{\n{CREATE}\nsetup", "'}' is missing"),
        (f"{{\n{CREATE}", "'}' is missing"),
    ],
)
def test_a_script_that_a_shell_cannot_parse(check, lines, message):
    done = check("a.sh", f"#!/bin/sh\n{lines}\n")
    assert done.code == 1
    assert message in done.out


@pytest.mark.parametrize(
    "lines",
    [
        f'echo "two\nlines"\nsetup() {{\n{CREATE}\n}}\nsetup',
        f"{CREATE}\nexit 0\nThat's all.",
        f'case $1 in\n"5)") {CREATE};;\nesac',
    ],
)
def test_a_script_that_a_shell_can_parse(check, lines):
    assert check("a.sh", f"#!/bin/sh\n{lines}\n").code == 0


@pytest.mark.parametrize(
    "text",
    [
        GUIDE,
        GUIDE.replace("\n", "\r"),
        GUIDE.replace("pcs", "\x1b[32mpcs\x1b[0m").replace("```sh", "\x1b[1m```sh"),
        GUIDE.replace("Setup", "Setup\0"),
    ],
    ids=["plain", "CR", "colours", "NUL"],
)
def test_a_guide_is_read_as_people_see_it(check, text):
    done = check("guide.md", text)
    assert "guide.md:4:" in done.out
    assert "did you mean 'create'" in done.out


@pytest.mark.parametrize(
    ("name", "text", "frame"),
    [
        ("a.sh", f"#!/bin/sh\n<<<<<<< HEAD\n{CREATE}\n=======\n>>>>>>> b\n", "│ <<<<<<<"),
        ("a.yml", f"{TASK}  when: state = 'Hn52qMadeUp'\n", "when: state = "),
        ("a.yml", f"{TASK}\twhen: ready\n", "when: "),
        (
            "a.yml",
            f"{TASK}- command: {{{{ bin }}}} pcs resource Hn52qMadeUp\n",
            "{{ bin }} pcs resource",
        ),
    ],
)
def test_the_frame_of_a_syntax_error_shows_the_syntax_but_no_value(check, name, text, frame):
    done = check(name, text)
    assert frame in done.out
    assert "MadeUp" not in done.out


def test_a_template_is_not_called_invalid_yaml(check):
    text = "---\nha_cluster_cluster_properties:\n{{ properties | to_nice_yaml }}\nha_cluster_alerts: []\n"
    done = check("templates/variables.j2", text)
    assert done.code == 0
    assert "only YAML after Jinja has filled it in" in done.out + done.err
