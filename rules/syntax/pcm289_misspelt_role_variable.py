"""# PCM289 misspelt-role-variable

A variable of the Ansible role `ha_cluster` is misspelt, or one of its keys or SBD options is.

## Why

The role only reads the correct name, and replaces the cluster's whole configuration. So it removes what the
misspelt variable describes, without an error. Newer versions of the role reject a misspelt key.

hadoctor only reports a name that closely resembles one of the role's. Any other name may be your own, or
come from a newer version of the role. A variable that one of your files uses is not reported either.

## When to ignore it

If a role from another repository uses a variable with this name.

## Bad

```yaml
ha_cluster_cluster_name: web
ha_cluster_cluster_propertes:
  - attrs: [{name: no-quorum-policy, value: freeze}]
```

## Good

```yaml
ha_cluster_cluster_name: web
ha_cluster_cluster_properties:
  - attrs: [{name: no-quorum-policy, value: freeze}]
```

## Sources
The role ha_cluster of the Linux System Roles: `defaults/main.yml`, `meta/argument_specs.yml` and
`templates/sbd`.
"""

from hadoctor.facts.file_syntax import FileSyntax
from hadoctor.finding import Finding, Severity, guided
from hadoctor.rule import Findings, rule


@rule("PCM289", severity=Severity.ERROR, since="0.12")
def misspelt_role_variable(file: FileSyntax) -> Findings:
    for what, at, similar in file.misspelt_role_names:
        name = at.text.strip("\"'")
        yield Finding(
            f"the role ha_cluster has no {what} '{name}'; did you mean '{similar}'?",
            at,
            why="the role will not configure what it describes",
            fix=guided(f"rename it to {similar}"),
        )
