"""Defines what services have answered to the request of a client, and compares two sets of answers."""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from enum import Enum
from typing import NamedTuple

from hadoctor.facts.compared import ignored_when_comparing_snapshots
from hadoctor.phrase import listed


class Outcome(Enum):
    """How a request has ended."""

    ANSWERED = "answered"
    REFUSED = "refused"
    NOT_TRIED = "not-tried"
    """It was not sent, or its result says nothing about the service. That is neither a pass nor a refusal."""


class RequestResult(NamedTuple):
    """The result of one request to one instance of a service."""

    resource: str
    outcome: Outcome
    text: str = ""
    """The masked error if it was refused, the reason if it was not tried, and otherwise the HTTP status."""
    node: str = ""
    """The node of the instance; empty if the service does not run."""
    address: str = ""
    is_site_request: bool = False
    """Whether it is the site's command. Otherwise it is the built-in GET."""
    is_standby: bool = False
    """Whether the instance has no clients now: a replica, or a clone without the floating address."""
    sender: str = ""
    """The node that has made the request."""
    port: int = 0
    """This field and the following ones are only set for a GET."""
    is_tls: bool = False
    server_name: str = ""
    """The name in the header Host and in the handshake; empty if the configuration has none."""
    status: int = 0
    certificate_defects: tuple[str, ...] = ()
    """What a client may object to in the certificate, each as a predicate, such as `is self-signed`."""

    @property
    def has_served(self) -> bool:
        """Returns whether the answer shows a working service. A status such as 404 may not be normal."""
        return self.outcome is Outcome.ANSWERED and self.status < 400

    @property
    def url(self) -> str:
        """Returns the URL of a GET; empty for any other request."""
        host = f"[{self.address}]" if ":" in self.address else self.address
        scheme = "https" if self.is_tls else "http"
        return f"{scheme}://{host}:{self.port}/" if self.port else ""

    @property
    def description(self) -> str:
        """Returns the result as a sentence without a full stop."""
        subject = f"'{self.resource}' on {self.node}" if self.node else f"'{self.resource}'"
        if self.outcome is Outcome.NOT_TRIED:
            return f"the health check for {subject} was not run: {self.text}"
        request = f"GET {self.url}" if self.url else f"the site's request at {self.address}"
        verb = "answers" if self.outcome is Outcome.ANSWERED else "refuses"
        subject = f"the standby of {subject}" if self.is_standby else subject
        return f"{subject} {verb} {request}" + (f": {self.text}" if self.text else "")


_WEIGHT = {Outcome.NOT_TRIED: 0, Outcome.ANSWERED: 1, Outcome.REFUSED: 2}
"""If several nodes have asked the same instance, the outcome with the highest weight counts."""


@ignored_when_comparing_snapshots
class Requests(NamedTuple):
    """The requests that a node has made. A service without a request has no result."""

    results: tuple[RequestResult, ...] = ()

    @property
    def of_clients(self) -> tuple[RequestResult, ...]:
        """Returns the results at the addresses that clients use."""
        return tuple(result for result in self.results if not result.is_standby)

    @property
    def refused(self) -> tuple[RequestResult, ...]:
        """Returns the refused requests, those of clients before those on a standby."""
        refused = (result for result in self.results if result.outcome is Outcome.REFUSED)
        return tuple(sorted(refused, key=lambda result: result.is_standby))

    @property
    def untried_site_requests(self) -> tuple[RequestResult, ...]:
        """Returns the site's requests that could not be made where clients go."""
        return tuple(
            result
            for result in self.of_clients
            if result.is_site_request and result.outcome is Outcome.NOT_TRIED
        )

    @property
    def answering(self) -> frozenset[str]:
        """Returns the services that have answered where clients go, and have refused nothing there."""
        answered, refusing = (
            {result.resource for result in self.of_clients if result.outcome is outcome}
            for outcome in (Outcome.ANSWERED, Outcome.REFUSED)
        )
        return frozenset(answered - refusing)

    def on_node(self, resource: str, node: str) -> RequestResult | None:
        """Returns the decisive result for the instance on a node; None if it has no request. A refusal at
        one port outweighs an answer at another."""
        own = (item for item in self.results if (item.resource, item.node) == (resource, node))
        return max(own, key=lambda result: _WEIGHT[result.outcome], default=None)


# For mypy, an assignment inside a NamedTuple would be a field.
Requests.ABSENT = "requests are only sent with --probe, --all, --on or --wait"  # type: ignore[attr-defined]


def is_refusing_here(requests: object, resource: str) -> bool:
    """Returns whether a node's own instance of a service has refused a client. `requests` is that node's
    fact, which may be unknown."""
    return isinstance(requests, Requests) and any(
        (result.resource, result.node, result.is_standby) == (resource, result.sender, False)
        for result in requests.refused
    )


def combined_requests(facts: Iterable[object]) -> Requests:
    """Returns what several nodes have found, with one result for each instance and port. A fact that is
    unknown adds nothing, so an empty result does not show that the services work."""
    kept: dict[tuple[object, ...], RequestResult] = {}
    for fact in (fact for fact in facts if isinstance(fact, Requests)):
        for result in fact.results:
            address = result.address if result.port else ""
            key = result.resource, result.node, address, result.port
            if key not in kept or _WEIGHT[result.outcome] > _WEIGHT[kept[key].outcome]:
                kept[key] = result
    return Requests(tuple(kept.values()))


class Regression(NamedTuple):
    """A request that fares worse than before."""

    resource: str
    text: str
    """A sentence without a full stop."""
    is_certain: bool = True
    """False if the request was answered before, and could not be tried afterwards."""


def regressions(before: Requests, after: Requests) -> tuple[Regression, ...]:
    """Returns the requests of clients that fare worse than before, wherever their services run now.

    A request that was already refused is not among them: see `Requests.refused`."""
    return tuple(dict.fromkeys(_regressions(before.of_clients, after.of_clients)))


def _regressions(
    before: tuple[RequestResult, ...], after: tuple[RequestResult, ...]
) -> Iterator[Regression]:
    for new in after:
        earlier = _counterparts(new, before)
        if new.outcome is Outcome.REFUSED:
            if not any(old.outcome is Outcome.REFUSED for old in earlier):
                yield Regression(new.resource, new.description)
        elif new.outcome is Outcome.ANSWERED:
            changes = [what_is_worse(old, new) for old in earlier]
            if changes and all(changes):
                yield Regression(new.resource, f"{new.description}, but {changes[0]} before")
    for old in before:
        later = _counterparts(old, after)
        if old.outcome is Outcome.ANSWERED and all(n.outcome is Outcome.NOT_TRIED for n in later):
            own = (new for new in (*later, *after) if new.resource == old.resource)
            untried = next((new for new in own if new.outcome is Outcome.NOT_TRIED), None)
            why = untried.text if untried else "it could not be tried again"
            text = f"'{old.resource}' answered {old.url or 'its request'} before, but now {why}"
            yield Regression(old.resource, text, is_certain=False)


def _counterparts(result: RequestResult, others: Iterable[RequestResult]) -> list[RequestResult]:
    """Returns the results of the same request. Its address changes if the service has no floating one."""
    same = [item for item in others if (item.resource, item.port) == (result.resource, result.port)]
    return [item for item in same if item.address == result.address] or same


def what_is_worse(old: RequestResult, new: RequestResult) -> str:
    """Returns a clause that says in what an answer was better than another; empty if it was not. A status
    such as 404 and a self-signed certificate may be normal, and so only count here."""
    if old.outcome is not Outcome.ANSWERED:
        return ""
    is_better = new.status < 300 or new.status < 400 <= old.status
    if new.status != old.status and not is_better:
        return f"it answered with {old.status}"
    if defects := [item for item in new.certificate_defects if item not in old.certificate_defects]:
        return f"its certificate {listed(defects)}, which was not so"
    return ""
