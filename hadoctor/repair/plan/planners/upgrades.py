"""Plans to exclude the cluster's packages from automatic upgrades."""

from __future__ import annotations

from collections.abc import Iterator

from hadoctor.command import sh
from hadoctor.facts.node.automatic_upgrades import Upgrades
from hadoctor.model.distributions import DNF_AUTOMATIC, EDITOR, OS_UPDATE, UNATTENDED_UPGRADES
from hadoctor.repair.observe.cluster_context import ClusterContext
from hadoctor.repair.plan.context import Context, Repairs, repairs
from hadoctor.repair.plan.script import while_stopped
from hadoctor.repair.work.step import WriteFile

_APT_FILE = "/etc/apt/apt.conf.d/52hadoctor-cluster"
_EXCLUDE_TITLE = "exclude the cluster's packages from automatic upgrades"


@repairs("SYS005")
def hold_packages(context: Context, upgrades: Upgrades, cluster: ClusterContext) -> Repairs:
    """Excludes only the packages of the cluster; all others are upgraded as before."""
    risk = "you must then install their security updates manually, node by node"
    names = " ".join(f'"^{name}";' for name in upgrades.packages)
    text = f"// hadoctor:SYS005\nUnattended-Upgrade::Package-Blacklist {{ {names} }};\n"
    if upgrades.program == UNATTENDED_UPGRADES.program and not context.exists(_APT_FILE):
        yield context.repair(_EXCLUDE_TITLE, WriteFile(_APT_FILE, None, text.encode()), risk=risk)
    else:
        yield context.procedure(
            _EXCLUDE_TITLE,
            f"{_APT_FILE} already exists"
            if upgrades.program == UNATTENDED_UPGRADES.program
            else f"hadoctor does not change the settings of {upgrades.program}",
            "On every node:",
            *_exclude_lines(upgrades, text.splitlines()[1]),
            "Then install their security updates manually, node by node:",
            while_stopped(cluster, ("UPGRADE",)),  # a placeholder for the upgrade command
        )


def _exclude_lines(upgrades: Upgrades, for_apt: str) -> Iterator[str]:
    patterns = [f"{name}*" for name in upgrades.packages]
    if upgrades.program == UNATTENDED_UPGRADES.program:
        yield sh("{} -- {}    # {}", EDITOR, _APT_FILE, for_apt)
    elif upgrades.program == DNF_AUTOMATIC.program:
        yield f"Add this line to the section [base] of {DNF_AUTOMATIC.conf}:"
        yield f"  exclude={' '.join(patterns)}"
    else:
        yield sh("zypper addlock -- {}    # to upgrade them: zypper removelock", patterns)
    if upgrades.program == OS_UPDATE.program:
        yield f"It also restarts services and reboots. To stop that, set in {OS_UPDATE.conf}:"
        yield "  RESTART_SERVICES=no REBOOT_CMD=none"
