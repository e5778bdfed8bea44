"""# PCM007 cib-invalid-xml

The CIB is not valid XML, or contains no configuration.

## Why

Pacemaker 2.1 guesses what a broken file means and drops the rest; Pacemaker 3 rejects it. A node that finds
such a file as its own CIB starts with an older copy, or with an empty configuration.

A template that only lacks end tags may be the first part of a file, so it is listed as not checked.

## When to ignore it

Never.

## Bad

```cib
<cib validate-with="pacemaker-3.9"><configuration></cib>
```

## Good

```cib
<configuration><crm_config/><nodes/><resources/><constraints/></configuration>
```

## Sources
crm_verify of Pacemaker 2.1.5 (takes the broken file, exit 0), 3.0.0 and 3.0.2 (exit 78).
"""

from hadoctor.facts.pacemaker_file import PacemakerFile
from hadoctor.finding import Finding, Reach, Severity
from hadoctor.model.refusal import RefusalTopic
from hadoctor.rule import Findings, rule


@rule("PCM007", severity=Severity.ERROR, depends_only_on=Reach.STATEMENT)
def cib_invalid_xml(file: PacemakerFile) -> Findings:
    if file.notation != "cib":
        return
    # The file is a template, or copying has damaged it, e.g. with line numbers or as UTF-16.
    if file.copy_or_template_finding:
        yield file.copy_or_template_finding
    yield from file.not_understood
    broken = bool(file.not_understood)
    for finding in file.findings(RefusalTopic.SYNTAX):
        broken = True
        # Whether Pacemaker rejects the file depends on the release and the fault, so the finding does not
        # claim it.
        yield finding._replace(blocks=None)
    if not broken and file.cib is not None and file.cib.first("configuration") is None:
        yield Finding("<cib> without <configuration>", at=file.cib.span)
