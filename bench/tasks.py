"""An Ansible role whose task files each add one resource to a cluster."""

from __future__ import annotations

from collections.abc import Callable
from pathlib import Path

from bench.measure import cpu_after_start

TASKS = """\
- name: Create address {i}
  ansible.builtin.command: >-
    pcs resource create vip{i} ocf:heartbeat:IPaddr2 ip=10.1.0.{i} cidr_netmask={{{{ netmask }}}}
    op monitor interval=10s
- name: Prefer the first node for address {i}
  ansible.builtin.command: pcs constraint location vip{i} prefers node1=50
"""


def runs(folder: Path) -> dict[str, Callable[[], float]]:
    """`check` on roles with 10 and 100 task files."""
    warm_up, few, many = (["check", str(role(folder, count))] for count in (2, 10, 100))
    return {
        "10 task files": lambda: cpu_after_start(warm_up, few, "in 10 files"),
        "100 task files": lambda: cpu_after_start(warm_up, many, "in 100 files"),
    }


def role(folder: Path, task_files: int) -> Path:
    """Writes the role, and returns the folder of the project."""
    numbers = range(1, task_files + 1)
    texts = {
        "defaults/main.yml": "netmask: 24\n",
        "tasks/main.yml": "".join(f"- import_tasks: address{i}.yml\n" for i in numbers),
        **{f"tasks/address{i}.yml": TASKS.format(i=i) for i in numbers},
    }
    project = folder / f"project{task_files}"
    for name, text in texts.items():
        file = project / "roles" / "cluster" / name
        file.parent.mkdir(parents=True, exist_ok=True)
        file.write_text(text)
    return project
