"""What a person may have set on purpose. hadoctor ends it unasked only if it is older than a day."""

from hadoctor.defect import STOPS, Intent
from hadoctor.facts import Facts, Unknown
from hadoctor.facts.node.changes import Changes
from hadoctor.facts.node.gaps import timed_out
from hadoctor.facts.node.services import Services
from hadoctor.facts.node.wording import ago
from hadoctor.finding import Reported


def of_finding(reported: Reported, facts: Facts) -> str:
    """Who set what a finding is about, and when. Empty if it is a fault, or left over."""
    changes = facts.get(Changes)
    for intent in reported.finding.intents:
        if intent in STOPS.values():
            return of_stop(facts)
        if isinstance(changes, Unknown) or not changes.left_over(intent):
            return _setting(intent, changes)
    return ""


def of_stop(facts: Facts) -> str:
    """The same for an orderly stop of corosync or Pacemaker on this node."""
    changes, services = facts.get(Changes), facts.get(Services)
    for name, stop in STOPS.items():
        if isinstance(changes, Unknown):
            unit = None if isinstance(services, Unknown) else services.get(name)
            if timed_out(changes) and unit and unit.active == "inactive" and not unit.gave_up:
                return f"it is not known whether {stop.state} was stopped on purpose"
        elif (origin := changes.origin(stop)) and not changes.left_over(stop):
            return f"{stop.state} was stopped in an orderly way {ago(changes.now - origin.time)}"
    return ""


def _setting(intent: Intent, changes: Changes | Unknown) -> str:
    if isinstance(changes, Unknown) or not (origin := changes.origin(intent)):
        return "it is not known who set it or when"
    when = ago(changes.now - origin.time) + ("" if origin.exact else " or earlier")
    where = f" on {origin.node}" if origin.node else ""
    return f"{origin.user or 'somebody'} set it{where} {when}"
