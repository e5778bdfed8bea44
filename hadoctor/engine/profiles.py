"""Profiles change severities to suit the purpose of a cluster. They never turn a rule off."""

from __future__ import annotations

from hadoctor.finding import Reported, Severity

USUAL_IN_A_LAB = (
    *("FEN001", "FEN004", "FEN014", "FEN027", "FEN031", "QUO005", "PCM010"),  # no real fencing
    *("SEC001", "SEC002", "SEC012", "SEC019"),  # a trusted network
    *("NET017", "QUO010", "QUO016", "TOT016"),  # little hardware
    *("SYS004", "SYS005", "SYS014"),  # disposable nodes
)
"""Shortcuts with which a cluster still runs."""
CRITICAL = ("FEN", "QUO", "SEC")


def severity_in(profile: str, reported: Reported) -> Severity:
    if profile == "lab" and reported.code in USUAL_IN_A_LAB and not reported.finding.blocks:
        return Severity.INFO
    if profile == "strict" and reported.severity is Severity.INFO:
        return Severity.WARNING
    if profile == "strict" and reported.within(CRITICAL):
        return Severity.ERROR
    return reported.severity
