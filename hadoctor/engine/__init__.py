"""Runs the rules, and collects their findings in a `Report`. `pipeline.run` is the entry point.
`results` and `diagnosis_results` define the report and its parts.

`registry` selects and loads the rules. `site_rules` loads a team's own, `site_trust` decides if they may run,
and `site_pages` tests them.

`withholding` removes the values that are not known to be public from a result.

`config` reads hadoctor.toml, which has the `settings`.
`inputs` reads what is to be checked, and `buffer` an editor's unsaved text.

The steps of `pipeline`, in their order:

1. `releases` decides the release of each file. `scheduler_reasons` and `takeovers` add the scheduler's
   answers to the facts of nodes, and `running_keys` what the other members show about their key.
2. `readings` passes each reading of a group of inputs to `run`, which runs the rules once, with
   `apply_rule` and `answer_cache`. There are several readings for corosync 2 and for `templates`, whose
   findings `template_agreement` merges. `ignored` drops the findings that do not apply, and `upgrade_marks`
   marks those that need a newer release.
3. `idle_commands` drops the findings about commands that are not meant to run.
   `uncertain_inputs` weighs the findings about fragments and examples, with `partial_texts`.
   `host_findings` adds those about the hosts, which `host_inputs` has found.
4. `invariants` evaluates the invariants of a healthy cluster.
5. `duplicates` merges findings, with `failure_versions` for what several nodes report about one failed
   resource. `suppressions` applies the comments in the inputs.
6. `dropped_input` collects what was left out of the inputs.

`diagnosis/check.py` begins with `names_across_files`, and continues with `failed_actions`,
`baseline_file` (with `baseline` and `new_secrets`), `hook` (which findings count) and `upgrade`.
`outcome` says whether the result passes. `fingerprint` identifies a finding from one run to
the next.

`fix` applies fixes to a text, `fix_files` to the inputs of a run, and `diff` shows them. `rule_page` and
`examples` read the pages of rules."""

from hadoctor.engine.diagnosis_results import (
    Account,
    Cause,
    Coverage,
    PlannedState,
    UnexaminedNode,
    Unmet,
    Unproven,
    Wait,
)
from hadoctor.engine.results import (
    Baselined,
    Broken,
    Change,
    ClusterFiles,
    Report,
    Skipped,
    Unused,
    Upgrade,
)

__all__ = [
    "Account",
    "Baselined",
    "Broken",
    "Cause",
    "Change",
    "ClusterFiles",
    "Coverage",
    "PlannedState",
    "Report",
    "Skipped",
    "UnexaminedNode",
    "Unmet",
    "Unproven",
    "Unused",
    "Upgrade",
    "Wait",
]
