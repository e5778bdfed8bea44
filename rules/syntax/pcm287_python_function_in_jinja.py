"""# PCM287 python-function-in-jinja

A template or task calls one of Python's built-in functions, such as `enumerate` or `len`.

## Why

Jinja does not have these functions, so Ansible fails with "'len' is undefined". Jinja has filters instead, and
counts loop iterations in `loop.index`.

## When to ignore it

If a program of your own renders the template, and gives Jinja that function. So outside Ansible, this is only
advice.

## Bad

```yaml
- command: pcs resource clone web clone-max={{ len(web_nodes) }}
```

## Good

```yaml
- command: pcs resource clone web clone-max={{ web_nodes | length }}
```

## Sources
Jinja's "List of Global Functions", and Ansible 2.14.
"""

from hadoctor.facts.file_syntax import FileSyntax
from hadoctor.finding import Finding, Severity, guided
from hadoctor.rule import Findings, rule

_REPLACEMENTS = {
    "enumerate": "loop.index",
    "len": "the filter 'length'",
    "str": "the filter 'string'",
    "sorted": "the filter 'sort'",
    "reversed": "the filter 'reverse'",
    **{
        name: f"the filter '{name}'"
        for name in "abs bool float int list max min round sum zip".split()
    },
}


@rule("PCM287", severity=Severity.ERROR, since="0.11")
def python_function_in_jinja(file: FileSyntax) -> Findings:
    for name in file.python_calls:
        yield Finding(
            f"'{name.text}' is a Python function that Jinja does not have",
            name,
            why="rendering will fail because the name is undefined",
            severity=None if file.is_for_ansible else Severity.WARNING,
            fix=guided(f"use {_REPLACEMENTS.get(name.text, 'a filter or a test')} instead"),
        )
