"""Services that start even without an address that they bind."""

from __future__ import annotations

import json
from pathlib import Path

import pytest

from hadoctor.engine.registry import find_rule
from tests.examples import check

VIP = "primitive vip IPaddr2 params ip=10.0.0.9\n"
LB = "primitive lb systemd:haproxy\n"
CONF = "/etc/haproxy/haproxy.cfg"


def reasons(folder: Path, text: str, program: str = "haproxy", path: str = CONF) -> list[str]:
    """Why the service starts without the address, from the findings of the rule."""
    rule = find_rule("RES028")
    assert rule is not None
    bind = {"program": program, "path": path, "line": "", "address": "10.0.0.9", "port": "443"}
    facts = {
        "Sysctls": {"values": {"net.ipv4.ip_nonlocal_bind": "0"}},
        "ServiceBinds": {"binds": [bind]},
    }
    files = {"web.crm": f"node a\nnode b\n{text}"}
    corosync = "totem {\n    version: 2\n}\n"
    report = check(corosync, rules=(rule,), folder=folder, files=files, facts=json.dumps(facts))
    # The file and the node are both checked, with the same facts.
    messages = dict.fromkeys(one.finding.message for one in report.findings)
    return [message.partition(" without it: ")[2] for message in messages]


@pytest.mark.parametrize(
    ("text", "wanted"),
    [
        ("clone many lb\n", ["'many' runs on several nodes"]),
        ("group web lb vip\n", ["'lb' is before 'vip' in group 'web'"]),
        ("order o Mandatory: lb vip\n", ["'lb' starts before 'vip' (order 'o')"]),
        ("order o Mandatory: lb:start vip:start\n", ["'lb' starts before 'vip' (order 'o')"]),
        ("order o Mandatory: lb:stop vip:start\n", []),
        ("order o Optional: lb vip\n", []),
        ("order o Mandatory: vip lb\n", []),
        ("group web vip lb\n", []),
        ("", []),
    ],
)
def test_by_where_and_when_they_run(tmp_path: Path, text: str, wanted: list[str]) -> None:
    assert reasons(tmp_path, VIP + LB + text) == wanted


def test_what_does_not_run_or_is_another_program_is_left_alone(tmp_path: Path) -> None:
    assert not reasons(tmp_path, VIP + LB + "clone many lb meta target-role=Stopped\n")
    assert not reasons(tmp_path, VIP + LB + "clone many lb\n", "nginx", "/etc/nginx/nginx.conf")


def test_an_agent_that_reads_another_file(tmp_path: Path) -> None:
    for folder, wanted in (("/etc/nginx", 1), ("/srv/nginx", 0)):
        lb = f"primitive lb ocf:heartbeat:nginx params configfile={folder}/nginx.conf\nclone many lb\n"
        assert len(reasons(tmp_path, VIP + lb, "nginx", "/etc/nginx/conf.d/a.conf")) == wanted
