"""# PCM286 invalid-jinja

A template of a cluster's configuration, or a task with a cluster command, is not valid Jinja.

## Why

Ansible only notices the error when it reaches the task, so the play stops with the cluster half configured.
`ansible-playbook --syntax-check` does not find it.

hadoctor parses the templates, and the strings and conditions of the tasks. It renders nothing, and accepts any
filter, test or variable. It skips values with `!unsafe` or `!vault`, files with a `#jinja2:` line, and files
with Salt's own tags.

## When to ignore it

If the template needs an extension of Jinja that adds a tag, or other delimiters.

## Bad

```yaml
- command: pcs resource create vip IPaddr2 ip={{ network | split('/')[0] }}
```

## Good

```yaml
- command: pcs resource create vip IPaddr2 ip={{ (network | split('/'))[0] }}
```

## Sources
Ansible 2.14. hadoctor asks Jinja2, as Ansible does.
"""

from hadoctor.facts.file_syntax import FileSyntax
from hadoctor.finding import Finding, Severity
from hadoctor.rule import Findings, rule


@rule("PCM286", severity=Severity.ERROR, since="0.11")
def invalid_jinja(file: FileSyntax) -> Findings:
    for fault in file.jinja_faults:
        yield Finding(f"not valid Jinja: {fault.why}", fault.at, why="Jinja cannot render it")
