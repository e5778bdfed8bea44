"""Makes the requests of clients before and after a change, and says which of them speak against it."""

from __future__ import annotations

import time
from collections.abc import Callable, Collection, Iterator

from hadoctor.collect.probe.local_cluster import LocalCluster
from hadoctor.collect.probe.outage.requests import send_requests
from hadoctor.collect.probe.world import World
from hadoctor.diagnosis.stop.takeover import named_resources
from hadoctor.engine.registry import rule_of
from hadoctor.facts.node.requests import Outcome, Regression, Requests, regressions
from hadoctor.finding import Reported

PAUSES = (1, 2, 4, 8)
"""Seconds before each further try. A service may need a while after its start, as a proxy does to check its
servers. The tries are few, as each may be a failed login."""


def ask_services(
    world: World, local: LocalCluster, is_wanting: Callable[[Requests], object] = lambda _: False
) -> Requests:
    """Returns what the services answer. While the answers are wanting, it asks again for a while."""
    requests = send_requests(world, local)
    for pause in PAUSES:
        if not is_wanting(requests):
            break
        time.sleep(pause)
        requests = send_requests(world, local)
    return requests


def drill_faults(
    before: Requests, now: Requests, may_be_down: Collection[str] = ()
) -> tuple[Regression, ...]:
    """Returns the requests that keep a drill from passing: those that are refused or fare worse than
    before, and those of the site that could not be tried."""
    refused = (result for result in now.of_clients if result.outcome is Outcome.REFUSED)
    faults = [Regression(result.resource, result.description) for result in refused]
    untried = now.untried_site_requests
    faults += (Regression(item.resource, item.description, is_certain=False) for item in untried)
    explained = {*may_be_down, *(result.resource for result in untried)}
    faults += (
        worse
        for worse in regressions(before, now)
        if worse.is_certain or worse.resource not in explained
    )
    return tuple(dict.fromkeys(faults))


def reports_refusal(reported: Reported, requests: Requests) -> bool:
    """Returns whether a finding rests on one of these requests that was refused."""
    rule, refusing = rule_of(reported.code), {result.resource for result in requests.refused}
    return bool(rule and Requests in rule.needs.values() and named_resources(reported) & refusing)


def lost_answers(before: Requests, now: Requests) -> Iterator[Regression]:
    """Yields the regressions of the services that answered before a repair. One that was down or refused its
    clients has lost nothing."""
    answered = {item.resource for item in before.of_clients if item.outcome is Outcome.ANSWERED}
    yield from (worse for worse in regressions(before, now) if worse.resource in answered)
