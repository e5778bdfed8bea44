"""# PCM022 schema-violation

The CIB's schema does not allow this element, attribute or value.

## Why

Pacemaker stores only what the schema allows. A commit in the shell fails as a whole, `cibadmin` reports
"Update does not conform to the configured schema", and a node with such a CIB on its disk starts without it.

## When to ignore it

Never.

## Bad

```crm
primitive web apache \\
    op monitor interval=10s role=Leader
```

## Good

```crm
primitive web apache \\
    op monitor interval=10s role=Started
```

## Sources
The RELAX NG schemas of Pacemaker 2.1.5 (up to 3.9) and 3.0 (4.0); the tests ask them.
"""

from hadoctor.facts import Unknown
from hadoctor.facts.pacemaker_file import PacemakerFile
from hadoctor.finding import Reach, Severity
from hadoctor.model.crm.object_kinds import CONTAINERS, MEMBERS
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.model.refusal import RefusalTopic
from hadoctor.rule import Findings, rule


@rule("PCM022", severity=Severity.ERROR, depends_only_on=Reach.REPORTED_STATEMENTS)
def schema_violation(file: PacemakerFile, pacemaker: Pacemaker | Unknown) -> Findings:
    empty_offsets = skipped_offsets = frozenset[int]()
    if isinstance(pacemaker, Pacemaker):
        empty_offsets = _empty_containers(pacemaker)
        if not pacemaker.is_fully_parsed:
            # Their members may be in the statements that were not understood.
            skipped_offsets = empty_offsets
    for finding in file.findings(RefusalTopic.SCHEMA):
        if finding.at.start in skipped_offsets:
            continue
        # Another statement may give a group its members.
        is_local = not finding.notes and finding.at.start not in empty_offsets
        yield finding._replace(reach=Reach.STATEMENT) if is_local else finding


def _empty_containers(pacemaker: Pacemaker) -> frozenset[int]:
    """Returns the start offsets of empty groups and clones."""
    return frozenset(
        element.start
        for element in pacemaker.elements
        if element.tag in CONTAINERS and not any(child.tag in MEMBERS for child in element.children)
    )
