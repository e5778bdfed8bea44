"""Nodes with a kernel of their own, for what a namespace cannot do: load modules. QEMU emulates them,
which is slow. A node reaches only its peer, and sees the machine's files through an overlay."""

from __future__ import annotations

import compileall
import json
import shutil
import socket
import subprocess
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, contextmanager
from pathlib import Path

from tests.required import require

from .contents import contents
from .inside import ENVIRONMENT, CommandError, Result
from .node import CHECKOUT, Node
from .plan import Plan
from .repository import download

QEMU = "qemu-system-x86_64"
LIFETIME = 3600
"""Seconds. The only limit: timeouts that suit other nodes are too short here."""
MODULES = ("virtio_pci", "9pnet_virtio", "9p", "overlay")
"""Needed to mount the root file system."""
INIT = """#!/bin/busybox sh
set -e
/bin/busybox --install -s /bin
/bin/mkdir /proc; /bin/mount -t proc proc /proc
for one in /*.ko; do insmod $one; done
mkdir /lower /layer /new
mount -t 9p -o trans=virtio,ro,cache=loose,msize=512000 machine /lower
mount -t tmpfs layer /layer
mkdir /layer/upper /layer/work
mount -t overlay -o lowerdir=/lower,upperdir=/layer/upper,workdir=/layer/work overlay /new
rm -rf /new/etc/systemd/system/* /new/etc/modules-load.d/* /new/etc/fstab /new/.dockerenv
mkdir -p /new/lib/modules /new/etc/modprobe.d
mount -t 9p -o trans=virtio,ro modules /new/lib/modules
cp /lab.service /serve.py /new/etc/systemd/system
cp /modprobe /new/usr/local/sbin
echo n1 > /new/etc/hostname
exec switch_root /new /lib/systemd/systemd --unit=lab.service
"""
UNIT = """[Unit]
DefaultDependencies=no
[Service]
ExecStart=/usr/bin/python3 /etc/systemd/system/serve.py
StandardInput=tty
TTYPath=/dev/ttyS1
"""
SERVER = """import json, subprocess, sys, tty
tty.setraw(0)
print("ready", flush=True)
for line in sys.stdin:
    done = subprocess.run(**json.loads(line), capture_output=True, text=True)
    print(json.dumps([done.returncode, done.stdout, done.stderr]), flush=True)
"""
FILL = "import json, sys; from tests.lab.boot import fill; fill(json.load(sys.stdin))"
JOIN = """systemctl mask --no-reload systemd-tmpfiles-setup systemd-journal-catalog-update
systemctl daemon-reload
hostname {name}
mkdir -p /run/resource-agents
{network_card}
ip link set lo up
ip address add {address}/24 dev eth0
ip link set eth0 up
"""


class VirtualNode(Node):
    def __init__(self, qemu: subprocess.Popen[str], plan: Plan, name: str) -> None:
        super().__init__("virtual", plan, name)
        self._qemu = qemu

    def _can_fork_preloaded(self) -> bool:
        """A process of this machine cannot enter a virtual one."""
        return False

    def run(self, *argv, timeout=0, check=False, stdin="", env=None) -> Result:
        request = {"args": argv, "input": stdin, "env": ENVIRONMENT | (env or {})}
        result = Result(*json.loads(self._exchange(json.dumps(request))))
        if check and result.code:
            raise CommandError(self.name, argv, result)
        return result

    def _exchange(self, request: str) -> str:
        print(request, file=self._qemu.stdin, flush=True)
        return self._qemu.stdout.readline()


@contextmanager
def booted(folder: Path) -> Iterator[Node]:
    """A single node without a network, with an emulated watchdog whose driver (i6300esb) is not loaded."""
    with _machines(folder, Plan(nodes=1, full=True), [None]) as (node,):
        yield node


@contextmanager
def booted_pair(folder: Path, plan: Plan) -> Iterator[list[Node]]:
    """Two nodes with the files of `plan`, and no service started. Their cable is a pair of sockets."""
    left, right = socket.socketpair()
    with left, right, _machines(folder, plan, [left, right]) as nodes:
        on_each(nodes, lambda node: join(node, "modprobe virtio_net"))
        yield nodes


def on_each(nodes: list[Node], action: Callable[[Node], object]) -> None:
    """Acts on all nodes at the same time, as each has a processor of its own."""
    with ThreadPoolExecutor() as pool:
        list(pool.map(action, nodes))


def join(node: Node, network_card: str) -> None:
    """Gives a node its files and its address. The command `network_card` provides eth0."""
    files = json.dumps(contents(node.plan, node.name).as_json())
    node.run(node.python, "-c", FILL, stdin=files, env={"PYTHONPATH": str(CHECKOUT)}, check=True)
    script = JOIN.format(name=node.name, address=node.address(), network_card=network_card)
    node.run("sh", "-ec", script, check=True)


@contextmanager
def _machines(folder: Path, plan: Plan, cables: list[socket.socket | None]) -> Iterator[list[Node]]:
    require(None if shutil.which(QEMU) else f"not installed: {QEMU}")
    tree = folder / "tree"
    for package in download(folder / "packages", "linux-image-amd64", "busybox-static", "kmod"):
        subprocess.run(["dpkg-deb", "--extract", package, tree], check=True)
    (kernel,) = tree.glob("boot/vmlinuz-*")
    initrd = _initrd(tree, kernel.name.removeprefix("vmlinuz-"), folder / "initrd")
    # Compiling takes minutes under emulation.
    for sources in "hadoctor", "rules":
        compileall.compile_dir(CHECKOUT / sources, quiet=1)
    shared = "local,security_model=none,readonly=on,multidevs=remap"
    command = [
        *f"timeout {LIFETIME} {QEMU} -m 1024 -nodefaults -display none -no-reboot".split(),
        # Its clock counts instructions, so that probes don't time out on a busy machine.
        *("-icount", "shift=0"),
        *("-kernel", kernel, "-initrd", initrd, "-append", "console=ttyS0 quiet panic=-1"),
        *("-virtfs", f"{shared},path=/,mount_tag=machine"),
        *("-virtfs", f"{shared},path={tree}/lib/modules,mount_tag=modules"),
        *("-device", "i6300esb"),
    ]
    with ExitStack() as stack:
        started = {
            name: stack.enter_context(_qemu(command, folder / name, cable))
            for name, cable in zip(plan.names, cables, strict=True)
        }
        for name, qemu in started.items():
            assert "ready" in qemu.stdout.readline(), (folder / name).read_text()
        yield [VirtualNode(qemu, plan, name) for name, qemu in started.items()]
    shutil.rmtree(tree)


@contextmanager
def _qemu(
    command: list[str | Path], console: Path, cable: socket.socket | None
) -> Iterator[subprocess.Popen[str]]:
    options = ["-serial", f"file:{console}", "-serial", "stdio"]
    ends = [cable.fileno()] if cable else []
    for end in ends:
        options += ["-netdev", f"socket,id=cable,fd={end}"]
        options += ["-device", f"virtio-net-pci,netdev=cable,romfile=,mac=52:54:00:00:00:{end:02x}"]
    pipe = subprocess.PIPE
    argv = [*command, *options]
    with subprocess.Popen(argv, stdin=pipe, stdout=pipe, text=True, pass_fds=ends) as qemu:
        try:
            yield qemu
        finally:
            qemu.terminate()


def _initrd(tree: Path, release: str, folder: Path) -> Path:
    (folder / "bin").mkdir(parents=True)
    shutil.copy(tree / "bin/busybox", folder / "bin")
    shutil.copy(tree / "bin/kmod", folder / "depmod")
    shutil.copy(tree / "bin/kmod", folder / "modprobe")
    subprocess.run([folder / "depmod", "-b", tree, release], check=True)
    ask = [folder / "modprobe", "-d", tree, "-S", release, "--show-depends", "-a", *MODULES]
    words = subprocess.check_output(ask, text=True).split()
    for number, module in enumerate(dict.fromkeys(one for one in words if one.endswith(".ko"))):
        shutil.copy(module, folder / f"{number:02}.ko")
    for name, text in {"init": INIT, "lab.service": UNIT, "serve.py": SERVER}.items():
        (folder / name).write_text(text)
    (folder / "init").chmod(0o755)
    pack = "find . | bin/busybox cpio -o -H newc > ../initrd.cpio"
    subprocess.run(pack, shell=True, cwd=folder, check=True)
    return folder.with_name("initrd.cpio")
