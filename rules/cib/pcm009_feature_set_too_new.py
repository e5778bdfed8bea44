"""# PCM009 feature-set-too-new

This CIB was written by a newer version of Pacemaker than the target.

## Why

`crm_feature_set` is the feature level that a node needs to take part. A node with a lower level does not
become a member, and its tools reject the CIB (`Can't process CIB with feature set ... greater than our own`).
This happens if you restore a backup on older hosts, or downgrade nodes.

## When to ignore it

If the target is not the version of the nodes. Without `--target`, a CIB is checked against the version that wrote it.

## Bad

```cib pacemaker=2.1
<cib validate-with="pacemaker-3.9" crm_feature_set="3.20.0"><configuration><crm_config/><nodes/><resources/><constraints/></configuration></cib>
```

## Good

```cib pacemaker=2.1
<cib validate-with="pacemaker-3.9" crm_feature_set="3.16.1"><configuration><crm_config/><nodes/><resources/><constraints/></configuration></cib>
```

## Sources
crm_verify of Pacemaker 2.1.10, 3.0.0 and 3.0.2; that of 2.1.5 says nothing.
"""

from hadoctor.facts.pacemaker_file import PacemakerFile
from hadoctor.finding import Finding, Severity, Unchecked
from hadoctor.model.cib.releases import (
    NEWEST_FEATURE_SET,
    feature_set,
    first_release_with_feature_set,
    may_have_features_of,
)
from hadoctor.rule import Findings, rule
from hadoctor.target import leading_release, release


@rule("PCM009", severity=Severity.ERROR)
def feature_set_too_new(file: PacemakerFile) -> Findings:
    target = file.targets.pacemaker
    # hadoctor cannot know the feature set of a release that is newer than all known ones.
    if file.cib is None or target.beyond:
        return
    written, at = file.cib.get("crm_feature_set") or "", file.cib.place("crm_feature_set")
    features = leading_release(written)
    newer_than_known = features > release(NEWEST_FEATURE_SET)
    # A feature set newer than all known ones is an error only if the user has chosen the target release.
    # Otherwise the cluster may run a release that hadoctor does not know yet.
    if not may_have_features_of(target, first_release_with_feature_set(features)) or (
        newer_than_known and target.origin == "chosen"
    ):
        yield Finding(
            f"feature set '{written}' is too new for Pacemaker {target.words},"
            f" which supports '{feature_set(target)}'",
            at,
            why=f"nodes with Pacemaker {target.words} cannot use this CIB",
        )
    elif newer_than_known:
        yield Unchecked(
            f"feature set '{written}' is newer than any known Pacemaker version supports", at
        )
