"""A pair of nodes under User-Mode Linux. Like those of `virtual`, they have a kernel of their own and reach
only each other. But their programs run natively, so that hadoctor needs seconds instead of minutes."""

from __future__ import annotations

import os
import shutil
import socket
import subprocess
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager, suppress
from pathlib import Path
from uuid import uuid4

from tests.required import require

from .node import Node
from .plan import Plan
from .priority import NICE
from .repository import download
from .virtual import LIFETIME, UNIT, VirtualNode, join, on_each

INIT = """#!/bin/busybox sh
set -e
b=/bin/busybox
$b insmod /overlay.ko
$b mount -t hostfs -o ro,/ none /lower
$b mount -t tmpfs layer /layer
$b mkdir /layer/upper /layer/work
$b mount -t overlay -o lowerdir=/lower,upperdir=/layer/upper,workdir=/layer/work overlay /new
$b rm -rf /new/etc/systemd/system/* /new/etc/modules-load.d/* /new/etc/fstab /new/.dockerenv
$b mkdir -p /new/lib/modules /new/boot-files /new/mail
$b mount -t hostfs -o {mail} none /new/mail
$b mount -t hostfs -o ro,{modules} none /new/lib/modules
$b cp /lab.service /serve.py /new/etc/systemd/system
$b cp /modprobe /new/usr/sbin
cd /new
$b pivot_root . boot-files
exec /lib/systemd/systemd --unit=lab.service
"""
SERVER = """import json, pathlib, subprocess, sys, tty
tty.setraw(0)
print("ready", flush=True)
for line in sys.stdin:
    file = pathlib.Path("/mail", line.strip())
    done = subprocess.run(**json.loads(file.read_text()), capture_output=True, text=True)
    file.write_text(json.dumps([done.returncode, done.stdout, done.stderr]))
    print("done", flush=True)
"""


class UserModeNode(VirtualNode):
    mail: Path

    def _exchange(self, request: str) -> str:
        """The serial line stalls on long texts, so it only carries the name of a file."""
        file = self.mail / uuid4().hex
        file.write_text(request)
        assert super()._exchange(file.name), f"{self.name} has ended"
        return file.read_text()


@contextmanager
def booted_pair(folder: Path, plan: Plan) -> Iterator[list[Node]]:
    """Two nodes with the files of `plan`, and no service started. Their cable is a pair of sockets."""
    require(None if os.geteuid() == 0 else "needs root")
    tree = folder / "tree"
    for package in download(folder / "packages", "user-mode-linux", "busybox-static", "kmod"):
        subprocess.run(["dpkg-deb", "--extract", package, tree], check=True)
    boot = _boot_folder(tree, folder / "boot")
    with ExitStack() as stack:
        nodes: list[Node] = []
        cables = map(stack.enter_context, socket.socketpair(type=socket.SOCK_DGRAM))
        for number, (name, cable) in enumerate(zip(plan.names, cables, strict=False)):
            kernel = stack.enter_context(_kernel(tree, boot, folder / name, number, cable))
            assert "ready" in kernel.stdout.readline(), (folder / name).read_text()
            node = UserModeNode(kernel, plan, name)
            node.mail = boot / "mail"
            nodes.append(node)
        on_each(nodes, lambda node: join(node, "ip link set vec0 name eth0"))
        yield nodes
    shutil.rmtree(tree)


def _boot_folder(tree: Path, folder: Path) -> Path:
    for name in "bin", "dev", "lower", "layer", "new", "mail":
        (folder / name).mkdir(parents=True)
    modules = tree / "usr/lib/uml/modules"
    shutil.copy(tree / "bin/busybox", folder / "bin")
    shutil.copy(tree / "bin/kmod", folder / "modprobe")
    shutil.copy(next(modules.rglob("overlay.ko")), folder)
    init = INIT.format(modules=modules, mail=folder / "mail")
    texts = {"init": init, "lab.service": UNIT, "serve.py": SERVER}
    for name, text in texts.items():
        (folder / name).write_text(text)
    (folder / "init").chmod(0o755)
    return folder


@contextmanager
def _kernel(
    tree: Path, boot: Path, console: Path, number: int, cable: socket.socket
) -> Iterator[subprocess.Popen[str]]:
    processors = sorted(os.sched_getaffinity(0))
    # Each system call passes between two of the machine's processes, which is faster on one processor.
    pinned = f"taskset -c {processors[number % len(processors)]}"
    with console.open("w") as log:
        command = [
            *f"setpriv --pdeathsig KILL {pinned}".split(),
            *f"unshare --net --pid --fork --kill-child timeout {LIFETIME}".split(),
            tree / "usr/bin/linux.uml",
            *f"mem=1G root=/dev/root rootfstype=hostfs rootflags={boot} init=/init quiet".split(),
            f"vec0:transport=fd,fd={cable.fileno()},mac=52:54:00:00:00:0{number + 1}",
            *f"con=null con0=null,fd:{log.fileno()} ssl=null ssl1=fd:0,fd:1".split(),
            f"uml_dir={boot}",
        ]
        with subprocess.Popen(
            command,
            stdin=subprocess.PIPE,
            stdout=subprocess.PIPE,
            stderr=log,
            text=True,
            env={**os.environ, "TMPDIR": "/dev/shm"},
            pass_fds=(cable.fileno(), log.fileno()),
            start_new_session=True,
        ) as kernel:
            # On a busy machine, the probes would run out of time: see `priority`.
            with suppress(OSError):
                Path(f"/proc/{kernel.pid}/autogroup").write_text(str(NICE))
            try:
                yield kernel
            finally:
                kernel.kill()
