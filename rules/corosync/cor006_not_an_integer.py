"""# COR006 not-an-integer

The value of a numeric key is not a number, or is out of range.

## Why

Corosync reads numbers in base 10 and uses the whole value. If there is a unit, a quote, a word or a comment
after the number, it rejects the whole file (`is expected to be integer in range`). Flags such as `two_node`
are numbers too: `1` and `0`, not `yes` and `no`. Times are in milliseconds unless the option says otherwise.

## When to ignore it

Never: corosync does not start with such a file, and rejects it on reload.

## Bad

```corosync one-node
totem {
    version: 2
    token: 5s
}
quorum {
    provider: corosync_votequorum
    two_node: yes
}
```

## Good

```corosync one-node
totem {
    version: 2
    token: 5000
}
quorum {
    provider: corosync_votequorum
    two_node: 1
}
```

## Sources

* corosync.conf(5), votequorum(5): the types of the options
* the daemon, `corosync -t`
"""

import re

from hadoctor.edit import set_value
from hadoctor.finding import Applicability, Blocks, Finding, Fix, Reach, Severity
from hadoctor.model.cmap import CmapFault, FaultKind
from hadoctor.model.corosync import Corosync, CorosyncFile
from hadoctor.model.stray_characters import comment_start
from hadoctor.phrase import REJECTED, must_be
from hadoctor.rule import Findings, rule

BOOLEAN_WORDS = {"yes": "1", "on": "1", "true": "1", "no": "0", "off": "0", "false": "0"}
MILLISECONDS_PER_UNIT = {
    "ms": 1,
    "msec": 1,
    "s": 1000,
    "sec": 1000,
    "seconds": 1000,
    "m": 60000,
    "min": 60000,
}


@rule("COR006", severity=Severity.ERROR, depends_only_on=Reach.WORD)
def not_an_integer(corosync: CorosyncFile) -> Findings:
    for fault in corosync.cmap.faults:
        if fault.pair is None or fault.kind not in (FaultKind.NOT_A_NUMBER, FaultKind.OUT_OF_RANGE):
            continue
        if isinstance(corosync, Corosync) and comment_start(fault.pair.value) is not None:
            continue  # COR004 reports the comment.
        low, high = (
            fault.option.kind.bounds if fault.option and fault.option.kind.bounds else (0, 0)
        )
        shown = fault.pair.value_span.text
        yield Finding(
            must_be(fault.pair.key, f"an integer from {low} to {high}", shown),
            at=fault.at if shown else fault.pair.span,
            why=REJECTED,
            blocks=Blocks.LOAD,
            fix=_number_fix(fault),
        )


def _number_fix(fault: CmapFault) -> Fix | None:
    """Returns a fix that writes the number that was meant. Only the removal of quotes or of the option's
    own unit is safe."""
    assert fault.pair is not None
    text = fault.pair.value
    bare = text.strip("\"'").strip()
    unit = fault.option.unit if fault.option else ""
    number = bare.removesuffix(unit).strip() if unit else bare
    if number.isascii() and number.isdigit() and _is_in_range(number, fault):
        return Fix(f"change to {number}", (set_value(fault.pair, number),))
    meant = BOOLEAN_WORDS.get(bare.lower()) or (_milliseconds(bare) if unit == "ms" else None)
    if not meant and (digits := bare.rstrip(";,").strip()).isascii() and digits.isdigit():
        meant = digits  # The line ends with `;` or `,`, as in other languages.
    if meant and _is_in_range(meant, fault):
        return Fix(f"change to {meant}", (set_value(fault.pair, meant),), Applicability.UNSAFE)
    return None


def _is_in_range(number: str, fault: CmapFault) -> bool:
    bounds = fault.option.kind.bounds if fault.option else None
    digits = number.lstrip("0") or "0"
    # The length is tested first, as `int` rejects a huge text. No 64-bit number has more than 20 digits.
    return bounds is not None and len(digits) <= 20 and bounds[0] <= int(digits) <= bounds[1]


def _milliseconds(text: str) -> str | None:
    """Converts a time with a unit to milliseconds: `5s` is `5000`. Returns None for any other text."""
    match = re.fullmatch(r"([0-9]{1,9})\s*([a-z]+)", text.strip().lower())
    if match is None or match[2] not in MILLISECONDS_PER_UNIT:
        return None
    return str(int(match[1]) * MILLISECONDS_PER_UNIT[match[2]])
