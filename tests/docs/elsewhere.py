"""The commands of the manual that neither tests/docs nor the lab's test of the manual types."""

from __future__ import annotations

import re

TESTED = {
    r"make demo|\. \.venv/": "test_readme.py::test_the_demo",
    r"\./hadoctor\.pyz ": "lab/test_packages.py::test_from_installation_to_removal",
    r"sudo python3 -m venv |sudo ln -sf ": "test_readme.py::test_a_new_user_types_the_first_screen",
    r"git clone URL |git commit": "test_readme.py::test_a_new_user_types_the_first_screen",
    r"make portable": "packages/test_portable.py::test_it_answers_through_a_link",
    r"(tar -xf |ln -sf /opt/)hadoctor-": "lab/test_portable.py::test_it_diagnoses_repairs_and_undoes",
    r"make packages": "packages/test_install.py::test_install_upgrade_remove",
    r"ansible-playbook .* rolling-update": ("lab/test_playbook.py::test_all_nodes_are_updated"),
    r"ansible-playbook .* diagnose|cat hadoctor-reports/": (
        "lab/test_playbook.py::test_the_site_is_diagnosed"
    ),
    r"ansible-playbook repair": "lab/test_playbook.py::test_the_site_is_repaired",
    r"hadoctor check --pre-commit": "cli/test_pre_commit.py::test_every_commit_checks_all_clusters",
}
"""How a command begins, and the test that runs it."""

CANNOT_RUN = {r"make test$": "it is the command that runs the tests"}
"""How a command begins, and why no test can run it."""


def elsewhere(line: str) -> bool:
    return any(re.match(start, line) for start in (*TESTED, *CANNOT_RUN))
