"""The real ufw and firewall-cmd reject exactly the ports that hadoctor says they reject."""

from __future__ import annotations

import os
import shutil
import subprocess

import pytest

import hadoctor
from tests.required import require

pytestmark = pytest.mark.real

UFW_RULES = (
    *("5404, 5405, 5406", "5404, 5405/udp", "5404-5405/udp", "5404,5405", "5404:5406", "udp/5405"),
    *("5405 udp", "5404/udp,5405/udp", "5405/sctp", "5405", "5404:5406/udp", "in 5404,5405/udp"),
    *("to any port 5404:5406", "to any port 5405/udp", "to any port 5404-5405 proto udp"),
    *("proto udp from 10.0.0.0/8 to any port 5404,5405:5406", "5405/udp comment 5406"),
)
FIREWALLD_PORTS = (
    *("5405", "5404:5405/udp", "5404,5405/udp", "udp/5405", "5404/udp,5405/udp"),
    *("5405/udp", "5404-5406/udp", "5404/udp --add-port 5405/udp"),
    *("5404/udp 5405/udp", "2224/tcp, 5405/udp"),
)
COMMANDS = (
    *(f"ufw --dry-run allow {rule}" for rule in UFW_RULES),
    *(f"firewall-cmd --permanent --add-port={port}" for port in FIREWALLD_PORTS),
)
PRIVATE_FIREWALLS = """
set -e
for folder in /run /etc/firewalld /var/log; do mount -t tmpfs none $folder; done
cp -a /etc/ufw /run/ufw
mount --bind /run/ufw /etc/ufw
mkdir /run/dbus
dbus-daemon --system --fork
firewalld --nofork --nopid >&2 &
until firewall-cmd --permanent --list-ports >&2; do kill -0 $!; sleep 0.5; done
set +e
"""


def test_the_programs_agree() -> None:
    missing = [name for name in ("ufw", "firewalld", "dbus-daemon") if not shutil.which(name)]
    require("needs root, ufw and firewalld" if missing or os.geteuid() else None)
    script = PRIVATE_FIREWALLS + "".join(f"{command} >&2; echo $?\n" for command in COMMANDS)
    private = ("unshare", "--net", "--mount", "--pid", "--mount-proc", "--kill-child")
    result = subprocess.run(
        (*private, "sh", "-c", script), capture_output=True, text=True, timeout=300, check=False
    )
    assert result.returncode == 0, result.stderr
    for command, code in zip(COMMANDS, result.stdout.split(), strict=True):
        findings = hadoctor.check(text=command, name="a.sh").findings
        assert any(item.kind.value == "mistake" for item in findings) == (code != "0"), command
