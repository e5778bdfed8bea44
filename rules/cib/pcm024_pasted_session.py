"""# PCM024 pasted-session

The text is a pasted shell session, a script or a batch, not a file to load.

## Why

`crm configure load` rejects a file with prompts or command lines. hadoctor checks the configuration that the
session would create.

## When to ignore it

In notes, tutorials and tickets that nobody loads. `hadoctor convert FILE --to crm` prints only the
statements.

## Bad

```crm
crm configure primitive vip IPaddr2 params ip=10.0.0.9
crm configure property stonith-enabled=true
```

## Good

```crm
primitive vip IPaddr2 params ip=10.0.0.9
property stonith-enabled=true
```

## Sources
crmsh 4.4.1 and 5.1.0: "Unknown command" for such a line of a file.
"""

from hadoctor.facts.pacemaker_file import PacemakerFile
from hadoctor.finding import Blocks, Finding, Severity
from hadoctor.rule import Findings, rule


@rule("PCM024", severity=Severity.INFO)
def pasted_session(file: PacemakerFile) -> Findings:
    if file.pasted_session_at is None:
        return
    if file.is_batch_input:
        yield Finding(
            "a batch for 'crm configure < FILE': only the statements in it are checked",
            at=file.pasted_session_at,
            why="'crm configure load' does not accept commands such as this one",
        )
        return
    is_script = file.source.file.data.startswith(b"#!") or file.source.name.endswith(
        (".sh", ".bash")
    )
    # Nobody loads a script or a document. And if every command begins with the prompt `#`, crm takes the
    # lines for comments and loads the file without an error.
    refused = not (is_script or file.is_commented_out or file.source.name.endswith((".txt", ".md")))
    yield Finding(
        f"{'shell script' if is_script else 'pasted shell session'}: only the statements in it are checked",
        at=file.pasted_session_at,
        why="'crm configure load' rejects such a file" if refused else "",
        blocks=Blocks.LOAD if refused else None,
    )
