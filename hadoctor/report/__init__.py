"""Writes reports as text. Each renderer writes a Report to a stream.

* Each choice of `--format` has a module of its name, such as `human`, `json_lines` or `sarif`.
* `diagnosis` shows a `short_report` as a `board`, a `cluster_board` or for `pasted` text, with its
  `services`, `causes`, `hints` and `next_step`, in some `detail`. `layer_status` rates each layer, and
  `grid` draws the table of nodes.
* `baseline_steps`, `bundles`, `comparison`, `old_advice`, `planned_work`, `uncounted`, `upgrade` and
  `verdict` add the sections of these names, and `summary` ends the report.
* `change` and `ending` are the form of a repair, an undo and a drill. `job_change`, `job_steps`, `predicted`
  and `job_result` fill it for a job, with `repairs`, `rollout` and `distribution`. `jobs` has its JSON, and
  `saved_change` its lines in a saved plan. `undo`, `drill_change` and `drill` fill it for those commands.
* `explain`, `forecast`, `history`, `rule_page` and `why` show the results of other commands.
* `fold` combines findings, and `entry`, `short_entry`, `listing` and `frame` format them. `gaps` says
  what was not checked, and `health` puts the verdict on health into words.
* `cluster_state` describes a cluster in a few words, `node_messages` names the nodes of a finding,
  `older_releases` has the words for old releases, and `rule_urls` finds a rule's page.
* `text`, `command_rows`, `terminal`, `wrap` and `color` prepare lines for a terminal."""

from __future__ import annotations

from collections.abc import Callable
from typing import TYPE_CHECKING, TextIO

if TYPE_CHECKING:
    from hadoctor.engine import Report

FORMATS = {
    "human": "for people: code frames, reasons, a summary",
    "html": "one self-contained page, with a picture of the cluster",
    "brief": "one line a finding, as compilers write it",
    "json": "one JSON object, described by a schema",
    "sarif": "SARIF 2.1.0, for code scanning services and editors",
    "github": "annotations of GitHub Actions",
    "junit": "JUnit XML, for other CI systems",
    "json-lines": "a JSON object per finding, then the summary",
    "gitlab": "a code quality report for GitLab",
    "prometheus": "metrics for node_exporter's textfile collector",
    "nagios": "the line and exit code of a monitoring plugin",
}
JSON_SUMMARY, SAVED_PLAN = "json-summary", "plan"
DIAGNOSIS_FORMATS = (*FORMATS, JSON_SUMMARY)
APPLY_DOCUMENTS = ("json", JSON_SUMMARY, SAVED_PLAN)
"""The formats that `apply` can write to a file."""
Renderer = Callable[["Report", TextIO], None]


def renderer(name: str) -> Renderer:
    """Returns the function that writes this format. Its module is only imported now."""
    from importlib import import_module

    module_name = name.replace("-", "_")
    module = import_module(f"hadoctor.report.{module_name}")
    render: Renderer = getattr(module, f"render_{module_name}", None) or module.render
    return render
