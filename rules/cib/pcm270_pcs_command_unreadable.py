"""# PCM270 pcs-command-unreadable

pcs rejects the words or options of this command, or the shell cuts it off.

## Why

pcs prints its usage and changes nothing. A script without `set -e` continues, so the cluster is left without
the resource or constraint.

pcs needs the provider of an agent that two providers have, such as `Dummy`. RHEL has only one `ClusterMon`,
`Stateful` and `SysInfo`, so these are reported only for Debian and Ubuntu, or if both agents are installed.

In a rule, `#uname` needs a backslash or quotes. Otherwise the shell treats it and the rest of the line as a
comment.

A script is run as it is. A space after a backslash ends the command, and pcs gets typographic dashes and
quotes, no-break spaces and the CR of CRLF as parts of its arguments. Each such cause gets one finding.

Without a target, a command is an error only if no known version accepts it. Early versions of pcs 0.9 ignore
stray words such as `params`, so these are warnings, unless they are misspelt keywords or a second `then`, or the
`cluster setup` is for a later version. A command with a variable is only an error if no value can make it valid.
Commands that hadoctor does not understand are listed as not checked; `-v` says why.

## When to ignore it

Only the warning, if the nodes run an early pcs 0.9 and the word is not needed.

## Bad

```pcs
pcs resource create vip IPaddr2 ip=10.0.0.9
pcs constraint location vip prefer n1=50
```

## Good

```pcs
pcs resource create vip IPaddr2 ip=10.0.0.9
pcs constraint location vip prefers n1=50
```

## Sources
pcs(8) of 0.9.169 to 0.12.3, and the source of pcs 0.9.139.
"""

from hadoctor.facts.pacemaker_file import PacemakerFile
from hadoctor.finding import Reach, Severity
from hadoctor.model.refusal import RefusalTopic
from hadoctor.rule import Findings, rule


@rule("PCM270", severity=Severity.ERROR, depends_only_on=Reach.STATEMENT)
def pcs_command_unreadable(file: PacemakerFile) -> Findings:
    if file.notation == "pcs":
        yield from file.shell_syntax_findings
        yield from file.findings(RefusalTopic.SYNTAX)
        # These two are listed as not checked: commands that hadoctor cannot read, and commands that change
        # something that the text does not show.
        yield from file.not_understood
        yield from file.unchecked
