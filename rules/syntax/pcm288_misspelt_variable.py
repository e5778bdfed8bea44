"""# PCM288 misspelt-variable

An Ansible task or template uses a variable that no file defines, but a file defines a similar one.

## Why

Ansible fails with "is undefined" when it reaches the task.

hadoctor only looks for this if it checks a directory. It is silent if any other file there mentions the name,
or if the variable has a default.

## When to ignore it

If the value comes from outside the directory, such as `--extra-vars`, Terraform or another repository. So this
is only advice.

## Bad

```yaml
- command: pcs resource create vip IPaddr2 ip={{ shop_adress }}
```
```file defaults/main.yml
shop_address: 10.0.0.9
```

## Good

```yaml
- command: pcs resource create vip IPaddr2 ip={{ shop_address }}
```
```file defaults/main.yml
shop_address: 10.0.0.9
```

## Sources
Ansible 2.14.
"""

from hadoctor.facts.file_syntax import FileSyntax
from hadoctor.finding import Finding, Severity, guided
from hadoctor.rule import Findings, rule


@rule("PCM288", severity=Severity.WARNING, since="0.11")
def misspelt_variable(file: FileSyntax) -> Findings:
    for use, similar in file.misspelt_variables:
        yield Finding(
            f"no file defines the variable '{use.text}', but one defines '{similar}'",
            use,
            why="Ansible will fail if the variable is undefined",
            fix=guided(f"if you mean '{similar}', correct the name"),
        )
