"""Real fence agents for the production site. The devices run on the desk, and really switch the nodes.

    with production.site(lab, fencing=fence_devices.board_and_hypervisor) as site:
        with fence_devices.old_copy(site):
            site.desk.hadoctor("diagnose", "--on", "admin@n1,admin@n2", "--probe-fencing")
        assert not fence_devices.switches(site)

`fence-node1` is fence_ipmilan, and its board is `ipmi_sim`. The other nodes have fence_virsh, which logs
in with ssh and finds a script named `virsh`. `requests` returns what the devices were asked.

Each fault lasts for a block. For node1: `wrong_password`, `unreachable_board` and `read_only_level`. For
node2: `renamed_machine`, `old_copy` and `hanging_hypervisor`. `parameters` makes any other change.
"""

from __future__ import annotations

import shlex
from collections.abc import Iterator
from contextlib import AbstractContextManager, contextmanager
from pathlib import Path

from .administrator import sh
from .cluster import Cluster
from .layout import LIMIT
from .production import host

PASSWORD = "sorrel-Kd83"
FOLDER = "/var/lib/fence-devices"
_BOARD = """\
name "board"
set_working_mc 0x20
startlan 1
  addr {address} 623
  priv_limit admin
  allowed_auths_callback md5
  allowed_auths_user md5
  allowed_auths_operator md5
  allowed_auths_admin md5
  guid a123456789abcdefa123456789abcdef
endlan
chassis_control "{folder}/chassis"
user 2 true "fencer" "{password}" admin 10 md5
"""
_EMULATION = """\
mc_setbmc 0x20
mc_add 0x20 0 no-device-sdrs 0x23 9 8 0x9f 0x1291 0xf02
mc_enable 0x20
"""
_CHASSIS = """\
#!/bin/sh
cd {folder}
echo "board $*" >> log
case "$*" in
"get power") ./power status n1 && echo power:1 || echo power:0 ;;
"set power 0") ./power off n1 ;;
"set power 1") ./power on n1 ;;
esac
"""
_VIRSH = """\
#!/bin/sh
cd {folder}
echo "virsh $*" >> log
[ "$1" = list ] && echo " Id Name State" && exec find . -name 'node?' -printf ' 1 %f running\\n'
[ -e hang ] && rm -f hang && sleep 100
[ -e "$2" ] || exec echo "error: failed to get domain '$2'"
node=$(cat "$2")
case $1 in
domstate) [ -n "$node" ] && ./power status "$node" && echo running || echo "shut off" ;;
destroy) ./power off "$node" ;;
start) ./power on "$node" ;;
esac
"""
"""A machine is a file with the name of its node. An empty one is a machine that is off."""
_POWER = "#!/bin/sh\nprintf 'action=%s\\nplug=%s\\n' $1 $2 | sudo ./switch\n"


def device_files(folder: str, address: str) -> dict[str, str]:
    """Returns the files of both devices. They also need a program `power ACTION NODE` in that folder."""
    return {
        "lan.conf": _BOARD.format(folder=folder, address=address, password=PASSWORD),
        "board.emu": _EMULATION,
        "chassis": _CHASSIS.format(folder=folder),
        "virsh": _VIRSH.format(folder=folder),
        "log": "",
    }


def board_command(folder: str) -> str:
    return f"ipmi_sim -n -c {folder}/lan.conf -f {folder}/board.emu -s {folder}"


def board_and_hypervisor(site: Cluster) -> None:
    desk, first = site.desk, site.nodes[0]
    files = device_files(FOLDER, desk.address())
    files |= {f"vm-{host(node)}": node.name for node in site.nodes}
    files |= {"power": _POWER, "switch": Path(__file__).with_name("fence_lab.py").read_text()}
    sh(desk, f"install -d -m 777 {FOLDER}")
    for name, text in files.items():
        desk.write(f"{FOLDER}/{name}", text, 0o777)
    desk.write("/etc/sudoers.d/fencer", "Defaults !fqdn\nfencer ALL=NOPASSWD: ALL\n", 0o440)
    sh(
        desk,
        "useradd --create-home --shell /bin/bash fencer",
        f"echo fencer:{PASSWORD} | chpasswd",
        f"ln -s {FOLDER}/virsh /usr/local/bin/virsh",
        "ssh-keygen -q -t ed25519 -N '' -f /etc/ssh/hypervisor",
        "mkdir -p /run/sshd",
        "/usr/sbin/sshd -f /dev/null -h /etc/ssh/hypervisor -p 2222 -o PidFile=none",
        f"setsid -f {board_command(FOLDER)} </dev/null >/dev/null 2>&1",
    )
    login = f"ip={desk.address()} username=fencer password={PASSWORD}"
    for node in site.nodes:
        name = host(node)
        # If two nodes lose each other, one has to be faster.
        board = f"fence_ipmilan lanplus=1 cipher=3 pcmk_host_list={name} pcmk_delay_base=2s"
        machine = f"fence_virsh ipport=2222 pcmk_host_map={name}:vm-{name}"
        agent = board if node is first else machine
        sh(
            first,
            f"pcs stonith create fence-{name} {agent} {login} op monitor interval=1h",
        )


def requests(site: Cluster) -> list[str]:
    return site.desk.read(f"{FOLDER}/log").splitlines()


def switching(log: list[str]) -> list[str]:
    reading = ("board get ", "virsh domstate ", "virsh list ")
    return [line for line in log if not line.startswith(reading)]


def switches(site: Cluster) -> list[str]:
    return switching(requests(site))


@contextmanager
def _on_desk(site: Cluster, do: str, undo: str) -> Iterator[None]:
    sh(site.desk, f"cd {FOLDER}", do)
    try:
        yield
    finally:
        sh(site.desk, f"cd {FOLDER}", undo)


def renamed_machine(site: Cluster) -> AbstractContextManager[None]:
    return _on_desk(site, "mv vm-node2 vm-new", "mv vm-new vm-node2")


def old_copy(site: Cluster) -> AbstractContextManager[None]:
    return _on_desk(site, "mv vm-node2 vm-new; touch vm-node2", "mv vm-new vm-node2")


def hanging_hypervisor(site: Cluster) -> AbstractContextManager[None]:
    """Only the next request for a machine hangs."""
    return _on_desk(site, "touch hang", "rm -f hang")


def wrong_password(site: Cluster) -> AbstractContextManager[None]:
    """Changes it on the board, so that Pacemaker only notices at its next monitor."""
    tool = f"ipmitool -I lanplus -C 3 -H {site.desk.address()} -U fencer"
    change = tool + " -P {} user set password 2 {}"
    return _on_desk(site, change.format(PASSWORD, "other"), change.format("other", PASSWORD))


def unreachable_board(site: Cluster) -> AbstractContextManager[None]:
    """Only node1 itself still reaches its board."""
    rule = f"INPUT -p udp --dport 623 ! -s {site['n1'].address()} -j DROP"
    return _on_desk(site, f"iptables -I {rule}", f"iptables -D {rule}")


@contextmanager
def fixed_plug_for_all(site: Cluster) -> Iterator[None]:
    """Adds the device `fixed`, which always switches node2. It lists machines named like both nodes."""
    first = site["n1"]
    login = f"ip={site.desk.address()} ipport=2222 username=fencer password={PASSWORD}"
    with _on_desk(site, "cp vm-node1 node1; cp vm-node2 node2", "rm node1 node2"):
        create = f"pcs stonith create fixed fence_virsh {login} port=node2"
        sh(first, create, "crm_resource --wait")
        try:
            yield
        finally:
            sh(first, "pcs stonith delete fixed", "crm_resource --wait")
            site.wait_sound(LIMIT)


def read_only_level(site: Cluster) -> AbstractContextManager[None]:
    return parameters(site, "fence-node1", privlvl="user")


@contextmanager
def parameters(site: Cluster, device: str, **values: str) -> Iterator[None]:
    """Adds parameters that the device does not have yet."""

    def update(pairs: list[str]) -> None:
        command = shlex.join(["pcs", "stonith", "update", device, *pairs, "--force"])
        sh(site["n1"], command, "crm_resource --wait")
        site.wait_sound(LIMIT)

    update([f"{name}={value}" for name, value in values.items()])
    try:
        yield
    finally:
        update([f"{name}=" for name in values])
