"""The costly tests that `make test` leaves to `make lab`, so that it ends in time on a slow machine too.

`make test` still has other tests of each area. A new test limits itself, with the means in `extent`."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterable, Iterator
from pathlib import Path

import pytest

HERE = Path(__file__).parent

LEFT_OUT = {
    "differential/test_fixes.py": "test_with_unsafe_fixes_starts_what_we_take_for_startable",
    "generate/test_values.py": "test_pcs_stores_the_same",
    "lab/test_account.py": "test_other_faults",
    "lab/test_answers.py": "test_a_fence_device_that_refuses",
    "lab/test_chaos.py": "16 41",
    "lab/test_distribute.py": "1 2",
    "lab/test_drill.py": "down drill INT",
    "lab/test_faults.py": "no-monitor agent-missing limit-of-packets",
    "lab/test_faults_outside.py": "test_a_service_of_the_cluster_is_started_at_boot",
    "lab/test_history.py": "test_from_a_bundle",
    "lab/test_leaves_nothing.py": "test_by_hand",
    "lab/test_packets.py": "refused down",
    "lab/test_plan.py": "password-over-ssh operation-standby",
    "lab/test_plan_corosync.py": "only-port",
    "lab/test_plan_stop.py": "ban",
    "lab/test_playbook.py": "test_the_worst_cluster_comes_first",
    "lab/test_repairs.py": "dead-plugin",
    "lab/test_repairs_cluster.py": "closed-to-a-node",
    "lab/test_repairs_full.py": "rule-not-in-the-file-of-nftables no-time-service",
    "lab/test_services.py": "haproxy-stopped haproxy-no-certificate",
    "lab/test_silent_failures.py": "stale-hosts multicast-filtered",
    "lab/test_why.py": "test_the_printed_commands_start_a_resource",
    "packages/test_install.py": "rpm",
    "pcs/test_resources_against_pcs.py": "test_what_goes_with_a_resource",
    "rules/test_fleet.py": "test_a_thousand_clusters",
}
"""By file, the names of functions or cases."""

SAMPLED = {
    "cli/test_completion.py::test_it_offers": 2,
    "cli/test_forms.py::test_every_form_with_every_command": 3,
    "collect/inputs/test_damaged_scripts.py::test_bash_agrees": 3,
    "diagnosis/test_agreement.py::test_check_and_diagnose_on_a_saved_cluster": 2,
    "diagnosis/test_screen.py::test_the_last_screen_has_cause_evidence_and_next_step": 2,
    "differential/test_debian13.py::test_corosync_agrees": 3,
    "differential/test_pacemaker_fixes.py::test_all_fixes_leave_what_loads": 3,
    "differential/test_pacemaker_fixes.py::test_safe_fixes_change_nothing_for_the_cluster": 2,
    "generate/test_workloads_real.py::test_crmsh_loads_it": 2,
    "pcs/test_config_real.py::test_same_model_and_findings": 2,
    "pcs/test_constraints_against_pcs.py::test_generated_commands": 2,
    "pcs/test_convert.py::test_the_real_pcs_gives_the_cib_back": 2,
    "repair/test_cib_commands.py::test_a_change_and_its_undo": 2,
    "scheduler/why/test_reasons.py::test_saved_clusters": 2,
    "scheduler/why/test_remedies.py::test_with_the_models_of_the_shells": 3,
    "scheduler/why/test_remedies.py::test_with_the_real_shells": 3,
    "syntax/test_corosync.py::test_large_and_deep_input_is_no_problem": 2,
    "test_hostile.py::test_an_answer": 2,
    "test_packaging.py::test_pip_installs_it": 2,
}
"""Functions with many cases, of which only every second or third runs."""


def left_to_lab(items: Iterable[pytest.Item]) -> Iterator[pytest.Item]:
    seen: Counter[str] = Counter()
    for item in items:
        file = item.path.relative_to(HERE).as_posix()
        function = f"{file}::{item.originalname}"
        names = {item.originalname, item.callspec.id if hasattr(item, "callspec") else ""}
        if names & {*LEFT_OUT.get(file, "").split()} or seen[function] % SAMPLED.get(function, 1):
            yield item
        seen[function] += 1
