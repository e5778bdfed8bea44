"""Describes the ssh route to a node, and builds the command that starts Python there as root."""

from __future__ import annotations

import os
import re
import shlex
import sys
from collections.abc import Sequence
from typing import NamedTuple

from hadoctor.command import HOST_PATTERN, Command, as_word, sh

READY = "hadoctor-is-ready"
"""Printed by the node's Python. Anything before it is a greeting of the login shell."""
PROMPT = "hadoctor-needs-sudo"
"""The password prompt that sudo is told to print, so that it can be recognised."""
NO_PYTHON = "hadoctor-found-no-python"
"""Printed on a node that has no Python 3.6 or newer."""
CONNECT_TIMEOUT = 5
LOGIN_TIMEOUT = 60.0
"""Seconds for the whole login; ssh has no limit for a login shell that hangs. If the name servers are
dead, sudo alone takes 40 s. A node that is off fails earlier, by CONNECT_TIMEOUT."""
START_TIMEOUT = 20
"""Seconds from the login to the agent's first heartbeat. The node compiles the agent's source in this
time, which takes many seconds if the node is overloaded."""
PYTHONS = "/usr/bin/python3 /usr/libexec/platform-python /usr/local/bin/python3"
"""The interpreters to try. RHEL 8 may have only the second one."""
PROXMOX_KEYS = "/etc/pve/nodes/{}/ssh_known_hosts"
"""Where Proxmox VE, since pve-cluster 8.0.6, keeps the host key of each node."""
_ALIVE_INTERVAL = 4
_OPTIONS = (
    "BatchMode=yes",
    f"ConnectTimeout={CONNECT_TIMEOUT}",
    "ConnectionAttempts=1",
    # Ends ssh on a dead network even if hadoctor was killed.
    f"ServerAliveInterval={_ALIVE_INTERVAL}",
    # ssh applies the product of both to the login too, during which sshd is silent if PAM is slow.
    f"ServerAliveCountMax={int(LOGIN_TIMEOUT) // _ALIVE_INTERVAL + 1}",
    # Uses a shared connection if there is one, but leaves none behind.
    "ControlMaster=no",
    "RemoteCommand=none",
    "LogLevel=INFO",
    # A node gets no access to this computer.
    "ClearAllForwardings=yes",
    "ForwardAgent=no",
    "ForwardX11=no",
)
_READ_ONLY_KEYS = ("StrictHostKeyChecking=yes", "UpdateHostKeys=no", "CheckHostIP=no")
"""Options that keep ssh from writing to the file with the host keys."""
# Checks for Python 3.6, prints READY, and runs the line that then arrives on standard input. Its arguments
# are READY and NO_PYTHON. The alarm ends Python if the line never arrives. It also covers the start of the
# agent, so it must ring only after hadoctor has given up.
_BOOTSTRAP = (
    f"import signal,sys;signal.alarm({START_TIMEOUT + 10});"
    "sys.hexversion<0x3060000 and sys.exit(sys.argv[2]);"
    "print(sys.argv[1],flush=True);exec(sys.stdin.buffer.readline())"
)


def is_destination(text: str) -> bool:
    return re.fullmatch(r"(?:\w[\w.@-]*@)?" + HOST_PATTERN, text, re.ASCII) is not None


class SshRoute(NamedTuple):
    """How to reach a node with ssh."""

    destination: str = ""
    """`[USER@]HOST` for ssh; empty for this machine."""
    address: str = ""
    """If set, ssh connects to this address, but with the settings and the host key of HOST."""
    jump: str = ""
    """The destination of a jump host to connect through; empty for a direct route."""
    password: str | None = None
    """The password for sudo."""
    proxmox: bool = False
    """Whether to check the host key against this computer's PROXMOX_KEYS, as Proxmox VE itself does."""
    socket: str = ""
    """The socket of the master connection that hadoctor has opened to the node, if any."""
    account: str = ""
    """The account to which that master has logged in."""
    jump_socket: str = ""
    """The socket of the master connection to the jump host."""

    def __repr__(self) -> str:
        # The password must not appear in any output.
        return f"Route({self.destination!r}, {self.address!r}, {self.jump!r})"

    @property
    def host(self) -> str:
        return self.destination.rpartition("@")[2]

    @property
    def login(self) -> str:
        return f"{self.account}@{self.host}" if self.account else self.destination

    @property
    def key(self) -> tuple[str, ...]:
        """Identifies the route without what only the login needs, such as the password."""
        return self.destination, self.address, self.jump

    def command(self, overrides: Sequence[str] = ()) -> list[str]:
        if not self.destination:
            return ["/bin/sh", "-c", self._script(f"{PYTHONS} {shlex.quote(sys.executable)}")]
        return [*self.ssh(overrides=overrides), f"exec /bin/sh -c '{self._script(PYTHONS)}'"]

    def ssh(self, *flags: str, overrides: Sequence[str] = ()) -> list[str]:
        """Returns the ssh command up to the destination."""
        # ssh takes the first value of an option.
        options = [*overrides, *_OPTIONS]
        if self.socket:
            options += [f"ControlPath={self.socket}", f"User={self.account}"]
        if self.address:
            options += [f"HostName={self.address.replace('%', '%%')}", f"HostKeyAlias={self.host}"]
        if self.proxmox:
            path = PROXMOX_KEYS.format(self.host.replace("%", "%%"))
            options += [f"UserKnownHostsFile={path}", f"HostKeyAlias={self.host}", *_READ_ONLY_KEYS]
        if self.jump_socket:
            # ProxyJump would log in to the jump host anew. Without its master, this command just fails.
            through_master = f"ssh -F /dev/null -oProxyCommand=false -S {self.jump_socket}"
            options.append(f"ProxyCommand={through_master} -W '[%h]:%p' jump")
        elif self.jump:
            options.append(f"ProxyJump={self.jump}")
        return ["ssh", "-T", *flags, *(f"-o{option}" for option in options), "--", self.destination]

    def typed(self, command: Command, *, as_root: bool = True) -> Command:
        """Returns what a person types on this computer to run one program on the node."""
        options = ["-J", self.jump] if self.jump else []
        if self.address:
            options += [f"-oHostName={self.address}", f"-oHostKeyAlias={self.host}"]
        if self.password is not None and as_root:
            options.append("-t")
        user = self.login.rpartition("@")[0]
        is_root = user == "root" if user else os.geteuid() == 0
        if as_root and not is_root:
            command = sh("sudo {}", command)
        return sh("ssh {} {}", [*options, self.login], as_word(command))

    def _script(self, pythons: str) -> str:
        """Returns the shell script that starts Python as root.

        It has no single quote, backslash or `!`, so that any login shell passes it on unchanged."""
        # -k: sudo does not remember the password. -ISB: no foreign modules, and no bytecode files.
        sudo = "sudo -n" if self.password is None else f"sudo -k -S -p {PROMPT}"
        return (
            # LANGUAGE outranks LC_ALL, and sudo's answers are only recognised in English.
            "cd /; unset LANGUAGE; export LC_ALL=C.UTF-8; "
            f'[ "$(id -u)" = 0 ] || set -- {sudo}; for p in {pythons}; do '
            f'[ -x "$p" ] && exec "$@" "$p" -ISB -c "{_BOOTSTRAP}" {READY} {NO_PYTHON}; done; '
            f"echo {NO_PYTHON} >&2"
        )
