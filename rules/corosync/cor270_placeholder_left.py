"""# COR270 placeholder-left

The file still has placeholders, such as `<ADDRESS>`, `@@NAME@@` or `{name}`.

## Why

Corosync replaces nothing: it uses the placeholder as the value. One finding lists all of them, and the other
rules check the rest of the file.

In a template, script or document, placeholders are normal. There they are only listed as not checked.
A line with only `{{ ansible_managed }}` is a warning, because Ansible writes that text without a `#`.

A masked address or number, such as `x.x.x.x`, is a placeholder too, except in pasted text. So is the description
of an address, such as `server_A_private_IP_address`, unless the file `hosts` next to the configuration has that name.

## When to ignore it

If a program fills them in later. Then end the file's name in `.in` or `.tmpl`, or move it to a directory
called `templates`. Ignore the warning if your ansible.cfg makes `ansible_managed` a comment.

## Bad

```corosync no-nodes
nodelist {
    node {
        ring0_addr: <ADDRESS>
        name: node1
        nodeid: 1
    }
}
```

## Good

```corosync no-nodes
nodelist {
    node {
        ring0_addr: 10.0.0.1
        name: node1
        nodeid: 1
    }
}
```

## Sources

* corosync.conf(5)
"""

from hadoctor.facts import Unknown
from hadoctor.facts.templates import Template
from hadoctor.finding import Finding, Severity, guided
from hadoctor.model.corosync import CorosyncFile
from hadoctor.rule import Findings, Trait, rule


# `_file` is not used: it only declares which kind of input the rule checks. The finding was already made
# while the placeholders were read.
@rule("COR270", severity=Severity.ERROR, traits=Trait.PLACEHOLDER)
def placeholder_left(_file: CorosyncFile | Unknown, template: Template | Unknown) -> Findings:
    if isinstance(template, Template) and template.placeholder_finding:
        yield template.placeholder_finding
    if isinstance(template, Template) and template.bare_header:
        yield Finding(
            "ansible_managed is not a comment",
            template.bare_header,
            why="corosync 3 rejects the line, unless ansible.cfg begins that text with '#'",
            fix=guided("write {{ ansible_managed | comment }}"),
            severity=Severity.WARNING,
        )
