"""Reads from hadoctor's output what it claims to have done, and why it did not do more. This is only
counted: what is true is left to `judge`."""

from __future__ import annotations

import re
from typing import NamedTuple

from ..inside import Result
from ..judge import FAILURE

REPAIRED, PARTLY_REPAIRED, FAILED = "repaired", "partly repaired", "failed"
NOT_ALLOWED, BY_THE_GATE = "refused for a missing allowance", "refused by the gate"
NO_REPAIR, SAW_NOTHING = "no repair known", "saw nothing"
DRILL_PASSED, DRILL_REFUSED, DRILL_FAILED = "drill passed", "drill refused", "drill failed"
_ALLOWANCE = re.compile(
    r"not applied: .*?needs (--allow \w+|--stop-cluster|--select|a confirmation|a terminal)"
)
_WAY_FORWARD = (
    "(?<!Then )repair again|Resolve that first|(?:With SSH|On a terminal), hadoctor|First run this"
)
_GATE = (
    # The gate's way forward replaces the steps that it has refused.
    re.compile(rf"why not automatic: (.*)\n(?: .*\n)*? .*(?:{_WAY_FORWARD})"),
    re.compile(r"^refused\b[^:]*: (.*)", re.MULTILINE),
    # A refused rollout that has no commands for the administrator ends with the reason.
    re.compile(r"why not automatic: (.*)\n\n"),
    re.compile(r"^ *not started: (.*)", re.MULTILINE),
    # A terminal shows a refusal in the same way as other work that is left to the administrator.
    re.compile(r"^not done\b[^:]*: (.*)", re.MULTILINE),
    re.compile(r"not applied: (a node could be fenced)"),
)
_BY_HAND = re.compile(r"why not automatic: (.*)")


class Claim(NamedTuple):
    """`refusals` has the gate's reasons, or those against a drill. `remarks` has the missing allowances,
    or else the reasons why the work is left to the administrator."""

    kind: str
    refusals: tuple[str, ...] = ()
    remarks: tuple[str, ...] = ()


def claim_of_repair(said: str, code: int) -> Claim:
    refusals = tuple(dict.fromkeys(why for pattern in _GATE for why in pattern.findall(said)))
    allowances = tuple(dict.fromkeys(_ALLOWANCE.findall(said)))
    by_hand = tuple(why for why in dict.fromkeys(_BY_HAND.findall(said)) if why not in refusals)
    if FAILURE.search(said) or re.search("cluster is not as before|but not confirmed", said):
        kind = FAILED
    elif "and verified" in said:
        kind = PARTLY_REPAIRED if refusals or allowances or by_hand else REPAIRED
    elif refusals:
        kind = BY_THE_GATE
    elif allowances:
        kind = NOT_ALLOWED
    else:
        kind = NO_REPAIR if code else SAW_NOTHING
    return Claim(kind, refusals, allowances or by_hand)


def claim_of_drill(ran: Result) -> Claim:
    said = ran.out + ran.err
    if refusals := re.findall(r"^refused: (.*)", said, re.MULTILINE):
        return Claim(DRILL_REFUSED, tuple(refusals))
    return Claim(DRILL_PASSED if "drill passed" in said else DRILL_FAILED)


def claim_of_undo(ran: Result) -> str:
    said = ran.out + ran.err
    if "no repair to undo" in said:
        return "nothing to undo"
    if "nothing was undone" in said:
        return "undo refused"
    return f"undo ended with {ran.code}" if ran.code else "undone"
