"""# PCM275 placeholder-in-cib

The configuration still has placeholders, such as `<ADDRESS>`, `@@SID@@` or `{name}`.

## Why

An id with a placeholder is rejected. A parameter is stored as it is, and the resource fails when it starts. One
finding lists all placeholders, and the other rules check the rest of the file.

In a template, script or document, placeholders are normal. There they are only listed as not checked.

A masked address or number, such as `x.x.x.x`, is a placeholder too, except in pasted text.

## When to ignore it

If a program fills them in later. Then end the file's name in `.in` or `.tmpl`, or move it to a directory
called `templates`.

## Bad

```crm
primitive vip IPaddr2 params ip=<ADDRESS> op monitor interval=10s
```

## Good

```crm
primitive vip IPaddr2 params ip=10.0.0.9 op monitor interval=10s
```

## Sources

* crm(8)
"""

from hadoctor.facts import Unknown
from hadoctor.facts.pacemaker_file import PacemakerFile
from hadoctor.facts.templates import Template
from hadoctor.finding import Severity
from hadoctor.rule import Findings, Trait, rule


# `_file` is not used: it only declares which kind of input the rule checks. The finding was already made
# while the placeholders were read.
@rule("PCM275", severity=Severity.ERROR, traits=Trait.PLACEHOLDER)
def placeholder_in_cib(_file: PacemakerFile | Unknown, template: Template | Unknown) -> Findings:
    if isinstance(template, Template) and template.placeholder_finding:
        yield template.placeholder_finding
