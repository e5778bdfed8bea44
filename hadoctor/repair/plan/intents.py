"""Says who may have made a setting on purpose, such as a standby, and when. hadoctor never ends such an
intent without asking: an old one may well be permanent."""

from __future__ import annotations

from hadoctor.defect import STOP_INTENTS, Intent
from hadoctor.facts import Facts, Unknown
from hadoctor.facts.node.changes import Changes
from hadoctor.facts.node.gaps import timed_out
from hadoctor.facts.node.services import Services
from hadoctor.facts.node.wording import ago
from hadoctor.finding import Reported


def intent_of_finding(reported: Reported, facts: Facts) -> str:
    """Returns who set what a finding is about, and when. Empty if it is a fault."""
    if not reported.finding.intents:
        return ""
    intent = reported.finding.intents[0]
    if intent in STOP_INTENTS.values():
        return intent_of_stop(facts)
    return _who_set(intent, facts.get(Changes))


def intent_of_stop(facts: Facts) -> str:
    """Returns a note if corosync or Pacemaker may have been stopped on purpose on this node. A stopped
    quorum device is not recognised as intentional."""
    changes, services = facts.get(Changes), facts.get(Services)
    for name, stop in STOP_INTENTS.items():
        if isinstance(changes, Unknown):
            unit = None if isinstance(services, Unknown) else services.get(name)
            if (
                timed_out(changes)
                and unit
                and unit.active_state == "inactive"
                and not unit.exited_fatally
            ):
                return f"it is not known whether {stop.state} was stopped on purpose"
        elif origin := changes.origin(stop):
            return f"{stop.state} was stopped in an orderly way {ago(changes.now - origin.time)}"
    return ""


def _who_set(intent: Intent, changes: Changes | Unknown) -> str:
    if isinstance(changes, Unknown) or not (origin := changes.origin(intent)):
        return "it is not known who set it or when"
    when = ago(changes.now - origin.time) + ("" if origin.is_exact else " or earlier")
    where = f" on {origin.node}" if origin.node else ""
    return f"{origin.user or 'somebody'} set it{where} {when}"
