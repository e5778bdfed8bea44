"""Runs a service's test of its configuration in a sandbox on the node. Such tests are not read-only:
`nginx -t` creates files and binds ports, and a configuration can load modules. This module also runs under
Python 3.6.

The sandbox has its own mounts, network, processes and IPC. Its files are overlays whose changes stay in
memory. Overlays also cut off the node's unix sockets. Root has no capability there to undo any of this."""

from __future__ import annotations

import os
import re
import signal
import stat
from collections.abc import Mapping, Sequence
from contextlib import suppress
from functools import partial
from typing import Any, NamedTuple

from hadoctor.collect.probe.programs import run_program
from hadoctor.collect.probe.tasks.config_settings import CONFIG_BYTES
from hadoctor.collect.probe.tasks.paths import (
    FILE,
    account_ids,
    inspect_path,
    is_below,
    user_and_group_ids,
)
from hadoctor.collect.probe.world import World
from hadoctor.facts import Missing, Unknown
from hadoctor.util.processes import GRACE_SECONDS
from hadoctor.util.secrets import mask_secrets

TEST_TIMEOUT = 5
SYSTEM_MOUNTS = "/ /etc /opt /run /srv /usr /usr/local /var /var/cache /var/lib".split()
"""The only mounts that the sandbox has. It must not keep a disk busy that the cluster may want to move."""
_DEVICES = ("null", "zero", "random", "urandom")
_SCRATCH = "/sys"
"""The folder on which the sandbox's files are mounted while it is built. Every Linux has this folder, and the
sandbox does not need its content."""
_NO_SANDBOX = 125
"""The exit code of a process that could not enter the sandbox."""
_SANDBOX_FAILED = "hadoctor's sandbox: "
# From linux/sched.h, linux/mount.h, linux/prctl.h and linux/capability.h.
_NAMESPACES = 0x00020000 | 0x04000000 | 0x08000000 | 0x20000000 | 0x40000000
"""CLONE_NEWNS, CLONE_NEWUTS, CLONE_NEWIPC, CLONE_NEWPID and CLONE_NEWNET."""
_READ_ONLY, _NO_SETUID, _NO_DEVICES, _REMOUNT, _BIND = 1, 2, 4, 32, 4096
_ALL_SLAVE, _DETACH = 16384 | (1 << 19), 2
_DROP_CAPABILITY, _NO_NEW_PRIVILEGES = 24, 38
_KEPT_CAPABILITIES = (0, 1, 3, 6, 7, 10)
"""CAP_CHOWN, CAP_DAC_OVERRIDE, CAP_FOWNER, CAP_SETGID, CAP_SETUID and CAP_NET_BIND_SERVICE."""
_NOISE = re.compile(
    r"(?i)\b(?:notice|note|warn|warning)\b *[\]:]|AH0055[78]|^\*\*\* FATAL"
    r"|^(?:WARNING |oO0Oo|Redis version=|Configuration loaded)"
)
_LOG_PREFIX = re.compile(r"(?m)^(?:\d+:[A-Z] \d+ \w+ [\d :.]+ [#*] |[\d-]{10}T[\d:.+Z-]+ \d+ )")
"""Matches the time before a message of Redis or MySQL, by which the same error would differ between nodes."""
ERROR_LINES_MAX = 4


class ConfigTest(NamedTuple):
    """The result of a service's own test."""

    code: int
    errors: tuple[str, ...] = ()
    """The first error messages, with their secrets masked."""
    absent_mounts: tuple[str, ...] = ()
    """The node's mounts that the sandbox lacked."""


def run_isolated(
    world: World,
    command: list[str],
    user: str,
    hidden_folders: list[str],
    passes: str = "",
    added_lines: Mapping[str, str] | None = None,
) -> ConfigTest | Unknown:
    """Runs a command in the sandbox, as a user or else as root. Without a sandbox, it does not run.

    An output that has the text `passes` counts as the exit code 0. `added_lines` has text to append to the
    sandbox's copies of files, by their paths."""
    if not world.root:
        return Unknown("only root can create its sandbox", Missing.NO_PERMISSION)
    if user and not account_ids(world, [user], [])[0]:
        return Unknown(f"the user {user} does not exist", Missing.NOT_GIVEN)
    table = world.read("/proc/self/mounts")
    if isinstance(table, Unknown):
        return table
    try:
        import ctypes

        libc = ctypes.CDLL(None, use_errno=True)
    except (ImportError, OSError):
        return Unknown("there is no sandbox for it, as Python lacks ctypes", Missing.NOT_SUPPORTED)

    def call(name: str, *arguments: Any) -> None:
        words = [os.fsencode(word) if isinstance(word, str) else word for word in arguments]
        if getattr(libc, name)(*words) < 0:
            raise OSError(f"{name} failed: {os.strerror(ctypes.get_errno())}")

    mounts = {line.split()[1] for line in table.decode("utf-8", "replace").splitlines()}
    layers = [
        path for path in SYSTEM_MOUNTS if path in mounts and not is_below(path, hidden_folders)
    ]
    absent = [*hidden_folders, *sorted(mounts.difference(layers, ["/var/log"]))]
    ids = user_and_group_ids(user)
    enter = partial(_enter_sandbox, call, layers, _log_folders(absent), ids, added_lines or {})
    result = run_program(tuple(command), TEST_TIMEOUT, enter)
    if isinstance(result, Unknown):
        # A slow test says nothing about the rest of the node.
        return Unknown(result.why, Missing.NOT_SUPPORTED)
    if result.code == _NO_SANDBOX and result.err.startswith(_SANDBOX_FAILED):
        why = result.err[len(_SANDBOX_FAILED) :][:200]
        return Unknown(f"there is no sandbox for it ({why})", Missing.NOT_SUPPORTED)
    if passes and passes in result.out + result.err:
        return ConfigTest(0, (), tuple(absent))
    # Apache and Redis continue a message on the next lines. Of a line that Redis quotes, the keyword is kept.
    output = _LOG_PREFIX.sub("", (result.err.strip() or result.out)[:20000])
    output = re.sub(r"(?m):?\s*>>> '(\S*?)(?: .*)?'$", r": '\1':", output)
    output = re.sub(r":\n\s*", ": ", output)
    lines = [
        line.strip() for line in output.splitlines() if line.strip() and not _NOISE.search(line)
    ]
    errors = tuple(_masked(world, line, hidden_folders)[:400] for line in lines[:ERROR_LINES_MAX])
    return ConfigTest(result.code, errors if result.code else (), tuple(absent))


def _masked(world: World, error: str, hidden_folders: Sequence[str]) -> str:
    """Returns an error message without secrets. If the message refers to a line of a file that has a secret,
    its quoted texts are masked too, as each may be a part of that secret."""
    place = re.search(r"(/[\w./+-]+)(?::|\" line )(\d{1,6})|line (\d{1,6}) of (/[\w./+-]+)", error)
    if place:
        path, number = place.group(1) or place.group(4), int(place.group(2) or place.group(3))
        is_file = inspect_path(path, "", hidden_folders).kind == FILE
        data = world.read(path, CONFIG_BYTES) if is_file else b""
        lines = (
            b"" if isinstance(data, Unknown) else b"".join(data.split(b"\n")[number - 1 : number])
        )
        line = lines.decode("utf-8", "replace")
        if re.search(r"(?i)passw|secret|token|credential|auth", line):
            keyword = re.escape(re.split(r"[\s=]+", line.strip())[0])
            quotation = re.compile(r"""(["'])(.*?)\1""")
            error = quotation.sub(
                lambda quoted: (
                    quoted.group() if re.match(f"/|{keyword}$", quoted.group(2)) else "'******'"
                ),
                error,
            )
    return mask_secrets(error.encode("utf-8", "replace")).decode("utf-8", "replace")


def _log_folders(absent: Sequence[str]) -> list[tuple[str, os.stat_result]]:
    """Returns the folders of /var/log. The sandbox has them without their files, as an overlay would copy
    a whole log when a test opens it."""
    folders = ["/var/log"]
    for folder in folders:
        with suppress(OSError):
            folders += (
                entry.path
                for entry in os.scandir(folder)
                if len(folders) < 500
                and not is_below(entry.path, absent)
                and entry.is_dir(follow_symlinks=False)
            )
    return [(folder, os.stat(folder)) for folder in folders if os.path.isdir(folder)]


def _enter_sandbox(
    call: Any,
    layers: list[str],
    logs: list[tuple[str, os.stat_result]],
    ids: tuple[int, list[int]],
    added_lines: Mapping[str, str],
) -> None:
    """Moves a new process into a sandbox, right before it executes its program. Exits if any step fails."""
    try:
        call("unshare", _NAMESPACES)
        # Mounts and unmounts of the node still arrive here, but none go back.
        call("mount", None, "/", None, _ALL_SLAVE, None)
        _continue_in_child()
        _build_root(call, layers, logs)
        for path, text in added_lines.items():
            _append(call, path, text)
        for capability in range(64):
            if capability not in _KEPT_CAPABILITIES:
                try:
                    call("prctl", _DROP_CAPABILITY, capability, 0, 0, 0)
                except OSError:
                    # The kernel rejects the numbers that it does not have, which are above 36.
                    if capability <= 36:
                        raise
        call("prctl", _NO_NEW_PRIVILEGES, 1, 0, 0, 0)
        os.setgroups(ids[1])
        os.setgid(ids[1][0])
        os.setuid(ids[0])
    except Exception as error:  # the program must not run without the sandbox
        os.write(2, f"{_SANDBOX_FAILED}{error}".encode())
        os._exit(_NO_SANDBOX)


def _continue_in_child() -> None:
    """Forks, as only a child is in the new namespace for processes. All of them end with that child.

    The parent passes its exit code on, and enforces the time limit even if hadoctor is killed."""
    child = os.fork()
    if child:
        os.closerange(3, 65536)
        signal.set_wakeup_fd(-1)
        # The child is in the same group, so it gets its own SIGTERM.
        signal.signal(signal.SIGTERM, signal.SIG_IGN)
        signal.signal(signal.SIGALRM, lambda *_: _end_child(child))
        signal.alarm(TEST_TIMEOUT + 1)
        status = os.waitpid(child, 0)[1]
        os._exit(os.WEXITSTATUS(status) if os.WIFEXITED(status) else 128 + os.WTERMSIG(status))


def _end_child(child: int) -> None:
    """Sends SIGTERM, and SIGKILL at the next alarm. `end_programs` would end this process too."""
    os.kill(child, signal.SIGTERM)
    os.kill(child, signal.SIGCONT)
    signal.signal(signal.SIGALRM, lambda *_: os.kill(child, signal.SIGKILL))
    signal.alarm(GRACE_SECONDS)


def _build_root(call: Any, layers: list[str], logs: list[tuple[str, os.stat_result]]) -> None:
    """Builds the file system of the sandbox, makes it the root, and drops the node's own mounts."""
    root, flags = f"{_SCRATCH}/root", _NO_SETUID | _NO_DEVICES
    call("mount", "tmpfs", _SCRATCH, "tmpfs", flags, "size=64m,mode=755")
    os.mkdir(root)
    for number, layer in enumerate(layers):
        upper, work = f"{_SCRATCH}/upper{number}", f"{_SCRATCH}/work{number}"
        _copy_folder(upper, os.stat(layer))
        os.mkdir(work)
        options = f"lowerdir={layer},upperdir={upper},workdir={work}"
        call("mount", "overlay", root + layer, "overlay", flags, options)
    call("mount", "tmpfs", f"{root}/dev", "tmpfs", flags, "size=16m,mode=755")
    for device in _DEVICES:
        os.close(os.open(f"{root}/dev/{device}", os.O_CREAT))
        call("mount", f"/dev/{device}", f"{root}/dev/{device}", None, _BIND, None)
        # The device stays usable, but its owner and mode cannot be changed.
        call("mount", None, f"{root}/dev/{device}", None, _REMOUNT | _BIND | _READ_ONLY, None)
    call("mount", "proc", f"{root}/proc", "proc", flags, None)
    os.chdir(root)
    call("pivot_root", ".", ".")
    call("umount2", ".", _DETACH)
    os.chdir("/")
    for number, stream in enumerate(("stdin", "stdout", "stderr")):
        os.symlink(f"/proc/self/fd/{number}", f"/dev/{stream}")
    emptied = ["/tmp", "/dev/shm", "/run/lock"]
    if logs:
        emptied.append("/var/log")
    for folder in emptied:
        os.makedirs(folder, exist_ok=True)
        call("mount", "tmpfs", folder, "tmpfs", flags, "size=16m")
    for folder, info in logs:
        _copy_folder(folder, info)
    # The test may bind any address: the sandbox has none, and a standby lacks the floating ones anyway.
    for family in ("ipv4", "ipv6"):
        with suppress(OSError), open(f"/proc/sys/net/{family}/ip_nonlocal_bind", "wb") as setting:
            setting.write(b"1")
    call("mount", None, "/proc", None, _REMOUNT | _BIND | _READ_ONLY | flags, None)


def _append(call: Any, path: str, text: str) -> None:
    """Appends a line to the sandbox's copy of a file."""
    # The links in /proc lead to this process's open files, which are those of the node.
    call("mount", "tmpfs", "/proc", "tmpfs", _READ_ONLY, None)
    with open(os.open(path, os.O_WRONLY | os.O_APPEND | os.O_NONBLOCK), "wb") as file:
        file.write(f"\n{text}\n".encode())
    call("umount2", "/proc", 0)


def _copy_folder(path: str, original: os.stat_result) -> None:
    os.makedirs(path, exist_ok=True)
    os.chown(path, original.st_uid, original.st_gid)
    os.chmod(path, stat.S_IMODE(original.st_mode))
