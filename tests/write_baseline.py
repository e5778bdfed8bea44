"""Prints a baseline for the folders in the current one, each checked alone. It runs with any release of
hadoctor that has baselines. fixtures/released/README.md has the command."""

import os
import sys

import hadoctor

try:
    from hadoctor.engine.baseline import dump, entries_of
except ImportError:
    from hadoctor.baseline import dump, entries_of

if __name__ == "__main__":
    reports = map(hadoctor.check, sorted(os.listdir()))
    sys.stdout.buffer.write(
        dump(entry for report in reports for entry in entries_of(report, "./x"))
    )
