"""The install script on hosts of several distributions: its changes survive a reboot, or it
explains why that is impossible and changes nothing."""

from __future__ import annotations

import re
import shutil
import subprocess
from collections.abc import Iterator
from pathlib import Path
from typing import Any, NamedTuple

import pytest

from hadoctor.generate.files import generate
from hadoctor.generate.reading.cluster import read_description
from hadoctor.generate.toml_text import to_toml
from tests import required
from tests.daemon import available as daemon_available
from tests.lab.persistent import PACKAGES
from tests.model.firewall import available

from .host import UNITS, Host

pytestmark = pytest.mark.real

KEY = bytes(range(256))


@pytest.fixture(scope="module", autouse=True)
def programs() -> None:
    daemon_available.require()
    required.require(available.why_not())


def unit(start: str, more: str = "") -> str:
    return f"[Unit]\n{more}\n[Service]\nType=oneshot\nExecStart={start}\n"


def service(name: str) -> str:
    return str(UNITS / f"{name}.service")


def iptables_services() -> Iterator[tuple[str, str]]:
    """In the Red Hat family, the unit runs a script that reads the file."""
    for tool in ("iptables", "ip6tables"):
        script = f"usr/libexec/iptables/{tool}.init"
        needs = f"AssertPathExists=/etc/sysconfig/{tool}"
        yield service(tool), unit(f"/{script} start", needs)
        yield script, f"#!/bin/sh\nexec {tool}-restore /etc/sysconfig/{tool}\n"


class System(NamedTuple):
    firewall: str
    files: dict[str, str]
    places: tuple[str, ...]


SYSTEMS = {
    "Debian": System(
        "nftables",
        {service("nftables"): unit("/usr/sbin/nft -f /etc/nftables.conf")},
        ("etc/nftables.conf",),
    ),
    "RHEL": System(
        "nftables",
        {service("nftables"): unit("/usr/sbin/nft -f /etc/sysconfig/nftables.conf")},
        ("etc/sysconfig/nftables.conf",),
    ),
    "SUSE": System(
        "nftables",
        {
            service("nftables"): unit(
                "/usr/sbin/nft 'flush ruleset; include \"/etc/nftables/rules/main.nft\"'"
            )
        },
        ("etc/nftables/rules/main.nft",),
    ),
    "RHEL with iptables-services": System(
        "iptables",
        dict(iptables_services()),
        ("etc/sysconfig/iptables", "etc/sysconfig/ip6tables"),
    ),
    "Debian with iptables-persistent": System(
        "iptables",
        {service("netfilter-persistent"): unit("/usr/sbin/netfilter-persistent start")},
        ("etc/iptables/rules.v4", "etc/iptables/rules.v6"),
    ),
}


def described(firewall: str, **host: Any) -> dict[str, Any]:
    nodes = [{"name": f"n{n}", "addresses": [f"10.0.0.{n}"]} for n in (1, 2)]
    return {
        "cluster": {"name": "web"},
        "nodes": nodes,
        "fencing": {"agent": "none"},
        "host": {"firewall": firewall, "time": "none", **host},
    }


def written(folder: Path, data: dict[str, Any]) -> Path:
    """The install script of the first node."""
    folder.mkdir()
    for name, text in generate(read_description(to_toml(data))).files.items():
        (folder / name).write_bytes(text)
    (folder / "authkey").write_bytes(KEY)
    return folder / "install-n1.sh"


def installed(host: Host, script: Path) -> subprocess.CompletedProcess[str]:
    return host.run("sh", script, "--yes", "--no-start")


def with_packages(host: Host) -> None:
    """The scripts of netfilter-persistent, from Debian's own packages."""
    found = sorted(PACKAGES.glob("*-persistent_*.deb"))
    required.require(None if len(found) == 2 else f"no packages of it in {PACKAGES}")
    for package in found:
        subprocess.run(["dpkg-deb", "-x", package, host.folder / "packages"], check=True)
    shutil.copytree(host.folder / "packages" / "usr", host.folder / "usr", dirs_exist_ok=True)


@pytest.mark.parametrize("name", SYSTEMS)
def test_the_rules_survive_a_boot(name: str, tmp_path: Path) -> None:
    system = SYSTEMS[name]
    host = Host(tmp_path / "host", system.files)
    if "persistent" in name:
        with_packages(host)
    script = written(tmp_path / "made", described(system.firewall))
    assert "10.0.0.2" not in host.boot()
    done = installed(host, script)
    assert done.returncode == 0, done
    after = host.boot()
    assert "10.0.0.2" in after
    assert "policy drop" in after
    for place in system.places:
        assert "hadoctor:cluster" in (host.folder / place).read_text()
    again = installed(host, script)
    assert again.returncode == 0, again
    assert "write" not in again.stdout


@pytest.mark.parametrize("policy", ["DROP", "ACCEPT"])
def test_ufw_that_accepts_everything(policy: str, tmp_path: Path) -> None:
    """With the real ufw: accept rules do not lock a host down."""
    defaults = Path("/etc/default/ufw")
    required.require(None if defaults.exists() else "ufw is not installed")
    text = re.sub(r"(?m)^(DEFAULT_INPUT_POLICY)=.*", rf'\1="{policy}"', defaults.read_text())
    files = {"etc/default/ufw": text, service("ufw"): unit("/lib/ufw/ufw-init start quiet")}
    done = installed(Host(tmp_path / "host", files), written(tmp_path / "made", described("ufw")))
    assert done.returncode == 0, done
    assert ("open to everyone" in done.stdout) == (policy == "ACCEPT")


def test_the_log_is_rotated_everywhere(tmp_path: Path) -> None:
    """RHEL's own file uses another folder."""
    rhel = {"etc/logrotate.d/corosync": "/var/log/cluster/*.log {\n    copytruncate\n}\n"}
    host = Host(tmp_path / "host", rhel)
    script = written(tmp_path / "made", described("none"))
    for _ in range(2):
        assert installed(host, script).returncode == 0
    rotation = host.folder / "etc" / "logrotate.d" / "hadoctor"
    assert "/var/log/corosync/corosync.log {" in rotation.read_text()
    if shutil.which("logrotate", path=available.PATH):
        tried = host.run("logrotate", "--debug", "/etc/logrotate.d/hadoctor")
        assert tried.returncode == 0, tried


def test_cloud_init_changes_the_hosts_file(tmp_path: Path) -> None:
    settings = {"etc/cloud/cloud.cfg.d/hosts.cfg": "manage_etc_hosts: true\n"}
    script = written(tmp_path / "made", described("none"))
    done = installed(Host(tmp_path / "host", settings), script)
    assert "cloud-init changes /etc/hosts" in done.stdout
    settings = {"etc/cloud/cloud.cfg.d/hosts.cfg": "manage_etc_hosts: false\n"}
    assert "cloud-init" not in installed(Host(tmp_path / "other", settings), script).stdout


def refused(tmp_path: Path, files: dict[str, str], data: dict[str, Any]) -> str:
    """Why the script stops, having changed nothing."""
    host = Host(tmp_path / "host", files)
    script = written(tmp_path / "made", data)
    before = host.changed()
    done = installed(host, script)
    assert done.returncode == 1, done
    assert host.changed() == before
    return done.stderr


@pytest.mark.parametrize(
    ("firewall", "files"),
    [
        ("iptables", {}),
        ("nftables", {}),
        ("nftables", {service("nftables"): unit("/usr/sbin/nft -f /srv/my-rules.nft")}),
        # The service exists but not its scripts for iptables, so nothing is loaded.
        (
            "iptables",
            {service("netfilter-persistent"): unit("/usr/sbin/netfilter-persistent start")},
        ),
    ],
)
def test_nothing_loads_the_rules_at_boot(
    firewall: str, files: dict[str, str], tmp_path: Path
) -> None:
    assert "lost at the next reboot" in refused(tmp_path, files, described(firewall))


@pytest.mark.parametrize("other", ["firewalld", "iptables"])
def test_another_service_changes_the_firewall_at_boot(other: str, tmp_path: Path) -> None:
    enabled = str(UNITS / "multi-user.target.wants" / f"{other}.service")
    rival = {service(other): unit("/bin/true"), enabled: ""}
    said = refused(tmp_path, {**SYSTEMS["RHEL"].files, **rival}, described("nftables"))
    assert f"{other} also changes the firewall at boot" in said


@pytest.mark.parametrize(("firewall", "code"), [("nftables", 0), ("iptables", 1)])
def test_a_check_changes_nothing(firewall: str, code: int, tmp_path: Path) -> None:
    host = Host(tmp_path / "host", SYSTEMS["Debian"].files)
    before = host.changed()
    done = host.run("sh", written(tmp_path / "made", described(firewall)), "--check", "--yes")
    assert (done.returncode, host.changed()) == (code, before)


def test_proxmox(tmp_path: Path) -> None:
    managed = {"etc/pve/corosync.conf": "totem {\n}\n"}
    said = refused(tmp_path, managed, described("none"))
    assert "Proxmox VE" in said
    assert "pvecm" in said


def test_an_old_corosync(tmp_path: Path) -> None:
    old = "#!/bin/sh\necho \"Corosync Cluster Engine, version '2.4.6'\"\n"
    assert "corosync 2 or older" in refused(tmp_path, {"usr/sbin/corosync": old}, described("none"))


def test_sshd_on_a_port_that_would_be_closed(tmp_path: Path) -> None:
    """Also for a user at the console, as the next login would fail."""
    fakes = {
        "usr/sbin/sshd": "#!/bin/sh\necho port 2222\n",
        "usr/bin/ss": "#!/bin/sh\necho 'LISTEN 0 128 0.0.0.0:2222 0.0.0.0:*'\n",
    }
    said = refused(tmp_path, {**SYSTEMS["Debian"].files, **fakes}, described("nftables"))
    assert "sshd listens on port 2222" in said
    host = Host(tmp_path / "open", {**SYSTEMS["Debian"].files, **fakes})
    script = written(tmp_path / "again", described("nftables", open=["tcp/2222"]))
    assert installed(host, script).returncode == 0


def test_files_for_corosync_2_on_a_host_with_corosync_3(tmp_path: Path) -> None:
    said = refused(tmp_path, {}, described("none", distribution="sles15"))
    assert "these files are for corosync 2" in said


def test_corosync_2_tests_the_new_file(tmp_path: Path) -> None:
    """It has no option -c."""
    old = """#!/bin/sh
case $* in
    -v) echo "Corosync Cluster Engine, version '2.4.6'" ;;
    -t) grep -q "transport: udpu" "$COROSYNC_MAIN_CONFIG_FILE" ;;
    *) exit 1 ;;
esac
"""
    host = Host(tmp_path / "host", {"usr/sbin/corosync": old})
    done = installed(host, written(tmp_path / "made", described("none", distribution="sles15")))
    assert done.returncode == 0, done
    assert {"etc/corosync/corosync.conf", "etc/corosync/authkey"} <= host.changed()


def test_a_host_without_the_log_folder(tmp_path: Path) -> None:
    host = Host(tmp_path / "host")
    assert host.run("rm", "-rf", "/var/log/corosync").returncode == 0
    done = installed(host, written(tmp_path / "made", described("none")))
    assert done.returncode == 0, done
