"""The plan for a node of a real cluster, with small changes to its recorded output."""

from __future__ import annotations

import base64
import json
from collections.abc import Callable, Mapping
from functools import cache
from pathlib import Path

from hadoctor.collect.inputs.snapshot import installed_targets
from hadoctor.collect.probe import node
from hadoctor.diagnosis.run import Diagnosis
from hadoctor.repair.plan.node_plan import Plan, plan_node
from hadoctor.scheduler.simulate import Scheduler
from tests.collect.probe.frozen import Frozen
from tests.diagnosis.recorded import alone
from tests.repair.hostile import check_plan

FOLDER = Path(__file__).parents[2] / "fixtures" / "nodes"
CONF = "/etc/corosync/corosync.conf"
CIB = "cibadmin --query"
IDLE = "Controller on n1 in state S_IDLE: ok\n"
Change = Callable[[str], str]


@cache
def settled(cib: str) -> str:
    """The CIB with all nodes online, after the cluster has settled."""
    states = "".join(
        f'<node_state id="{n}" uname="n{n}" in_ccm="true" crmd="online" join="member"'
        ' expected="member"/>'
        for n in (1, 2, 3)
    )
    with Scheduler(20.0) as scheduler:
        full = cib.replace("<status/>", f"<status>{states}</status>")
        return scheduler.run(full.encode()).cib.decode()


def same(text: str) -> str:
    return text


def planned(
    name: str = "sound",
    conf: Change = same,
    cib: Change = same,
    commands: Mapping[str, str | tuple[int, str, str]] = {},
    *,
    has_ssh: bool = True,
) -> Plan:
    """`conf`, `cib`: changes of these texts; the cluster has already reacted to the changed CIB."""
    answers = json.loads((FOLDER / f"cluster-{name}.json").read_text(encoding="utf-8"))
    text = conf(base64.b64decode(answers["read"][CONF]).decode())
    answers["read"][CONF] = base64.b64encode(text.encode()).decode()
    for command, said in {"crmadmin --status n1": IDLE, **commands}.items():
        words = command if "\0" in command else command.replace(" ", "\0")
        answers["run"][words] = (0, said, "") if isinstance(said, str) else said
    for key, (code, out, err) in [
        (key, said) for key, said in answers["run"].items() if key.startswith("cibadmin")
    ]:
        answers["run"][key] = code, (cib(out) if cib is same else settled(cib(out))), err
    return diagnosed(Frozen(answers), has_ssh=has_ssh)[1]


def diagnosed(world: Frozen, *, has_ssh: bool = True) -> tuple[Diagnosis, Plan]:
    asked = node.probe_node(world).node
    targets = installed_targets(asked)
    looked = alone(asked, targets=targets)
    made = plan_node(looked.report, looked.facts, world, targets, lambda _: True, has_ssh=has_ssh)
    assert made.broken == ()
    check_plan(made, looked.report, looked.facts, world, targets)
    return looked, made
