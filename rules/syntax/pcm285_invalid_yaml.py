"""# PCM285 invalid-yaml

Ansible cannot load a file with cluster commands.

## Why

Ansible runs none of the tasks in such a file. hadoctor cannot check its commands either.

The usual causes are a tab in the indentation, text after a closing quote, a colon in a value without quotes,
and a value that begins with `{{` but has no quotes.

## When to ignore it

If another program fills in the file before Ansible reads it. Put the file into the setting `exclude`.

## Bad

```yaml
- name: create the address
  command: "pcs resource create vip IPaddr2 ip=10.0.0.9" --disabled
```

## Good

```yaml
- name: create the address
  command: pcs resource create vip IPaddr2 ip=10.0.0.9 --disabled
```

## Sources
`ansible-playbook --syntax-check` of Ansible 2.14. hadoctor asks PyYAML, as Ansible does.
"""

from hadoctor.facts.file_syntax import FileSyntax
from hadoctor.finding import Finding, Severity
from hadoctor.rule import Findings, rule


@rule("PCM285", severity=Severity.ERROR, since="0.11")
def invalid_yaml(file: FileSyntax) -> Findings:
    for fault in file.yaml_faults:
        yield Finding(fault.why, fault.at, why="Ansible cannot load the file")
