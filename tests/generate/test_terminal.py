"""`hadoctor generate` at a terminal: it asks questions, and no accident
loses the answers."""

from __future__ import annotations

import shutil
import stat
from pathlib import Path

import pytest

from tests import required
from tests.model.firewall import available

from .terminal import Terminal
from .test_released import RELEASED, cluster_files

pytestmark = pytest.mark.real

CTRL_C, CTRL_D = b"\x03", b"\x04"
SECRET = "hush hush"
DEVICE = f"ip=10.9.0.1 username=müller password='{SECRET}'"
CLUSTER = (
    ("All nodes", "n1=10.0.0.1 n2=10.0.0.2"),
    ("Virtual IPs", "10.0.0.100/24"),
    ("Services that move", "systemd:redis"),
    ("Fence agent", "fence_ipmilan"),
    ("fence device of n1", DEVICE),
    ("fence device of n2", DEVICE.replace("9.0.1", "9.0.2")),
)


@pytest.fixture
def home(tmp_path: Path) -> Path:
    made = tmp_path / "home"
    made.mkdir()
    return made


def answers(home: Path) -> Path:
    return home / "state" / "hadoctor" / "generate-answers.toml"


def answered(terminal: Terminal, count: int | None = None) -> None:
    for question, text in CLUSTER[:count]:
        terminal.answer(question, text)


def taken(terminal: Terminal, count: int | None = None) -> None:
    """Enter for each question."""
    for question, _ in CLUSTER[:count]:
        terminal.answer(question)


def test_it_writes_the_folder_with_a_key(tmp_path: Path, home: Path) -> None:
    with Terminal(cwd=tmp_path, home=home) as terminal:
        answered(terminal)
        assert stat.S_IMODE(answers(home).stat().st_mode) == 0o600
        terminal.accept("name=web")
        assert terminal.code() == 0
    assert SECRET in (tmp_path / "web" / "cluster.pcs.sh").read_text()
    assert "m&#252;ller" in (tmp_path / "web" / "cluster.crm").read_text()
    key = (tmp_path / "web" / "authkey").stat()
    assert (key.st_size, stat.S_IMODE(key.st_mode)) == (256, 0o400)
    assert not answers(home).exists()


def test_the_answers_of_a_release_give_the_same_cluster(tmp_path: Path, home: Path) -> None:
    released = RELEASED / "ad235615" / "generate"
    answers(home).parent.mkdir(parents=True)
    shutil.copy(released / answers(home).name, answers(home))
    with Terminal(cwd=tmp_path, home=home) as terminal:
        # There are two addresses, each with its question about services.
        for question, _ in (*CLUSTER[:3], *CLUSTER[2:]):
            terminal.answer(question)
        terminal.accept()
        assert terminal.code() == 0
    files = cluster_files(tmp_path / "shop")
    # This file is new, and does nothing until it is copied to a folder of site rules.
    assert "request = " in files.pop("services.toml")
    assert files == cluster_files(released / "shop")


@pytest.mark.parametrize("key", [CTRL_C, CTRL_D])
def test_the_answers_survive_a_break(key: bytes, tmp_path: Path, home: Path) -> None:
    with Terminal(cwd=tmp_path, home=home) as terminal:
        answered(terminal, 5)
        terminal.until("fence device of n2")
        terminal.press(key)
        assert terminal.code() == (130 if key == CTRL_C else 2)
        assert "\nYour answers are kept" in terminal.shown
    with Terminal(cwd=tmp_path, home=home) as terminal:
        terminal.until("Enter takes")
        taken(terminal, 5)
        terminal.answer(*CLUSTER[5])
        terminal.accept("folder=made")
        assert terminal.code() == 0
    assert "ring0_addr: 10.0.0.2" in (tmp_path / "made" / "corosync.conf").read_text()
    assert SECRET in (tmp_path / "made" / "cluster.toml").read_text()


def test_the_answers_survive_a_refused_folder(tmp_path: Path, home: Path) -> None:
    (tmp_path / "mine").mkdir()
    (tmp_path / "mine" / "notes").write_text("mine")
    with Terminal("-o", "mine", cwd=tmp_path, home=home) as terminal:
        answered(terminal)
        terminal.accept()
        terminal.until("already has other files")
        terminal.answer("Directory", "/proc/nothing")
        terminal.until("no such file")
        terminal.answer("Directory", "web")
        assert terminal.code() == 0
    assert (tmp_path / "web" / "corosync.conf").exists()


def test_the_answers_survive_a_full_disk(tmp_path: Path, home: Path) -> None:
    required.require(available.why_not())
    small = tmp_path / "small"
    small.mkdir()
    mount = f'mount -t tmpfs -o size=24k tmpfs {small} && exec "$@"'
    before = ("unshare", "--mount", "sh", "-c", mount, "sh")
    with Terminal(cwd=tmp_path, home=home, before=before) as terminal:
        answered(terminal)
        terminal.accept("folder=small/web")
        terminal.until("no space left")
        terminal.answer("Directory", "web")
        assert terminal.code() == 0
    assert (tmp_path / "web" / "cluster.toml").exists()


def test_a_mistake_that_shows_at_the_end(tmp_path: Path, home: Path) -> None:
    """Names of resources are compared once all are known."""
    with Terminal(cwd=tmp_path, home=home) as terminal:
        for question, text in CLUSTER:
            terminal.answer(question, f"n1={text}" if "Virtual" in question else text)
        terminal.accept()
        terminal.until("'n1' is used twice")
        for question, text in CLUSTER:
            terminal.answer(question, text if "Virtual" in question else "")
        terminal.accept()
        assert terminal.code() == 0


def test_the_home_cannot_be_written(tmp_path: Path) -> None:
    with Terminal(cwd=tmp_path, home=Path("/proc/none")) as terminal:
        answered(terminal)
        terminal.until("Enter to accept")
        terminal.press(CTRL_C)
        assert terminal.code() == 130
        told = terminal.shown.rpartition("\nYour answers, without")[2]
    assert 'nodes = "n1=10.0.0.1 n2=10.0.0.2"' in told
    assert SECRET not in told


def test_a_description_has_no_secrets_but_they_are_kept(tmp_path: Path, home: Path) -> None:
    with Terminal("--describe", cwd=tmp_path, home=home) as terminal:
        answered(terminal)
        terminal.accept()
        assert terminal.code() == 0
        said = terminal.shown.rpartition("[cluster]")[2]
    assert list(tmp_path.iterdir()) == [home]
    assert "fence_ipmilan" in said
    assert SECRET not in said
    assert "Your answers are kept" in said
    assert SECRET in answers(home).read_text()
