"""What hadoctor learns from the processes of a site's own services is true: the clients of exactly those
services that it names are refused after a failover."""

from __future__ import annotations

import json
import re

import pytest

from . import cib_xml
from .cluster import Cluster
from .fixtures import lab
from .lab import Lab
from .polling import until
from .services import HAPROXY, LIMIT, options, settle

__all__ = ["lab"]
pytestmark = [pytest.mark.lab, pytest.mark.exhaustive]
PORTS = {"module": 8001, "group": 8002, "cache": 8003, "dynamic": 8004, "route": 8005}
APP = """\
import http.server, socket, sys
{prelude}
class Handler(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        {request}
        self.send_response(200)
        self.end_headers()
http.server.socketserver.TCPServer.allow_reuse_address = True
http.server.socketserver.TCPServer(("", {port}), Handler).serve_forever()
"""
AGENT = """\
#!/bin/sh
case $1 in
meta-data) echo '<resource-agent name="route"><parameters/><actions/></resource-agent>';;
start) env -i setsid /usr/sbin/runuser -u www-data -- /usr/bin/python3 /opt/shop/route.py >/dev/null 2>&1 &
    sleep 1;;
stop) pkill -f '^/usr/bin/python3 /opt/shop/route.py'; exit 0;;
monitor) pgrep -f '^/usr/bin/python3 /opt/shop/route.py' >/dev/null || exit 7;;
esac
"""
BACKEND = "10.10.0.77"
SERVER = "python3 -m http.server -d /var/www/html 7000"
EXPIRED = (
    "openssl req -new -key {0} -subj /CN=shop.example.org | openssl x509 -req -key {0} -days -1 > /run/old;"
    " openssl pkey -in {0} >> /run/old; cp /run/old {0}"
)


def connecting(address):
    """The address is written so that only the open connection shows it."""
    server = f"('.'.join({address.split('.')}), 7000)"
    prelude = f"try:\n    kept = socket.create_connection({server}, 2)\nexcept OSError:\n    pass"
    return prelude, f"socket.create_connection({server}, 2).close()"


def install(cluster: Cluster) -> None:
    standby = HAPROXY.standby(cluster)
    standby.sh(f"systemd-run {SERVER}", check=True)
    cluster.desk.sh(
        f"ip addr add {BACKEND}/24 dev eth0; setsid {SERVER} >/dev/null 2>&1 &", check=True
    )
    code = {
        "module": ("import prices", "pass"),
        "group": ("", "open('/etc/shop.key').close()"),
        "cache": connecting(standby.address()),
        "dynamic": ("", "pass"),
        "route": connecting(BACKEND),
    }
    for number, node in enumerate(cluster.nodes):
        node.sh(
            f"set -e; mkdir -p /opt/shop /usr/lib/ocf/resource.d/shop; touch /opt/shop/prices.py;"
            f" groupadd keys; useradd -u {3000 + number} -G keys shop;"
            " install -m 640 -g keys /dev/null /etc/shop.key",
            check=True,
        )
        node.write("/usr/lib/ocf/resource.d/shop/route", AGENT, 0o755)
        for name, (prelude, request) in code.items():
            node.write(
                f"/opt/shop/{name}.py",
                APP.format(prelude=prelude, request=request, port=PORTS[name]),
            )
            account = "DynamicUser=yes" if name == "dynamic" else "User=shop"
            unit = f"[Service]\n{account}\nExecStart=/usr/bin/python3 /opt/shop/{name}.py\n"
            node.write(f"/etc/systemd/system/{name}.service", unit)
        node.sh("rm /etc/systemd/system/route.service; systemctl daemon-reload", check=True)
    active = HAPROXY.active(cluster)
    # Neither a group without files nor another user ID is a fault.
    active.sh("groupadd unused; usermod -aG unused shop", check=True)
    for server in (standby, cluster.desk):
        assert until(lambda server=server: answers(cluster, server.address(), 7000), bool)
    resources = [
        cib_xml.primitive(name, f"systemd:{name}", {}, {"start": 100, "stop": 100}, {})
        for name in PORTS
    ]
    resources[-1] = '<primitive id="route" class="ocf" provider="shop" type="route"/>'
    colocations = "".join(
        f'<rsc_colocation id="{name}-with-ip" rsc="{name}" with-rsc="haproxy-ip" score="INFINITY"/>'
        for name in PORTS
    )
    xml = f"<resources>{''.join(resources)}</resources><constraints>{colocations}</constraints>"
    active.run("cibadmin", "-M", "-c", "-X", f"<configuration>{xml}</configuration>", check=True)
    settle(cluster)


def answers(cluster, address, port):
    return cluster.desk.run("curl", "-fsm", "4", f"http://{address}:{port}/").code == 0


def refused(cluster):
    return {name for name, port in PORTS.items() if not answers(cluster, HAPROXY.address, port)}


def warnings(node):
    report = json.loads(node.hadoctor("diagnose", "--all", "--format=json", timeout=LIMIT).out)
    messages = [
        item["message"]
        for item in report["findings"]
        if item["code"] in ("RUN443", "RUN444", "RUN445")
    ]
    print(*messages, sep="\n")
    return messages


def test_the_named_services_fail_and_no_other(lab: Lab) -> None:
    with lab.cluster(**options(HAPROXY)) as cluster:
        install(cluster)
        active, standby = HAPROXY.active(cluster), HAPROXY.standby(cluster)
        assert until(lambda: refused(cluster), lambda names: not names) == set(), cluster.logs()
        (message,) = warnings(active)
        assert re.search(
            rf"^'cache' on {active.name} needs the server \S+:\d+, which runs only on {standby.name}$",
            message,
        )

        standby.sh(
            f"set -e; rm /opt/shop/prices.py; gpasswd -d shop keys; {EXPIRED.format(HAPROXY.certificate)};"
            f" ip route add unreachable {BACKEND}/32",
            check=True,
        )
        messages = warnings(active)
        for name, text in {
            "module": "the module prices is missing",
            "group": "the group keys does not include shop",
            "route": f"the server {BACKEND}:7000 cannot be reached: there is no route",
            "haproxy": f"the certificate {HAPROXY.certificate} expired on",
        }.items():
            assert f"{standby.name} cannot take over '{name}': {text}" in "\n".join(messages)
        assert len(messages) == 5
        plan = active.hadoctor(
            "plan", f"--stop={active.name}", "--all", "--format=json", timeout=LIMIT
        )
        assert json.loads(plan.out)["stop"]["answer"] == "unsafe"

        active.sh("crm_standby -v on", check=True)
        assert until(lambda: HAPROXY.nodes(cluster, "Started") == [standby], bool, LIMIT)
        broken = {"module", "group", "route"}
        assert until(lambda: refused(cluster) == broken, bool, LIMIT)
        served = cluster.desk.run(
            "openssl", "s_client", "-connect", f"{HAPROXY.address}:443", stdin=""
        )
        assert "certificate has expired" in served.out + served.err
