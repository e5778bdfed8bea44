"""The order in which parallel workers get the tests.

Tests of the lab mostly wait for their clusters, and the others mostly compute. So both kinds run
side by side from the start: one worker takes the others, and the rest take the lab. A worker that
runs out of its kind helps with the other one.
"""

from __future__ import annotations

import re

from xdist.scheduler import LoadFileScheduling
from xdist.workermanage import WorkerController

from tests.stacks.stack import STACKS

LAB = "tests/lab/"
LONGEST = """
    lab/test_situations lab/test_end_of_maintenance
    lab/test_plain_command lab/test_production lab/test_erased_history lab/test_failed_resources
    lab/test_dormant_differences lab/test_unpredicted_joins lab/test_later_effects lab/test_patch_day
    lab/test_drbd lab/test_everyday_faults lab/test_tutorial lab/test_plan_stop lab/test_from_outside
    lab/test_no_harm lab/test_fix_without_ssh lab/test_no_hidden_stops lab/test_services
    lab/test_both_ways lab/test_procedure lab/test_account lab/test_cluster_causes lab/test_guards
    lab/test_apply_ lab/test_git_recipe
    lab/test_rollouts lab/test_chaos lab/test_silent_failures lab/test_faults.py lab/test_drill
    lab/test_repairs lab/test_rolling_update lab/test_generate lab/test_quorum_device
    lab/test_recipes lab/test_playbook
    lab/test_vote_count lab/test_history lab/test_manual lab/test_plan lab/test_faults_ lab/test_lab.py
    generate/test_workloads_real packages/ test_packaging daemon/test_oracle differential/
    collect/remote/ seeded/
    pcs/test_parity pcs/test_convert pcs/test_resources_ pcs/test_constraints_
    scheduler/why/ report/html/
    test_architecture
    test_hostile syntax/test_corosync generate/test_against generate/test_values cli/test_pre_commit
    shell/test_oracle pcs/test_config test_readme docs/ scheduler/plan/test_changes
    repair/states/ engine/test_fix.py
    collect/probe/test_no_answer diagnosis/history/test_corpus generate/ cli/ model/firewall/
    """.split()
"""Prefixes of the files that take longest. They come first, so that none of them runs alone in the
end."""
READ_THE_SOURCE = """
    test_architecture test_distributions commands/test_source facts/test_unknown rules/test_english
    """.split()
"""These files share the syntax trees of all of the source, so one worker runs them."""
CLUSTER_FOR_EACH_CASE = """
    lab/test_no_harm lab/test_dormant_differences lab/test_unpredicted_joins lab/test_chaos
    lab/test_guards lab/test_second_address lab/test_services_data lab/test_situations
    lab/test_proxmox_site lab/test_proxmox_outages
    """.split()
"""The cases of these files share nothing, or only the cluster that their worker has started. So any
worker can take each of them."""
_STACK = re.compile(rf"\b(?:{'|'.join(name for name, one in STACKS.items() if one.suite)})\]$")


def _rank(unit: str) -> int:
    ranks = (rank for rank, prefix in enumerate(LONGEST) if unit.startswith(f"tests/{prefix}"))
    return next(ranks, len(LONGEST))


class Scheduling(LoadFileScheduling):
    """A unit of work is one file on one stack, because those tests share clusters and oracles."""

    def _split_scope(self, nodeid: str) -> str:
        file = nodeid.partition(".py")[0].removeprefix("tests/")
        if file in READ_THE_SOURCE:
            return "tests/test_architecture.py"
        if file in CLUSTER_FOR_EACH_CASE:
            return nodeid
        return " ".join([super()._split_scope(nodeid), *_STACK.findall(nodeid)])

    def _assign_work_unit(self, node: WorkerController) -> None:
        for_lab = node is not self.nodes[0]
        unit = min(self.workqueue, key=lambda one: (one.startswith(LAB) != for_lab, _rank(one)))
        self.workqueue.move_to_end(unit, last=False)
        super()._assign_work_unit(node)
