"""Faults that let a resource fail or hang on n1, with what the first screen must say, and their cures."""

from __future__ import annotations

import shlex
from typing import NamedTuple

from tests.tiers import typical

from .services import PGSQL, REDIS
from .silent_failures import DUMMY, configured

UNITS = "/run/systemd/system"
PASSWORD = "Tr0ub4dor"
BROKEN_AGENT = f"! cmp -s {DUMMY} {DUMMY}2"
RUN = "start-stop-daemon --start --make-pidfile --pidfile /run/shop.pid --startas"
END = "kill $(cat /run/shop.pid); rm /run/shop.pid"
PLAIN_AGENT = f"cp {DUMMY} {DUMMY}2"
MUTE_SERVER = "import socket, time; s = socket.create_server(('127.0.0.1', 8471)); time.sleep(900)"
BLOCKED = "OUTPUT -p tcp --dport 8443 -j DROP"
OLD_DISK = "/dev/disk/by-id/scsi-3600a"
PYTHON_AGENT = """#!/usr/bin/python3
import os, sys
sys.path.append("/usr/lib/ocf/lib/heartbeat")
import ocf
def start():
    {start}
    open("/run/shop.state", "w").close()
    return ocf.OCF_SUCCESS
def stop():
    os.system("rm -f /run/shop.state")
    return ocf.OCF_SUCCESS
def monitor():
    return ocf.OCF_SUCCESS if os.path.exists("/run/shop.state") else ocf.OCF_NOT_RUNNING
agent = ocf.Agent("Dummy2", "A shop", "A shop")
for action in start, stop, monitor:
    agent.add_action(action.__name__, timeout=20, handler=action)
agent.run()
"""
INIT_SCRIPT = """#!/bin/sh
[ -f /etc/default/till ] && . /etc/default/till
case $1 in
start) [ "$JAVA_HOME" ] || { echo "JAVA_HOME is not set" >&2; exit 1; }; touch /run/till;;
stop) rm -f /run/till;;
status) [ -e /run/till ] || exit 3;;
esac
"""
# The agent Filesystem insists on modprobe.
MOUNT_POINT = "mkdir -p /srv/shop; command -v modprobe || ln -s /bin/true /usr/sbin/modprobe; "


class Fault(NamedTuple):
    """`script` runs on n1, and lets the resource `shop` fail or hang there. `cure` removes the cause, which
    the first of the `words` names. The command `is_there` succeeds on n1 for as long as that cause lasts."""

    name: str
    script: str
    words: tuple[str, ...]
    cure: str
    is_there: str
    typical: bool = False


def only_on_n1(primitive: str) -> str:
    return configured(
        f"primitive shop {primitive}", "location here shop resource-discovery=exclusive 100: n1"
    )


def agent(start: str, options: str = "") -> str:
    return (
        f"sed 's|^dummy_start() {{|& {start}; return 1;|' {DUMMY} > {DUMMY}2; chmod 755 {DUMMY}2; "
        + only_on_n1(f"ocf:heartbeat:Dummy2 {options}")
    )


def python_agent(start: str) -> str:
    text = PYTHON_AGENT.format(start=start)
    return f"printf %s {shlex.quote(text)} > {DUMMY}2; chmod 755 {DUMMY}2; "


def unit_file(text: str) -> str:
    return f"printf '{text}\\n' > {UNITS}/shop.service; systemctl daemon-reload; "


def unit(text: str, others: str = "") -> str:
    return others + unit_file(text) + only_on_n1("systemd:shop op start timeout=200s")


def parameter(name: str, value: str) -> str:
    return f"crm_resource --resource shop --set-parameter {name} --parameter-value {value}"


def has_parameter(name: str, value: str) -> str:
    return f"crm_resource --resource shop --get-parameter {name} | grep -qx {value}"


SLEEPS = "[Service]\\nExecStart=/bin/sleep infinity"
MOUNT = (
    "printf '[Mount]\\nWhat=tmpfs\\nWhere=/srv/shop\\nType=tmpfs\\nOptions=uid=maps\\n'"
    f" > {UNITS}/srv-shop.mount; "
)
FAULTS = (
    typical(
        Fault(
            "unit-requires-a-failed-mount",
            unit(f"[Unit]\\nRequires=srv-shop.mount\\nAfter=srv-shop.mount\\n{SLEEPS}", MOUNT),
            ("requires srv-shop.mount, which has failed", "get srv-shop.mount to start"),
            f"sed -i /Options/d {UNITS}/srv-shop.mount; systemctl daemon-reload",
            f"grep -q Options {UNITS}/srv-shop.mount",
        )
    ),
    Fault(
        "command-before-the-unit",
        unit(f"{SLEEPS}\\nExecStartPre=/usr/bin/test -d /srv/spool"),
        ("ExecStartPre=/usr/bin/test -d /srv/spool",),
        "mkdir /srv/spool",
        "! test -d /srv/spool",
    ),
    Fault(
        "unit-without-its-folder",
        unit(f"{SLEEPS}\\nWorkingDirectory=/srv/gone"),
        ("/srv/gone is missing", "but WorkingDirectory of shop.service names it"),
        "mkdir /srv/gone",
        "! test -d /srv/gone",
    ),
    Fault(
        "unit-hangs",
        unit(f"{SLEEPS}\\nExecStartPre=/bin/sleep 611") + "; sleep 20",
        ('it waits for "/bin/sleep 611"',),
        unit_file(SLEEPS) + "systemctl kill shop",
        f"grep -q ExecStartPre {UNITS}/shop.service",
    ),
    Fault(
        "program-logs-to-the-journal",
        agent("logger -t ledgerd -p err cannot parse the tariffs"),
        ("cannot parse the tariffs",),
        PLAIN_AGENT,
        BROKEN_AGENT,
    ),
    Fault(
        "agent-hangs",
        agent(
            f"flock /run/shop.lock {RUN} /usr/bin/tail -- -f /dev/null -- --password={PASSWORD}",
            "op start timeout=200s",
        )
        + "; sleep 20",
        ('it waits for "/usr/bin/tail -f /dev/null',),
        f"{END}; sleep 1; {PLAIN_AGENT}",
        BROKEN_AGENT,
    ),
    Fault(
        "agent-waits-for-a-server",
        f"{RUN} /usr/bin/python3 --background -- -c {shlex.quote(MUTE_SERVER)}; sleep 2; "
        + agent(
            f"curl -s -o /dev/null http://billing:{PASSWORD}@127.0.0.1:8471/{PASSWORD}?key={PASSWORD}",
            "op start timeout=200s",
        )
        + "; sleep 20",
        ("127.0.0.1:8471",),
        f"{END}; sleep 1; {PLAIN_AGENT}",
        BROKEN_AGENT,
    ),
    Fault(
        "firewall-blocks-the-server-of-an-agent",
        f"iptables -I {BLOCKED}; "
        + python_agent("import socket; socket.create_connection(('10.10.0.99', 8443))")
        + only_on_n1("ocf:heartbeat:Dummy2 op start timeout=200s")
        + "; sleep 20",
        ("blocks its connection to 10.10.0.99 port 8443", "--dport 8443"),
        f"iptables -D {BLOCKED}; {python_agent('pass')} pkill -f 'Dummy[2] start'",
        f"iptables -C {BLOCKED}",
    ),
    Fault(
        "renamed-disk",
        MOUNT_POINT
        + "mkdir -p /dev/disk/by-id; ln -sf /dev/null /dev/disk/by-id/scsi-3600b; "
        + only_on_n1(f"Filesystem params device={OLD_DISK} fstype=ext4 directory=/srv/shop"),
        (f"{OLD_DISK} is still missing, but /dev/disk/by-id/scsi-3600b exists", "parameter device"),
        "crm configure set shop.fstype tmpfs; " + parameter("device", "tmpfs"),
        has_parameter("device", OLD_DISK),
    ),
    Fault(
        "start-leaves-a-process",
        agent(f"{RUN} /bin/sleep --background 612; sleep 60", "op start timeout=3s"),
        ("it has left sleep (PID", "raise the start timeout"),
        f"{END}; {PLAIN_AGENT}",
        BROKEN_AGENT,
    ),
    Fault(
        "silent-agent",
        agent(":"),
        ("neither its agent nor the logs give a reason", "shop_start_0["),
        PLAIN_AGENT,
        BROKEN_AGENT,
    ),
    Fault(
        "agent-gives-its-reason-as-information",
        agent("ocf_log info no licence is left"),
        ("no licence is left", "the cause is not known"),
        PLAIN_AGENT,
        BROKEN_AGENT,
    ),
    Fault(
        "silent-program",
        only_on_n1(
            "anything params binfile=/bin/false meta migration-threshold=1 op monitor interval=2s"
        ),
        ("its parameter logfile",),
        parameter("cmdline_options", "infinity") + "; " + parameter("binfile", "/bin/sleep"),
        has_parameter("binfile", "/bin/false"),
    ),
    Fault(
        "busy-mount",
        MOUNT_POINT
        + only_on_n1(
            "Filesystem params device=tmpfs fstype=tmpfs directory=/srv/shop force_unmount=false"
            " op stop timeout=6s"
        )
        + "; until mountpoint -q /srv/shop; do sleep 0.2; done; crm_resource --wait;"
        f" {RUN} /bin/sleep --background --chdir /srv/shop 613;"
        " crm_resource -r shop --meta -p target-role -v Stopped",
        ("/srv/shop is in use by sleep (PID",),
        END,
        "ls -l /proc/[0-9]*/cwd | grep -q /srv/shop$",
    ),
    Fault(
        "python-agent-raises",
        python_agent("os.environ['TILL_HOME']") + only_on_n1("ocf:heartbeat:Dummy2"),
        ("TILL_HOME",),
        python_agent("pass"),
        f"grep -q TILL_HOME {DUMMY}2",
    ),
    Fault(
        "mount-rejects-an-option",
        MOUNT_POINT
        + only_on_n1(
            "Filesystem params device=tmpfs fstype=tmpfs options=sise=1m directory=/srv/shop"
        ),
        ("bad option",),
        parameter("options", "size=1m"),
        has_parameter("options", "sise=1m"),
    ),
    Fault(
        "missing-device",
        MOUNT_POINT
        + only_on_n1("Filesystem params device=/dev/vg0/shop fstype=ext4 directory=/srv/shop"),
        ("/dev/vg0/shop",),
        "crm configure set shop.fstype tmpfs; " + parameter("device", "tmpfs"),
        has_parameter("device", "/dev/vg0/shop"),
    ),
    Fault(
        "gateway-in-no-subnet",
        only_on_n1("Route params destination=10.77.0.0/24 gateway=10.66.0.1"),
        ("10.66.0.1",),
        "ip address add 10.66.0.2/24 dev eth0",
        "! ip route | grep -q ^10.66.0.0/24",
    ),
    Fault(
        "init-script-without-its-variable",
        f"printf %s {shlex.quote(INIT_SCRIPT)} > /etc/init.d/till; chmod 755 /etc/init.d/till; "
        + only_on_n1("lsb:till"),
        ("JAVA_HOME is not set",),
        "echo JAVA_HOME=/opt/java > /etc/default/till",
        "! test -f /etc/default/till",
    ),
    Fault(
        "masked-unit",
        unit(SLEEPS, "ln -s /dev/null /etc/systemd/system/shop.service; "),
        ("masked",),
        "systemctl unmask shop",
        "test -L /etc/systemd/system/shop.service",
    ),
    Fault(
        "unit-with-a-wrong-pid-file",
        unit(
            "[Service]\\nType=forking\\nTimeoutStartSec=3\\nPIDFile=/run/other.pid"
            f"\\nExecStart=/sbin/{RUN} /bin/sleep --background 615"
        ),
        ("/run/other.pid",),
        f"sed -i s/other.pid/shop.pid/ {UNITS}/shop.service; systemctl daemon-reload",
        f"grep -q other.pid {UNITS}/shop.service",
    ),
)
SHOP_CONF = "/etc/nginx/shop.conf"
CERTIFICATE = "/etc/ssl/private/shop.pem"
SERVICE_FAULTS = (
    Fault(
        "nginx-without-its-certificate",
        "printf 'pid /run/shop.pid;\\nerror_log /var/log/nginx/shop.log;\\n"
        "events {} http { server { listen 8443 ssl;"
        f" ssl_certificate {CERTIFICATE}; ssl_certificate_key {CERTIFICATE}; }} }}' > {SHOP_CONF};"
        f" mv {CERTIFICATE} /root; " + only_on_n1(f"nginx params configfile={SHOP_CONF}"),
        (CERTIFICATE,),
        f"mv /root/shop.pem {CERTIFICATE}",
        f"! test -f {CERTIFICATE}",
    ),
    Fault(
        "nginx-finds-its-port-taken",
        f"{RUN} /usr/bin/python3 --background -- -m http.server 8444; sleep 1;"
        " mv /run/shop.pid /run/holder.pid;"
        " printf 'pid /run/shop.pid;\\nerror_log /var/log/nginx/shop.log;\\n"
        f"events {{}} http {{ server {{ listen 8444; }} }}' > {SHOP_CONF}; "
        + only_on_n1(f"nginx params configfile={SHOP_CONF}"),
        ("listens on port 8444", "end python3 (PID"),
        "kill $(cat /run/holder.pid)",
        "ss -Hltnp sport = 8444 | grep -q python3",
    ),
    Fault(
        "redis-cannot-write-its-log",
        f"touch {REDIS.log}; chown root: {REDIS.log}; chmod 644 {REDIS.log}; "
        + only_on_n1("redis op start timeout=10s"),
        (f"redis cannot write its log: {REDIS.log} has the owner root",),
        f"chown redis: {REDIS.log}",
        f"stat -c %U {REDIS.log} | grep -qx root",
    ),
    Fault(
        "postgresql-asks-for-a-password",
        f"sed -i '1i local all postgres scram-sha-256' {PGSQL.hba}; "
        + only_on_n1(
            f"pgsql params pgctl={PGSQL.programs}/pg_ctl psql={PGSQL.programs}/psql pgdata={PGSQL.data}"
            f" config={PGSQL.config} logfile={PGSQL.log} socketdir=/var/run/postgresql op start timeout=15s"
        ),
        ("no password supplied",),
        f"sed -i 1d {PGSQL.hba}",
        f"head -n 1 {PGSQL.hba} | grep -q scram",
    ),
    Fault(
        "mariadb-rejects-its-test-user",
        "mkdir -p /srv/db; mariadb-install-db --user=mysql --datadir=/srv/db/shop --skip-test-db;"
        " echo \"CREATE USER probe@localhost IDENTIFIED BY 'new';\nGRANT SELECT ON *.* TO probe@localhost;\""
        " > /srv/db/init.sql; "
        + only_on_n1(
            "mysql params datadir=/srv/db/shop additional_parameters=--init-file=/srv/db/init.sql"
            f" test_user=probe test_passwd={PASSWORD} op start timeout=60s op stop timeout=60s"
        ),
        ("Access denied",),
        parameter("test_passwd", "new"),
        has_parameter("test_passwd", PASSWORD),
    ),
)
