"""Adds the results for uncounted files, whose findings do not affect the exit code: see
`collect/inputs/folder_search.py`. They get a run of their own, so that they cannot change the result for any
other file."""

from __future__ import annotations

from hadoctor.engine.results import Report, Skipped


def with_uncounted_files(report: Report, uncounted: Report) -> Report:
    """Returns the report on the counted files, together with that on the uncounted ones."""
    failed = (
        Skipped(broken.code, broken.name, f"the rule failed: {broken.error}", broken.input)
        for broken in uncounted.broken
    )
    # The configurations in one file can be split between both runs, which then see the same comments. Such
    # a comment is only unused if it is unused in both.
    places = {(comment.at.source.name, comment.at.line) for comment in uncounted.unused}
    shared_paths = {item.path for item in report.inputs} & {item.path for item in uncounted.inputs}
    unused = (
        *(
            comment
            for comment in report.unused
            if comment.at.source.name not in shared_paths
            or (comment.at.source.name, comment.at.line) in places
        ),
        *(comment for comment in uncounted.unused if comment.at.source.name not in shared_paths),
    )
    return report._replace(
        uncounted=uncounted._replace(
            inputs=tuple(item for item in uncounted.inputs if not item.error)
        ),
        skipped=(
            *report.skipped,
            # A rule with too many findings to list can fail a run, so that mark is removed for files that do
            # not affect the exit code.
            *(skipped._replace(cut_off=None) for skipped in uncounted.skipped),
            *failed,
        ),
        suppressed=report.suppressed + uncounted.suppressed,
        unused=unused,
    )
