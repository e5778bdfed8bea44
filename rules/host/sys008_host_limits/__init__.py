"""# SYS008 host-limits

The cluster's daemons lack something on this host: free space, memory, a directory, an account or access.
"""

from hadoctor.command import in_order, sh
from hadoctor.facts.node.files import FileState
from hadoctor.facts.node.wording import evidence
from hadoctor.finding import Finding, Severity, guided
from hadoctor.thing import file

MIB = 1024 * 1024
PACEMAKER_STATE_FOLDER = "/var/lib/pacemaker"
NEEDED_FOLDERS = ("/var/lib/", "/var/log", "/dev/shm", "/run")
"""The daemons must be able to write here."""


def access_denied_finding(
    state: FileState, action: str, why: str, mode: str, owner: str, severity: Severity
) -> Finding:
    """Returns the finding that the user hacluster cannot do `action` with a file or folder.

    `mode` and `owner` are the values that the package sets."""
    return Finding(
        f"user hacluster cannot {action} {state.path} ({state.permissions} {state.owner}:{state.group})",
        at=evidence(sh("ls -ld -- {}", state.path), state.ls_line),
        why=why,
        severity=severity,
        fix=guided(
            in_order(
                sh("chown {} -- {}", owner, state.path), sh("chmod {} -- {}", mode, state.path)
            )
        ),
        about=(file(state.path),),
    )


def hacluster_can_write(state: FileState) -> bool:
    """Returns whether the user hacluster, whose group is haclient, can create files in a folder."""
    # Creating a file needs the rights to write and to enter (3), for the owner, the group or all others.
    if state.owner == "hacluster":
        return state.mode & 0o300 == 0o300
    return (
        state.group == "haclient" and state.mode & 0o030 == 0o030
    ) or state.mode & 0o003 == 0o003


def hacluster_can_enter(state: FileState) -> bool:
    """Returns whether hacluster can enter a folder."""
    if state.owner == "hacluster":
        return bool(state.mode & 0o100)
    return bool(state.mode & (0o010 if state.group == "haclient" else 0o001))
