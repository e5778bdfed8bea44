"""# COR037 path-too-long

The names of the sections and the key are together too long for corosync.

## Why

Corosync stores every key under its path, which includes the names of all sections around it. The path can
have at most 254 characters. Corosync rejects the file if it is longer
(`New key makes total cmap path too long`, `Start of section makes total cmap path too long`). Real keys are
much shorter. Usually a line of text with a colon, or a part of another file, got into this one.

## When to ignore it

Never: corosync does not start with such a file, and rejects it on reload.

## Bad

```corosync one-node
totem {
    version: 2
    this_is_a_remark_that_somebody_wrote_without_a_sign_for_a_comment_and_without_any_blanks_and_that_goes_on_and_on_until_it_is_longer_than_all_the_names_which_corosync_can_store_in_its_map_of_keys_and_values_so_that_the_daemon_refuses_to_read_the_file_any_further: 1
}
```

## Good

```corosync shop-one-node
totem {
    version: 2
}
```

## Sources

* the daemon, `corosync -t`
"""

from hadoctor.finding import Blocks, Finding, Severity
from hadoctor.model.cmap import PATH_MAX, FaultKind
from hadoctor.model.corosync import CorosyncFile
from hadoctor.model.line_faults import repetition_notes
from hadoctor.phrase import REJECTED, too_long
from hadoctor.rule import Findings, Reach, rule


@rule("COR037", severity=Severity.ERROR, depends_only_on=Reach.STATEMENT)
def path_too_long(corosync: CorosyncFile) -> Findings:
    faults = [fault for fault in corosync.cmap.faults if fault.kind is FaultKind.PATH_TOO_LONG]
    if faults:
        kind = "key" if faults[0].pair else "section"
        yield Finding(
            too_long(f"{kind} path", len(faults[0].path), "characters", PATH_MAX - 1),
            at=faults[0].at,
            notes=repetition_notes([fault.at for fault in faults], "here too"),
            why=REJECTED,
            blocks=Blocks.LOAD,
        )
