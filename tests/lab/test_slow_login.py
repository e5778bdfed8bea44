"""A login that PAM holds up, and a network that is cut, with the real ssh and sshd."""

import json

import pytest

from .fixtures import lab
from .node import CHECKOUT
from .test_remote import wait_for_sshd

__all__ = ["lab"]
pytestmark = pytest.mark.lab

DELAY = 18
"""By default, ssh gives up after three intervals without an answer, and notices that within a fourth."""
LOGINS = '''
import json, subprocess, sys, time
from concurrent.futures import ThreadPoolExecutor
from hadoctor.collect.remote.agent_source import PROBE_AGENT
from hadoctor.collect.remote.connection import connect
from hadoctor.collect.remote.errors import ConnectionLostError
from hadoctor.collect.remote.masters import MASTERS
from hadoctor.collect.remote.route import SshRoute

def cut(node):
    """Drops what arrives, so that ssh gets no error from its own kernel."""
    rule = f"add table ip {node}; add chain ip {node} c {{ type filter hook input priority 0; }};"
    subprocess.run(["nft", f"{rule} add rule ip {node} c ip saddr {node} tcp sport 22 drop"], check=True)

def outcome(action):
    start = time.monotonic()
    try:
        action()
    except ConnectionLostError as error:
        return error.kind.name, time.monotonic() - start
    return "works", time.monotonic() - start

def log_in(route):
    with connect(route, PROBE_AGENT) as connection:
        connection.ask("now")

def slow(node):
    return outcome(lambda: log_in(SshRoute(node)))

def cut_in_login(node):
    pool.submit(lambda: (time.sleep(2), cut(node)))
    return slow(node)

def cut_in_session(node):
    connection = connect(SshRoute(node), PROBE_AGENT)
    connection.ask("now")
    cut(node)
    return outcome(lambda: connection.ask("now", limit=60))

def cut_below_master(node):
    assert MASTERS.log_in(SshRoute(node), "root") is None
    cut(node)
    return outcome(lambda: log_in(MASTERS.find([SshRoute(node)])))

cases = {"n2": slow, "n3": slow, "n4": cut_in_login, "n5": cut_in_session, "n6": cut_below_master}
with ThreadPoolExecutor(10) as pool:
    runs = {node: pool.submit(case, node) for node, case in cases.items()}
    print(json.dumps({node: run.result() for node, run in runs.items()}))
'''


def test_a_slow_login_works_and_a_cut_is_noticed(lab):
    with lab.cluster(nodes=6, ssh=True, token=5000) as cluster:
        first, n2, n3, n4, *_ = cluster.nodes
        wait_for_sshd(cluster.nodes)
        for node, stage in ((n2, "account"), (n3, "session"), (n4, "account")):
            line = f"{stage} required pam_exec.so type={stage.replace('session', 'open_session')}"
            pam = node.read("/etc/pam.d/sshd")
            node.write("/etc/pam.d/sshd", f"{line} /bin/sleep {DELAY}\n{pam}")
        environment = {"PYTHONPATH": str(CHECKOUT)}
        ran = first.run(first.python, "-Bc", LOGINS, timeout=90, env=environment, check=True)
    outcomes = json.loads(ran.out)
    kinds = {node: kind for node, (kind, _) in outcomes.items()}
    assert kinds == {"n2": "works", "n3": "works", "n4": "OFF", "n5": "LOST", "n6": "OFF"}
    assert min(outcomes[node][1] for node in ("n2", "n3")) >= DELAY
    assert max(outcomes[node][1] for node in ("n4", "n6")) < 16
    assert outcomes["n5"][1] < 8
