"""# SEC003 authkey-permissions

Users other than root can read or replace the cluster's key.

## Why

Anyone with the key can impersonate a cluster node: change the membership and the configuration, and so run programs as
root on every node. The key often becomes readable when it is copied with scp or over a shared directory. corosync doesn't
check the owner and mode of the file. On Proxmox VE, `pvecm add` writes it with the mode 0644 on each node that joins.

`check` also reports a key next to a corosync.conf that every user can read, and a command or task that gives the key
such a mode. A task that copies the key without a mode is advice, as only a new file gets 0644.

## When to ignore it

If nobody else can log in to this host, and no container can reach the file.

## Bad

```facts
{"Authkey": {"file": {
  "path": "/etc/corosync/authkey", "kind": "file", "mode": 420, "owner": "root", "group": "root", "size": 256
}}}
```

## Good

```facts
{"Authkey": {"file": {
  "path": "/etc/corosync/authkey", "kind": "file", "mode": 256, "owner": "root", "group": "root", "size": 256
}}}
```

## Sources

* corosync-keygen(8): creates the file with mode 0400, owned by root
* the daemon, which accepts a key with any mode
"""

from hadoctor.command import in_order, sh
from hadoctor.facts import Unknown
from hadoctor.facts.host_setup import HostSetup, KeyCopy, KeyStep
from hadoctor.facts.node.files import Authkey, ClusterFiles, FileState
from hadoctor.facts.node.wording import evidence
from hadoctor.finding import Finding, Note, Severity, guided
from hadoctor.rule import Findings, rule

_RISK = "anyone with the key can impersonate a node, and run programs on all nodes"
_BY_PVECM = "pvecm add sets this mode on each node that joins"


def _in_files(setup: HostSetup) -> Findings:
    if setup.key:
        yield _exposed_copy(setup.key)
    steps = [step for step in setup.steps if isinstance(step, KeyStep)]
    protecting = [step for step in setup.all_steps if isinstance(step, KeyStep) and step.protects]
    fix = guided('set the mode "0400"')
    # Only the last mode lasts: people open the key to copy it, and then protect it again.
    last = next((step for step in reversed(steps) if step.mode is not None), None)
    if last is None or last.mode is None:
        if protecting:
            return
        for step in steps:
            why = "every user can read a new file; " + _RISK
            message = "the key is installed without a mode"
            yield Finding(message, step.at, why=why, severity=Severity.WARNING, fix=fix)
    elif not last.protects:
        message = f"this lets every user {_right_of_all(last.mode)} the key"
        if last.is_decimal:
            message = (
                f"YAML reads the key's mode {last.mode} as decimal, which gives {last.mode:04o}"
            )
        may_be_undone = any(step.at.source.name != last.at.source.name for step in protecting)
        severity = None if last.mode & 0o006 and not may_be_undone else Severity.WARNING
        yield Finding(message, last.at, why=_RISK, severity=severity, fix=fix)


def _exposed_copy(key: KeyCopy) -> Finding:
    return Finding(
        f"every user can {_right_of_all(key.mode)} the key (mode {key.mode:04o})",
        key.at,
        notes=(Note(key.conf, "it is next to this configuration"),),
        why=_RISK,
        severity=None if key.is_installed else Severity.WARNING,
        fix=guided(sh("chmod 0400 -- {}", key.at.source.name)),
    )


def _right_of_all(mode: int) -> str:
    return "change" if mode & 0o002 else "read"


@rule("SEC003", severity=Severity.ERROR, in_files=_in_files)
def authkey_permissions(key: Authkey, files: ClusterFiles | Unknown) -> Findings:
    state = key.file
    at = evidence(sh("ls -l -- {}", state.path), state.ls_line)
    fix = guided(sh("chown root:root -- {}", state.path), sh("chmod 0400 -- {}", state.path))
    access = _describe_access(state)
    if access:
        is_joined = isinstance(files, ClusterFiles) and files.pmxcfs and state.mode == 0o644
        yield Finding(
            f"{access} {state.path} ({state.permissions} {state.owner}:{state.group})",
            at=at,
            why=f"{_RISK}; {_BY_PVECM}" if is_joined else _RISK,
            fix=fix,
        )
    # Any permission besides the owner's right to read.
    elif state.mode & 0o377:
        yield Finding(
            f"{state.path} has mode {state.mode:04o}, but 0400 is enough",
            at=at,
            severity=Severity.INFO,
            fix=fix,
        )
    folder = key.folder
    if folder is None or (isinstance(files, ClusterFiles) and files.get(folder.path)):
        return  # SEC014 reports a folder of the cluster.
    # 0o002: every user can write to the folder.
    if folder.owner != "root" or folder.mode & 0o002:
        restrict = in_order(
            sh("chown root:root -- {}", folder.path), sh("chmod 0755 -- {}", folder.path)
        )
        move = "move the key to /etc/corosync, and correct keyfile in corosync.conf"
        yield Finding(
            f"other users can replace the key: {folder.path} is {folder.permissions}"
            f" {folder.owner}:{folder.group}",
            at=evidence(sh("ls -ld -- {}", folder.path), folder.ls_line),
            why="with their own key, they can impersonate a node",
            fix=guided(restrict if key.has_own_folder else move),
        )


def _describe_access(state: FileState) -> str:
    """Returns a phrase that says who other than root can read or change the file, or an empty string."""
    if state.mode & 0o002:
        return "every user can change"
    if state.mode & 0o004:
        return "every user can read"
    if state.owner != "root":
        return f"user {state.owner} can read and change"
    if state.group != "root" and state.mode & 0o060:
        return f"group {state.group} can {'change' if state.mode & 0o020 else 'read'}"
    return ""
