"""# COR029 logfile-dir-missing

Corosync cannot open the log file that `logfile` specifies.

## Why

Corosync opens the log file before anything else, even if `to_logfile` is off, and does not create its
directory. If it cannot open the file, it does not start (`Can't open logfile`). A path that ends with a slash
or is a standard directory can never be opened. A path that does not begin with a slash depends on the
directory in which corosync is started.

Only a check on the node can tell whether the directory exists. Without the node, the check is skipped, except
for files directly in `/var/log`, which exists on every system.

## When to ignore it

For a relative path, if corosync is always started from the same directory.

## Bad

```corosync one-node
logging {
    to_logfile: yes
    logfile: /var/log/
}
```

## Good

```corosync one-node
logging {
    to_logfile: yes
    logfile: /var/log/corosync/corosync.log
}
```

## Sources

* corosync.conf(5)
* the daemon, `corosync -t`
"""

from hadoctor.command import sh
from hadoctor.facts import Unknown
from hadoctor.facts.node.files import ClusterFiles
from hadoctor.finding import Blocks, Finding, Severity, Unchecked, guided
from hadoctor.model.corosync import Corosync
from hadoctor.model.log_settings import logfiles
from hadoctor.model.stray_characters import clean_value
from hadoctor.rule import Condition, Findings, Reach, rule
from hadoctor.thing import file

# Directories of every system on which corosync runs.
_STANDARD_DIRECTORIES = (
    "/",
    "/var",
    "/var/log",
    "/tmp",
    "/etc",
    "/dev",
    "/run",
    "/usr",
    "/var/lib",
)


@rule("COR029", severity=Severity.ERROR, causes=Condition.COROSYNC_DOWN)
def logfile_dir_missing(corosync: Corosync, files: ClusterFiles | Unknown) -> Findings:
    for entry in logfiles(corosync):
        path = entry.text
        folder = path.rpartition("/")[0]
        if not path or (clean_value(path).startswith("/") and not path.startswith("/")):
            continue  # COR041 reports an empty path; COR020 and COR019 report stray characters.
        if path.endswith(("/", "/.", "/..")) or path in (*_STANDARD_DIRECTORIES, ".", ".."):
            yield Finding(
                f"logfile is a directory: '{entry.span.text}'",
                at=entry.span,
                why="corosync cannot open its log file and does not start",
                blocks=Blocks.LOAD,
                reach=Reach.STATEMENT,
            )
        elif not path.startswith("/"):
            yield Finding(
                f"logfile is not an absolute path: '{entry.span.text}'",
                at=entry.span,
                why="its location depends on the directory in which corosync is started",
                severity=Severity.WARNING,
            )
            yield Unchecked("needs the node: whether corosync can write the file", entry.span)
        elif isinstance(files, ClusterFiles) and folder in files.absent:
            yield Finding(
                f"missing directory for logfile '{entry.span.text}'",
                at=entry.span,
                why="corosync cannot open its log file and does not start",
                blocks=Blocks.LOAD,
                fix=guided(sh("mkdir -- {}", folder)),
                about=(file(folder),),
            )
        elif isinstance(files, ClusterFiles) and files.get(folder):
            continue
        elif folder != "/var/log":
            needed = "'hadoctor diagnose' on the node" if isinstance(files, Unknown) else "the node"
            why = f"needs {needed}: whether the directory {folder or '/'} exists"
            yield Unchecked(why, entry.span)
