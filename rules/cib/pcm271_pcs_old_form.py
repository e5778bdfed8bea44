"""# PCM271 pcs-old-form

The command has a form that newer versions of pcs no longer accept.

## Why

Many guides were written for pcs 0.9, as in RHEL 7. pcs 0.10 dropped `resource master`, `--clone`,
`cluster setup --name`, `cluster auth` with nodes, and colocations without `with`. pcs 0.12 dropped the roles
`Master` and `Slave`, `defaults` without `update`, `constraint rule`, and commas between fence devices.
The main branch (`next`, the future 1.0) drops `--group` in `resource create`, a clone's settings without `meta`, a score
without `score=`, rules in several arguments, `constraint location delete`, udp, udpu, SCTP and unencrypted traffic.

Each form that the installed pcs or `--target pcs=SERIES` rejects is an error. So is a form of pcs 0.9 in a text
whose other commands need a newer version. Otherwise one finding says which version the text was written for, and
the text is read as that version would. A text that fits an older version is only fixed with a target.

## When to ignore it

If the cluster runs the old version. Set `target` in the settings instead, so that the other checks use it too.

## Bad

```pcs pcs=0.12
pcs resource defaults resource-stickiness=100
```

## Good

```pcs pcs=0.12
pcs resource defaults update resource-stickiness=100
```

## Sources
The changelog of pcs, 0.10.1, 0.12.0 and the main branch; pcs 0.11.5 and 0.12.0, which the tests ask.
"""

from collections.abc import Sequence
from typing import TYPE_CHECKING

from hadoctor.defect import ForOlderRelease, RemovedFromPcs
from hadoctor.facts.pacemaker_file import PacemakerFile
from hadoctor.finding import Blocks, Edit, Finding, Fix, Occurrence, Reach, Severity, guided
from hadoctor.rule import Findings, rule
from hadoctor.target import Target, release

if TYPE_CHECKING:
    from hadoctor.model.pcs.cib import OldForm


@rule("PCM271", severity=Severity.ERROR, since="0.2", depends_only_on=Reach.REPORTED_STATEMENTS)
def pcs_old_form(file: PacemakerFile) -> Findings:
    pcs = file.targets.pcs
    # The origin `file` means that the release of pcs was inferred from these very commands.
    if file.old_forms and pcs.origin == "file":
        yield _old_release_finding(pcs, file.old_forms)
        return
    hint = ""
    if file.overruled_pcs:
        hint = (
            f", and pcs {pcs.name} is installed here. If your cluster runs pcs {file.overruled_pcs}, add"
            f" --target pcs={file.overruled_pcs} or set 'target' in hadoctor.toml. To let --fix rewrite the"
            f" command, add --target pcs={pcs.name}"
        )
    program = f"pcs {pcs.name}" if pcs.series else "the main branch of pcs"
    for old_form in file.old_forms:
        title = f"write '{old_form.new_form}'"
        # The text of an edit has one character for each byte of the file.
        edit = Edit(old_form.at, old_form.replacement.encode().decode("latin-1"))
        yield Finding(
            f"{program} does not accept {old_form.what}; write '{old_form.new_form}'",
            at=old_form.at,
            why=f"it was removed in pcs {old_form.removed_in}{hint}",
            blocks=Blocks.LOAD,
            fix=Fix(title, (edit,)) if old_form.replacement else None,
            data=RemovedFromPcs(old_form.removed_in),
        )


def _old_release_finding(pcs: Target, forms: "Sequence[OldForm]") -> Finding:
    """Returns one finding for a file whose command forms show that it was written for an older pcs."""
    first, *others = sorted(forms, key=lambda form: (release(form.removed_in), form.at.start))
    return Finding(
        f"written for pcs {pcs.name}: if that is your version, use --target pcs={pcs.name}",
        at=first.at,
        notes=tuple(Occurrence(form.at, f"now '{form.new_form}'") for form in (first, *others)),
        why=f"since {first.removed_in}, pcs does not accept {first.what}",
        severity=Severity.INFO,
        fix=guided(f"for a newer version, --target pcs={first.removed_in} lists what to change"),
        data=ForOlderRelease("pacemaker") if pcs.before("0.10") else None,
    )
