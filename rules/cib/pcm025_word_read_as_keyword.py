"""# PCM025 word-read-as-keyword

The crm shell misreads this word. It reads its first letters as a keyword, or a pcs option as a name.

## Why

Where `params`, `meta`, `op_params` or `attributes` are possible, the shell checks only how a word begins:
`metadata=x` starts a list of meta attributes, and `data=x` is silently dropped. So the intended parameter is
not set.

The shell also accepts a pcs option, such as `--group web`. It stores both words as names without a value,
and creates no group.

## When to ignore it

Never. Write the pair after another one of its list, or write the keyword before it.

## Bad

```crm
primitive web Dummy metadata=x op monitor interval=10s
```

## Good

```crm
primitive web Dummy params metadata=x op monitor interval=10s
```

## Sources
crmsh 4.4.1, which takes the text and stores it without the word.
"""

from hadoctor.facts.pacemaker_file import PacemakerFile
from hadoctor.finding import Finding, FindingKind, Reach, Severity, guided
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.rule import Findings, rule

KEYWORDS = {
    "instance_attributes": ("params", "attributes", "op_params"),
    "meta_attributes": ("meta", "op_meta"),
    "utilization": ("utilization",),
}
"""The keywords of the crm shell that begin a list of attributes, by the tag of that list in the CIB."""
INSTEAD_OF_PCS_OPTIONS = {
    "--group": ", and add a 'group' statement",
    "--clone": ", and add a 'clone' statement",
    "--disabled": ", and add 'meta target-role=Stopped'",
}


@rule(
    "PCM025",
    severity=Severity.WARNING,
    reports=FindingKind.MISTAKE,
    depends_only_on=Reach.STATEMENT,
)
def word_read_as_keyword(pacemaker: Pacemaker, file: PacemakerFile) -> Findings:
    if file.notation != "crm":
        return
    for element in pacemaker.elements:
        if element.tag == "nvpair" and (name := element.get("name") or "").startswith("--"):
            yield Finding(
                f"the crm shell has no option '{name}'; it looks like a pcs option",
                element.place("name"),
                why="the shell stores the word as a name, which has no effect",
                fix=guided(f"remove it{INSTEAD_OF_PCS_OPTIONS.get(name, '')}"),
            )
        keywords = KEYWORDS.get(element.tag)
        # An element with a negative offset has no place in the text.
        if keywords is None or element.start < 0:
            continue
        word = element.span.text.partition(" ")[0]
        lower = word.lower()
        if lower in keywords or not lower.startswith(keywords):
            continue
        keyword = next(keyword for keyword in keywords if lower.startswith(keyword))
        # A list without a keyword begins with its first pair. The word is then the name of that pair.
        is_first_pair = any(child.start == element.start for child in element.children)
        if not is_first_pair:
            dropped = word[len(keyword) :]
            yield Finding(
                f"the crm shell reads '{word}' as '{keyword}' and drops '{dropped}'",
                at=element.span,
            )
