"""The commands that `why` prints do what it promises: in the real scheduler, after the real shells
or hadoctor's models of them have changed the CIB."""

import random
import re
from itertools import pairwise
from xml.etree import ElementTree

import pytest

from hadoctor.facts.node.shell import Shell
from tests.generated import rounds
from tests.scheduler.plan.planning import plan  # noqa: F401 a fixture
from tests.scheduler.verdict.available import each_scheduler  # noqa: F401 a fixture
from tests.scheduler.why.clusters import ask, cib, commands, places, typed
from tests.stacks.stack import HOST

pytestmark = pytest.mark.real

EXAMPLES = rounds(3)
META = ("target-role=Stopped", "is-managed=false", "maintenance=true")


def generated(seed):
    """A configuration in which 'r0' depends on other resources, and the failures in its status."""
    rand = random.Random(seed)
    nodes = ["alice", "bob", "carol"][: rand.randint(2, 3)]
    names = [f"r{number}" for number in range(rand.randint(1, 4))]
    extra = {name: [] for name in (*nodes, *names)}
    lines, failures, tops = [], [], list(names)
    if names[1:] and rand.random() < 0.4:
        lines.append("group g r1 r0")
        tops[:2] = ["g"]
    if tops[1:] and rand.random() < 0.3:
        lines.append(f"clone c {tops[-1]}")
        tops[-1] = "c"
    for number, (one, other) in enumerate(pairwise(tops)):
        forms = f"order d{number} {other} {one}", f"colocation d{number} inf: {one} {other}"
        lines.append(rand.choice(forms))
    for number in range(rand.randint(2, 5)):
        name, top, node = rand.choice(names), rand.choice(tops), rand.choice(nodes)
        kind = rand.randrange(10)
        if kind == 0:
            extra[name].append(f"meta {rand.choice(META)}")
        elif kind == 1:
            extra[node].append(f"attributes {rand.choice(('standby=on', 'maintenance=true'))}")
        elif kind == 2:
            failures += [f"--op-inject={name}_start_0@{one}=1" for one in {node, nodes[0]}]
        elif kind == 3:
            for one in (*nodes, *names):
                extra[one].append(f"utilization cpu={2 if one in nodes else rand.randint(1, 3)}")
            lines.append("property placement-strategy=utilization")
        else:
            lines.append(
                rand.choice(
                    (
                        f"location l{number} {top} {rand.choice(('-inf', '-5'))}: {node}",
                        f"location cli-ban-{top}-on-{node} {top} -inf: {node}",
                        f"location l{number} {top} rule -inf: not_defined site or site ne east",
                        f"location l{number} {top} rule -inf: #uname ne {node}",
                        f"rsc_ticket l{number} ticket: {top}",
                        f"rsc_defaults {rand.choice(META[:2])}",
                        "property symmetric-cluster=false",
                        f"property {rand.choice(('maintenance-mode', 'stop-all-resources'))}=true",
                    )
                )
            )
    own = {
        name: " ".join({one.split()[0]: one for one in some}.values())
        for name, some in extra.items()
    }
    defaults = [one for one in lines if one.startswith("rsc_defaults")][1:]
    head = [f"node {number}: {name} {own[name]}" for number, name in enumerate(nodes, 1)]
    head += [f"primitive {name} ocf:pacemaker:Dummy {own[name]}" for name in names]
    return "; ".join(
        dict.fromkeys((*head, *(one for one in lines if one not in defaults)))
    ), failures


def stopped(seed, folder):
    """The next generated cluster in which 'r0' stays stopped."""
    for attempt in range(50):
        text, failures = generated(seed * 50 + attempt)
        path = cib(folder, text, *failures, *["--ticket-revoke=ticket"] * ("rsc_ticket" in text))
        if not re.search(r'id="r0_last_0"[^>]*operation="start"', path.read_text()):
            return path
    raise AssertionError("'r0' always runs")


def clean_up(path, command):
    """As the daemons do: they forget the history and the fail counts of a resource on a node."""
    name, node = re.findall(r"\b(?:r\d|alice|bob|carol)\b", command)
    tree = ElementTree.parse(path)
    for parent in tree.find(f"status/node_state[@uname='{node}']").iter():
        parent[:] = [
            one
            for one in parent
            if one.get("id") != name and f"-{name}#" not in one.get("name", "")
        ]
    tree.write(path)


@pytest.mark.parametrize("seed", range(EXAMPLES))
def test_with_the_real_shells(seed, tmp_path, each_stack):
    path = stopped(seed, tmp_path)
    answer = ask(path, "r0", shell=list(Shell)[seed % 3])
    assert answer.topics, answer
    for command in commands(answer):
        if "cleanup" in command:
            clean_up(path, command)
        else:
            typed(path, command, each_stack)
    assert places(path).get("r0"), commands(answer)


@pytest.mark.parametrize("seed", range(EXAMPLES, EXAMPLES + rounds(2)))
def test_with_the_models_of_the_shells(seed, tmp_path, plan):  # noqa: F811 pytest passes fixtures by name
    """`hadoctor plan` applies the commands, and asks the scheduler."""
    path = stopped(seed, tmp_path)
    script = commands(ask(path, "r0", shell=(Shell.CRM, Shell.PCS)[seed % 2]))
    for command in [one for one in script if one.startswith("crm_ticket")]:
        typed(path, command, HOST)
        script.remove(command)
    if not places(path).get("r0"):
        actions = plan("\n".join(["#!/bin/sh", *script, ""]), path.read_text()).actions
        assert [one for one in actions if one.startswith("start r0 ")], script
