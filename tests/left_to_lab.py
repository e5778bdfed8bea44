"""The costly tests that `make test` leaves to `make lab`, so that it ends in time on a slow machine too.

The tests of secrets and of files from earlier releases do not belong here. A new test limits itself, with the
means in `extent`."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterable, Iterator
from pathlib import Path

import pytest

from tests.stacks.selection import stack_of

HERE = Path(__file__).parent

LEFT_OUT = {
    "differential/test_fixes.py": "test_with_unsafe_fixes_starts_what_we_take_for_startable",
    "differential/test_pacemaker_fixes.py": "test_the_real_shell_loads_what_was_fixed[all]",
    "generate/test_values.py": "test_pcs_stores_the_same",
    "generate/test_workloads_real.py": "hana-classic-azure-debian13",
    "lab/test_account.py": "test_other_faults",
    "lab/test_answers.py": """
        test_a_fence_device_that_refuses test_packets_that_arrive_in_one_direction_only
        test_no_key_is_needed_for_a_transport_without_encryption
        """,
    "lab/test_chaos.py": "16 41",
    "lab/test_distribute.py": "1 2",
    "lab/test_doctor_limits.py": "test_an_ordinary_user test_corosync_does_not_answer",
    "lab/test_drill.py": "down drill INT test_the_limit test_what_the_scheduler_cannot_know",
    "lab/test_faults.py": "no-monitor agent-missing limit-of-packets program-missing-debian13",
    "lab/test_faults_firewall.py": "knet-ufw test_ufw_without_a_rule",
    "lab/test_faults_outside.py": "test_a_service_of_the_cluster_is_started_at_boot test_the_clock_is_off",
    "lab/test_faults_path.py": "*",
    "lab/test_history.py": "*",
    "lab/test_leaves_nothing.py": "test_by_hand",
    "lab/test_no_harm.py": "test_a_stop_of_all_nodes_does_not_lose_a_ticket",
    "lab/test_packets.py": "refused down",
    "lab/test_plan.py": "password-over-ssh operation-standby",
    "lab/test_plan_corosync.py": "only-port",
    "lab/test_plan_stop.py": "ban",
    "lab/test_playbook.py": "test_the_worst_cluster_comes_first",
    "lab/test_procedure_cases.py": "planners.cib._manual",
    "lab/test_procedures.py": "test_a_weak_key",
    "lab/test_quorum_device.py": "*",
    "lab/test_repairs.py": "dead-plugin",
    "lab/test_repairs_cluster.py": "*",
    "lab/test_repairs_full.py": """
        firewalld rule-not-in-the-file-of-nftables no-time-service
        test_a_start_that_failed_is_not_tried_again
        """,
    "lab/test_repairs_network.py": "own-name-is-loopback",
    "lab/test_saved_nodes.py": "*",
    "lab/test_services.py": "pgsql haproxy-stopped haproxy-no-certificate",
    "lab/test_services_data.py": "redis-old-masterauth",
    "lab/test_silent_failures.py": "stale-hosts multicast-filtered restart-loop-debian13",
    "lab/test_why.py": "test_the_printed_commands_start_a_resource",
    "packages/test_install.py": "rpm",
    "packages/test_website.py": "test_search_and_follow",
    "pcs/test_config_real.py": "test_parts_in_a_session[debian13]",
    "pcs/test_constraints_against_pcs.py": "debian13-0 debian13",
    "pcs/test_convert.py": "test_the_real_pcs_gives_the_cib_back[debian13]",
    "pcs/test_resources_against_pcs.py": "test_what_goes_with_a_resource debian13-0",
    "report/html/test_corpus.py": "test_corpus",
    "report/html/test_page.py": "test_a_large_cluster_has_a_small_page",
    "rules/test_fleet.py": "test_a_thousand_clusters test_a_thousand_clusters_that_share_everything",
}
"""By file, the names of functions, of cases, or of both together; `*` is the whole file."""

SAMPLED = {
    "cli/test_completion.py": {"test_it_offers": 4},
    "cli/test_fix_loses_nothing.py": {"test_standard_input_comes_out": 3},
    "cli/test_forms.py": {
        "test_every_form_with_every_command": 7,
        "test_no_form_of_a_faulty_paste_passes": 3,
    },
    "cli/test_pasted_logs.py": {"test_hostile_lines_end": 3},
    "cli/test_upgrade.py": {
        "test_a_good_file_suits_every_distribution_with_corosync_3": 3,
        "test_resources": 3,
    },
    "collect/bundle/test_diagnose.py": {"test_the_cause_comes_first": 3},
    "collect/bundle/test_large.py": {"test_little_memory": 3},
    "collect/inputs/test_damaged_scripts.py": {
        "test_bash_agrees": 6,
        "test_long_lines_are_fast": 3,
    },
    "collect/inputs/test_forms.py": {"test_one_finding_names_the_cause": 3},
    "collect/inputs/test_saved.py": {"test_hostile_files_have_an_answer": 3},
    "collect/pasted/test_folders.py": {"test_a_paste_gives_its_causes": 3},
    "collect/pasted/test_reconciled.py": {"test_injected_faults_are_reported": 3},
    "collect/probe/test_no_answer.py": {"test_a_command_without_an_answer_adds_no_finding": 2},
    "daemon/test_oracle.py": {"test_repeats_recorded_verdict": 5},
    "diagnosis/history/test_corpus.py": {"test_wordings_of_other_releases": 3},
    "diagnosis/history/test_lost_nodes.py": {"test_each_fault_is_told_with_its_outage": 3},
    "diagnosis/test_agreement.py": {
        "test_check_and_diagnose_on_a_saved_cluster": 4,
        "test_the_formats_of_a_bundle": 3,
    },
    "diagnosis/test_screen.py": {
        "test_the_first_cause_and_its_reason_are_printed_once": 5,
        "test_the_last_screen_has_cause_evidence_and_next_step": 5,
    },
    "differential/test_debian13.py": {"test_corosync_agrees": 7, "test_the_shell_agrees": 3},
    "differential/test_pacemaker_fixes.py": {
        "test_all_fixes_leave_what_loads": 7,
        "test_safe_fixes_change_nothing_for_the_cluster": 5,
    },
    "differential/test_pages.py": {"test_the_daemon_agrees": 3},
    "differential/test_schema.py": {"test_the_same_cibs_are_refused": 3},
    "generate/test_firewall.py": {"test_nodes_and_nobody_else": 3},
    "generate/test_install.py": {"test_the_rules_survive_a_boot": 3},
    "generate/test_start_from.py": {"test_what_was_generated_comes_back": 3},
    "generate/test_values.py": {"test_odd_values": 3},
    "generate/test_workloads_real.py": {"test_crmsh_loads_it": 4},
    "model/crm/test_assemble_faults.py": {"test_hostile_texts_end": 3},
    "model/test_crypto.py": {"test_recorded_verdict": 5},
    "pcs/test_config_real.py": {"test_same_model_and_findings": 4},
    "pcs/test_fixes.py": {"test_the_real_pcs_takes_the_result": 3},
    "pcs/test_scripts_against_pcs.py": {"test_the_same_cib": 3},
    "repair/test_cib_commands.py": {"test_a_change_and_its_undo": 5},
    "repair/test_conf.py": {"test_what_runs_tells_what_the_file_should_say": 3},
    "repair/test_proxmox.py": {"test_the_local_file_is_only_a_copy": 3},
    "repair/test_units.py": {"test_links_come_back": 3},
    "report/html/test_page.py": {"test_open": 3},
    "report/test_width.py": {"test_clusters": 3, "test_pasted_text_and_bundles": 3},
    "scheduler/test_reasons.py": {"test_the_same_reason_everywhere": 3},
    "scheduler/verdict/test_history.py": {"test_same_verdict": 3},
    "scheduler/why/test_reasons.py": {"test_saved_clusters": 4, "test_states": 3},
    "scheduler/why/test_remedies.py": {
        "test_with_the_models_of_the_shells": 3,
        "test_with_the_real_shells": 3,
    },
    "syntax/test_corosync.py": {"test_large_and_deep_input_is_no_problem": 4},
    "test_corpus.py": {"test_verdict_of_a_later_patch_release": 5},
    "test_distributions.py": {"test_faults_of_proxmox": 3},
    "test_hostile.py": {"test_an_answer": 4},
    "test_packaging.py": {"test_pip_installs_it": 2},
    "vendors/test_scheduler.py": {"test_address_stays_on_a_secondary": 4, "test_takeover": 3},
}
"""By file, the functions with many cases, and n: only every nth case runs on each stack."""


def left_to_lab(items: Iterable[pytest.Item]) -> Iterator[pytest.Item]:
    seen: Counter[tuple[str, str, str]] = Counter()
    for item in items:
        file, function = item.path.relative_to(HERE).as_posix(), item.originalname
        names = {"*", function, item.name, item.callspec.id if hasattr(item, "callspec") else ""}
        key, step = (file, function, stack_of(item).name), SAMPLED.get(file, {}).get(function, 1)
        if names & {*LEFT_OUT.get(file, "").split()} or seen[key] % step:
            yield item
        seen[key] += 1
