"""Runs the rules, and collects their findings in a `Report`.

* `registry` finds and loads the rules; `page` reads their pages.
* `run` judges each group of inputs: `apply` runs one rule, `cache` runs it once for nodes with the same
  facts, `dedupe` orders the findings, and `outcome` is the result.
* `settings`, `profiles`, `suppress` and `baseline` (with `fingerprint`) are the user's ways to change it.
* `readings` keeps the findings about a template that do not depend on its placeholders.
* `uncounted` checks the files whose findings do not affect the exit code.
* `fix` applies the fixes of `check --fix`.
"""

from hadoctor.engine.outcome import Report

__all__ = ["Report"]
