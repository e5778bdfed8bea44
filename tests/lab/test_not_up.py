"""`diagnose` and `why` compare what was logged or planned with the present state of a real cluster."""

from __future__ import annotations

import json

import pytest

from .faults import CONF, KEY
from .fixtures import lab
from .lab import Lab
from .node import Node
from .polling import until

__all__ = ["lab"]
pytestmark = pytest.mark.lab
RING_NAMES = "10.10.0.1 ring-n1\n10.10.0.2 ring-n2\n"
CONFIRM = "stonith_admin --confirm n1"


def findings(node: Node) -> dict[str, dict]:
    report = json.loads(node.hadoctor("diagnose", "--format", "json").out)
    return {finding["code"]: finding for finding in reversed(report["findings"])}


@pytest.mark.exhaustive
def test_the_logged_reason_of_a_failed_start_is_tested_again(lab: Lab) -> None:
    with lab.cluster(full=True) as cluster:
        node = cluster["n2"]
        node.write(CONF, node.read(CONF).replace("10.10.0.", "ring-n"))
        for fault, repair, lasting, gone in (
            (
                "true",
                f"printf '{RING_NAMES}' >> /etc/hosts",
                "ring-n",
                "resolves now",
            ),
            (f"mv {KEY} /root/key", f"mv /root/key {KEY}", KEY, "exists now"),
        ):
            assert node.sh(f"{fault}; systemctl restart corosync", timeout=60).code
            down = findings(node)["RUN017"]
            assert lasting in down["message"].partition("'corosync -t' fails: ")[2], down
            assert "only needs to be started" not in json.dumps(down)

            node.sh(repair, check=True)
            down = until(lambda: findings(node)["RUN017"], lambda seen: "logged" in seen["message"])
            assert down["message"].endswith(gone)
            assert not down["follows_from"]
            assert down["fix"]["title"].startswith("it only needs to be started")
            node.sh("systemctl start corosync", timeout=60, check=True)
            cluster.wait_sound(60)


@pytest.mark.exhaustive
def test_the_way_out_of_a_failed_fencing_works(lab: Lab) -> None:
    with lab.cluster(pacemaker=True) as cluster:
        lost, survivor = cluster.nodes

        def why() -> dict:
            return json.loads(survivor.hadoctor("why", "vip", "--format", "json").out)

        survivor.sh(
            """sed -i 's/^    answer = ask({"action": action.*/    answer = {"error": "timed out"}/'"""
            " /usr/sbin/fence_lab; crm_attribute -n stonith-max-attempts -v 1;"
            " crm_resource --ban -r vip -N n2; crm_resource --wait",
            timeout=60,
            check=True,
        )
        lost.power("off")
        failed = until(lambda: findings(survivor), lambda seen: "RUN056" in seen, 60)["RUN056"]
        assert CONFIRM in failed["fix"]["title"]
        assert "blocks everything" in failed["why"]

        steps = why()["topics"][0]["remedies"][0]["steps"]
        commands = [command for step in steps for command in step["commands"]]
        assert commands[0] == CONFIRM
        for command in commands:
            survivor.sh(command, timeout=60, check=True)
        assert (
            until(why, lambda answer: answer["state"] == "running", 60)["text"]
            == "'vip' is running on n2"
        )
