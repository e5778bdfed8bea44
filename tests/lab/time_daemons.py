"""Replaces chrony on a node by ntpsec or systemd-timesyncd. The packages conflict, so those two are only
unpacked there.

No node has the capability to set the clock. A seccomp filter skips these calls and reports a success, so that
the daemons keep running."""

from __future__ import annotations

from tests.required import require

from .node import Node
from .plan import SERVERS
from .procedures.host import VIRTUAL
from .remoted import PACKAGES
from .systemd import UNITS

NTP, TIMESYNCD = "/etc/ntpsec/ntp.conf", "/etc/systemd/timesyncd.conf"
_DROP_IN = """\
[Unit]
ConditionCapability=
StartLimitIntervalSec=0
[Service]
AmbientCapabilities=
SystemCallFilter=
SystemCallFilter=~adjtimex:0 clock_adjtime:0 clock_settime:0 settimeofday:0 capset:0
"""
_PACKAGES = {"ntpsec": ("ntpsec", "python3-ntp"), "systemd-timesyncd": ("systemd-timesyncd",)}
_SETUP = {
    "ntpsec": "useradd -r ntpsec; install -d -o ntpsec /var/lib/ntpsec /var/log/ntpsec;"
    f" sed -i -e /^pool/d -e '/^tos minclock/d' -e '$a server {SERVERS[0]} iburst' {NTP}",
    "systemd-timesyncd": "useradd -r systemd-timesync;"
    f" sed -i 's/!!//' /lib/systemd/system/systemd-timesyncd.service; rm {UNITS}/systemd-timesyncd.service;"
    f" printf 'NTP={SERVERS[0]}\\nFallbackNTP=10.10.0.78\\n' >> {TIMESYNCD}; systemctl reload dbus",
}
"""These scripts also replace the pools of the packages by addresses in the lab. An empty FallbackNTP would
leave the built-in pools in effect."""


def use(node: Node, unit: str) -> None:
    node.sh(
        "systemctl disable --now chrony; rm /lib/systemd/system/chrony.service /etc/init.d/chrony"
    )
    node.sh(VIRTUAL, check=True)
    for name in _PACKAGES[unit]:
        package = max(PACKAGES.glob(f"{name}_*.deb"), default=None)
        require(None if package else f"no package {name} in {PACKAGES}")
        node.sh(f"dpkg --fsys-tarfile {package} | tar -xC / --keep-directory-symlink", check=True)
    folder = f"{UNITS}/{unit}.service.d"
    node.sh(
        f"{_SETUP[unit]} && mkdir {folder} && echo '{_DROP_IN}' > {folder}/lab.conf", check=True
    )
    node.sh(f"systemctl daemon-reload; systemctl enable --now {unit}", timeout=60, check=True)
