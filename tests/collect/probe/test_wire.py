"""Listening to packets, against the kernel, in a network namespace of its own."""

from __future__ import annotations

import json
import subprocess
import sys
from pathlib import Path

import pytest

from tests.lab import available

# The packets are sent when the listener first sleeps, so its sockets are open by then.
SCRIPT = """
import json, socket, time
from hadoctor.collect.probe.capture import listen

def send(seconds):
    time.sleep = sleep
    for source in ("127.0.0.2", "127.0.0.3", "::1"):
        family, target = (socket.AF_INET6, "::1") if ":" in source else (socket.AF_INET, "127.0.0.1")
        with socket.socket(family, socket.SOCK_DGRAM) as sock:
            sock.bind((source, 7000))
            for port in (5405, 5405, 5406, 9999):
                sock.sendto(b"secret", (target, port))

sleep, time.sleep = time.sleep, send
print(json.dumps(listen(["127.0.0.2"], [5405, 5406], 1.0)))
"""
DROP = "table inet t { chain c { type filter hook input priority 0; udp dport 5406 drop; }; }"


@pytest.mark.real
def test_packets_are_counted_before_and_behind_the_firewall() -> None:
    available.require()
    shell = 'ip link set lo up && nft "$1" && exec "$2" -c "$3"'
    command = ["unshare", "--net", "sh", "-c", shell, "sh", DROP, sys.executable, SCRIPT]
    said = subprocess.check_output(command, text=True, cwd=Path(__file__).parents[3])
    _, flows, passed, refusals, complete = json.loads(said)
    sources = ("127.0.0.2", "127.0.0.3", "::1")
    arrived = {(one[0], one[3]): one[4] for one in flows if not one[5]}
    ours = {(source, port): n for source in sources for port, n in ((5405, 2), (5406, 1))}
    assert arrived == {**ours, ("127.0.0.2", 9999): 1}
    assert sorted(passed) == [[source, 5405, 2] for source in sources]
    assert {(one[0], one[3]) for one in refusals} == {("closed", 5405)}
    assert complete
    assert "secret" not in said
