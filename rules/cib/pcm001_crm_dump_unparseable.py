"""# PCM001 crm-dump-unparseable

The crm shell cannot read a statement.

## Why

`crm configure load` rejects the whole file because of one statement. Usually the text was copied: a web page
turned quotes into typographic ones, a backslash at the end of a line got lost, a quote is never closed, or
there is a comment between continued lines. Such a comment ends the statement, and the rest becomes a
statement of its own.

If the whole text is affected (UTF-16, colours, line numbers, a template), one finding shows the cause. In a
shell script, `$role` and `#uname` need a backslash, or they never reach the crm shell. A space after a
backslash, CRLF or a typographic dash also prevents a script from running as intended.

In scripts and playbooks, a misspelt command such as `crm resource migarte` is reported too.

## When to ignore it

Never: the shell does not store any part of the file.

## Bad

```crm
primitive vip IPaddr2
    params ip=10.0.0.9
```

## Good

```crm
primitive vip IPaddr2 \\
    params ip=10.0.0.9
```

## Sources
The parser of crmsh 4.4.1 and 5.1.0, which is asked by the tests.
"""

from hadoctor.facts.pacemaker_file import PacemakerFile
from hadoctor.finding import Reach, Severity, Unchecked
from hadoctor.model.refusal import RefusalTopic
from hadoctor.rule import Findings, Trait, rule


@rule(
    "PCM001", severity=Severity.ERROR, depends_only_on=Reach.STATEMENT, traits=Trait.ALSO_IN_PROSE
)
def crm_dump_unparseable(file: PacemakerFile) -> Findings:
    if file.notation == "crm":
        # The file is a template, or copying has damaged it, e.g. with line numbers or as UTF-16.
        if file.copy_or_template_finding:
            yield file.copy_or_template_finding
        # If the text is a script, these are the mistakes that keep a shell from running it.
        yield from file.shell_syntax_findings
        yield from file.findings(RefusalTopic.SYNTAX)
        yield from file.not_understood
        for at in file.statements_with_variables:
            yield Unchecked("the statement contains a variable of the script", at)
