"""The sandbox for the tests of services, and what is read about their needs. The machine is the judge."""

from __future__ import annotations

import os
import shutil
import socket
import subprocess
import sys
import tempfile
from collections.abc import Iterator
from pathlib import Path

import pytest

from hadoctor.collect.probe.system import System
from hadoctor.collect.probe.tasks import sandbox
from hadoctor.collect.probe.tasks.config_settings import read_settings
from hadoctor.collect.probe.tasks.paths import account_ids, foreign_users, inspect_paths
from hadoctor.collect.probe.tasks.sandbox import ConfigTest, run_isolated
from hadoctor.collect.probe.tasks.setting_digests import digest_settings
from hadoctor.collect.probe.tasks.tester import run_config_test
from hadoctor.collect.remote import route
from hadoctor.collect.remote.agent_source import PROBE_AGENT
from hadoctor.collect.remote.connection import connect
from hadoctor.collect.remote.route import SshRoute
from hadoctor.collect.remote.world import RemoteWorld
from hadoctor.facts import Unknown
from tests import old_python, required
from tests.collect.remote.standin import StandIn
from tests.lab import available
from tests.lab.polling import until

SECRET = "hunter2-Hunter2"


@pytest.fixture
def folder() -> Iterator[Path]:
    """A folder that the sandbox sees: it has a /tmp of its own."""
    required.require(available.why_not())
    with tempfile.TemporaryDirectory(dir="/var/tmp") as name:
        os.chmod(name, 0o755)
        yield Path(name)


def isolated(script: str, user: str = "") -> ConfigTest:
    result = run_isolated(System(), ["/bin/sh", "-c", script], user, [])
    assert isinstance(result, ConfigTest), result
    return result


@pytest.mark.real
def test_a_program_that_writes_leaves_nothing(folder: Path) -> None:
    for name in ("changed", "removed"):
        (folder / name).write_text("before")
    mounts = Path("/proc/self/mounts").read_text()
    others = [f"{top}/{folder.name}" for top in ("/tmp", "/var/log", "/run", "/dev/shm")]
    script = f"cd {folder}; echo after > changed; chmod 0 changed; rm removed; touch new {' '.join(others)}"
    assert isolated(f"set -e; {script}; grep -q after changed").code == 0
    assert {path.name: path.read_text() for path in folder.iterdir()} == {
        "changed": "before",
        "removed": "before",
    }
    assert (folder / "changed").stat().st_mode & 0o400
    assert not any(map(os.path.exists, others))
    assert Path("/proc/self/mounts").read_text() == mounts


@pytest.mark.real
def test_it_has_no_disk_and_no_power_over_the_kernel(folder: Path) -> None:
    script = "grep CapEff /proc/self/status; echo $(ls /dev); grep ' /proc ' /proc/mounts; false"
    capabilities, devices, proc = isolated(script).errors
    assert capabilities.endswith("00000000000004cb")
    assert devices == "null random shm stderr stdin stdout urandom zero"
    assert " ro," in proc
    assert isolated("id -un; false", "nobody").errors == ("nobody",)
    assert isinstance(run_isolated(System(), ["/bin/true"], "no-such-user", []), Unknown)


@pytest.mark.real
def test_it_reaches_no_server_of_the_node(folder: Path) -> None:
    with socket.create_server(("127.0.0.1", 0)) as tcp, socket.socket(socket.AF_UNIX) as unix:
        unix.bind(f"{folder}/socket")
        unix.listen()
        for family, server in (("AF_INET", tcp), ("AF_UNIX", unix)):
            client = (
                f"import socket; socket.socket(socket.{family}).connect({server.getsockname()!r})"
            )
            command = ["/usr/bin/python3", "-S", "-c", client]
            assert subprocess.run(command).returncode == 0
            result = run_isolated(System(), command, "", [])
            assert isinstance(result, ConfigTest)
            assert "Error" in result.errors[-1]


@pytest.mark.real
def test_no_process_outlives_the_time_limit(folder: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(sandbox, "TEST_TIMEOUT", 1)
    program = shutil.copy("/bin/sleep", folder)
    result = run_isolated(System(), ["/bin/sh", "-c", f"setsid {program} 60 & sleep 60"], "", [])
    assert isinstance(result, Unknown)
    assert until(lambda: subprocess.run(["pgrep", "-f", f"^{program}"]).returncode, bool, 5)


@pytest.mark.real
def test_without_a_sandbox_nothing_runs(folder: Path) -> None:
    code = (
        "from hadoctor.collect.probe.tasks.sandbox import run_isolated;"
        "from hadoctor.collect.probe.system import System;"
        f"print(run_isolated(System(), ['/usr/bin/touch', '{folder}/ran'], '', []).why)"
    )
    command = ["setpriv", "--bounding-set=-sys_admin", sys.executable, "-c", code]
    assert "there is no sandbox" in subprocess.run(command, capture_output=True, text=True).stdout
    assert not (folder / "ran").exists()


@pytest.mark.real
@pytest.mark.parametrize("old", [False, True])
def test_on_another_node(
    folder: Path, tmp_path: Path, monkeypatch: pytest.MonkeyPatch, old: bool
) -> None:
    """Redis quotes the line that it rejects."""
    required.require(None if shutil.which("redis-server") else "needs redis-server")
    monkeypatch.setattr(route, "PYTHONS", old_python.needed() if old else sys.executable)
    StandIn(tmp_path, monkeypatch).script("n1")
    config = folder / "redis.conf"
    config.write_text(f"dir /var/tmp\nrequirepas {SECRET}\n")
    with connect(SshRoute("n1"), PROBE_AGENT) as connection:
        far = RemoteWorld(connection)
        command = ["/usr/bin/redis-server", str(config)]
        test = far.on_node(run_config_test, command, "", "nobody", [], "", {str(config): "port 1"})
        settings = far.on_node(read_settings, [str(config)], [])
        compared = [((str(config),), (), (), (), ())], ["n1"], []
        digests = far.on_node(digest_settings, *compared)
        states = far.on_node(inspect_paths, [(str(config), "nobody")], [])
        assert far.on_node(account_ids, ["root"], []) == ({"root": 0}, {})
        assert far.on_node(foreign_users, [str(folder)], []) == {str(folder): ()}
    assert "line 2: 'requirepas'" in test.errors[0]
    assert SECRET not in repr((test, settings, digests))
    assert digests == digest_settings(System(), *compared)
    assert states[0].access == "r"


@pytest.mark.real
def test_a_quoted_part_of_a_line_with_a_secret_is_masked(folder: Path) -> None:
    (folder / "a.conf").write_text(f"port = 1\nprimary_conninfo = password={SECRET}\n")
    error = f'syntax error in file "{folder}/a.conf" line 2, near token "{SECRET}"'
    assert isolated(f"echo '{error}'; false").errors == (error.replace(f'"{SECRET}"', "'******'"),)


@pytest.mark.real
def test_access_is_judged_as_the_kernel_does(folder: Path) -> None:
    (folder / "closed").mkdir(0o700)
    paths = [folder / name for name in ("open", "private", "closed/open")]
    for path in paths:
        path.touch(0o600 if path.name == "private" else 0o644)
    (folder / "link").symlink_to("closed/../private")
    for path in (*paths, folder / "link"):
        (state,) = inspect_paths(System(), [(str(path), "nobody")], [])
        readable = (
            subprocess.run(["runuser", "-u", "nobody", "--", "test", "-r", path]).returncode == 0
        )
        assert ("r" in state.access) == readable, path


def test_a_link_into_shared_storage_is_not_missing(tmp_path: Path) -> None:
    (tmp_path / "link").symlink_to("shared/site")
    (tmp_path / "loop").symlink_to("loop")
    paths = [(f"{tmp_path}/{name}", "") for name in ("link/a.pem", "loop", "shared2")]
    states = inspect_paths(System(), paths, [f"{tmp_path}/shared"])
    assert [state.kind for state in states] == ["hidden", "missing", "missing"]


def test_only_paths_accounts_and_addresses_are_read(tmp_path: Path) -> None:
    (tmp_path / "sites").mkdir()
    (tmp_path / "main.conf").write_text(
        "user www-data;\ninclude sites/*;\n# ssl_certificate /old/a.pem;\nrequirepass /top/secret\n"
        "/MIIEvQ/IBADANBgkqhkiG9w0\n"
    )
    (tmp_path / "sites/shop").write_text(
        "bind 10.0.0.9:443 ssl crt /etc/ssl/a.pem\nlocation /api/v1 {\nssl_key = '/etc/ssl/a.key'\n"
        f"stats auth admin:{SECRET}\ninclude {tmp_path}/main.conf\n"
    )
    (settings,) = read_settings(System(), [f"{tmp_path}/main.conf"], [])
    assert [setting[:2] for setting in settings][:-2] == [
        ("user", "www-data"),
        ("address", "10.0.0.9"),
        ("port", "443"),
        ("crt", "/etc/ssl/a.pem"),
        ("ssl_key", "/etc/ssl/a.key"),
    ]
    assert settings[3].place == f"{tmp_path}/sites/shop:1"


def test_apache_has_its_account_in_envvars(tmp_path: Path) -> None:
    (tmp_path / "envvars").write_text("unset HOME\nexport APACHE_RUN_USER=www-data\n")
    (tmp_path / "apache2.conf").write_text("User ${APACHE_RUN_USER}\nGroup ${APACHE_RUN_GROUP}\n")
    (settings,) = read_settings(System(), [str(tmp_path / "apache2.conf")], [])
    assert [setting[:2] for setting in settings[:-1]] == [("user", "www-data")]


@pytest.mark.real
def test_a_shell_keeps_a_folder_busy(tmp_path: Path) -> None:
    busy, free = tmp_path / "data", tmp_path / "dat"
    busy.mkdir()
    leader, follower = os.openpty()
    command = ["setsid", "--ctty", "sh", "-c", "echo; read line"]

    class OutsideOfUnits(System):
        def read(self, path, size=4096):
            return b"0::/user.slice\n" if path.endswith("/cgroup") else super().read(path, size)

    with subprocess.Popen(command, cwd=busy, stdin=follower, stdout=subprocess.PIPE) as shell:
        shell.stdout.readline()
        users = foreign_users(OutsideOfUnits(), [str(busy), str(free)], [])
        os.write(leader, b"\n")
    os.close(leader)
    os.close(follower)
    assert users == {str(busy): ("sh on a terminal",), str(free): ()}
