"""An `ssh` on PATH that runs the far command on this machine, and opens no connection."""

import os
import subprocess
import sys
from pathlib import Path

from tests import required

ROOT = Path(__file__).parents[3]
RUN = 'sh -c "$command"'
_SSH = """#!/bin/sh
folder={folder}
printf '%s\\n' "$*" >> $folder/calls
while [ "$1" != -- ]; do options="$options $1"; shift; done
node=${{2#*@}} command=$3
export node command options folder
[ -f "$folder/$node.sh" ] && . "$folder/$node.sh" && exit
[ -f "$folder/$node.sh" ] || echo "ssh: Could not resolve hostname $node" >&2
exit 255
"""
_ENTER = """hostname $node; ip link set lo up; ip address add {address}/32 dev lo
mkdir -p $folder/$node/etc $folder/$node.etc
mount -t tmpfs tmpfs $folder/$node.etc; cp -a $folder/$node/etc/. $folder/$node.etc
mount -t overlay -o lowerdir=$folder/$node.etc:/etc overlay /etc
for one in /etc/corosync /etc/default /var/lib/pacemaker /var/log /usr/local/bin {more}; do
    mkdir -p $folder/$node$one; mount --bind $folder/$node$one $one
done
exec sh -c "$command"
"""


def conf(count, totem=""):
    nodes = "".join(
        f"    node {{\n        ring0_addr: 10.0.0.{n}\n        name: n{n}\n        nodeid: {n}\n    }}\n"
        for n in range(1, count + 1)
    )
    return f"totem {{\n    version: 2\n    cluster_name: test\n{totem}}}\nnodelist {{\n{nodes}}}\n"


class StandIn:
    def __init__(self, folder, monkeypatch):
        self.folder = folder
        self.program("ssh", _SSH.format(folder=folder))
        monkeypatch.setenv("PATH", f"{folder}:{os.environ['PATH']}")

    def program(self, name, text):
        (self.folder / name).write_text(text)
        (self.folder / name).chmod(0o755)

    def script(self, name, text=RUN):
        """What happens on a login, as shell commands."""
        (self.folder / f"{name}.sh").write_text(text + "\n")

    def node(self, number, files, around="exec {}", folders=""):
        """Node nNUMBER, with its own host name, network and files. `around`: a shell command with
        {} for the login. `folders`: further folders that are its own."""
        usable = os.geteuid() == 0 and os.path.isdir("/var/lib/pacemaker")
        required.require(None if usable else "needs root, and Pacemaker installed")
        name = f"n{number}"
        for path, data in files.items():
            file = self.folder / name / path.lstrip("/")
            file.parent.mkdir(parents=True, exist_ok=True)
            file.write_bytes(data if isinstance(data, bytes) else data.encode())
            file.chmod(0o755 if "/bin/" in path else 0o600)
        self.program(f"{name}.enter", _ENTER.format(address=f"10.0.0.{number}", more=folders))
        self.script(name, around.format(f"unshare -mun sh -e $folder/{name}.enter"))

    @property
    def calls(self):
        """The arguments of each call of ssh."""
        path = self.folder / "calls"
        return path.read_text().splitlines() if path.exists() else []


def hadoctor(*arguments):
    command = [sys.executable, "-m", "hadoctor", *map(str, arguments)]
    return subprocess.run(
        command, cwd=ROOT, stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=120
    )
