"""Finds the routes on which corosync does not reach its peer. Rules report an unusual network setting only
on such a route."""

from collections.abc import Iterator

from hadoctor.facts import Missing, Unknown
from hadoctor.facts.node.links import KnetLinks, Ring
from hadoctor.facts.node.network import Route, Routes
from hadoctor.facts.node.running import RunningMap


def dead_routes(
    routes: Routes, running: RunningMap | Unknown, knet: KnetLinks | Unknown, ring: Ring | Unknown
) -> Iterator[tuple[Route, str]]:
    """Yields each route that does not work, with the name of its peer."""
    if isinstance(running, Unknown):
        # Corosync hangs while its packets cannot leave. Then only the kernel can tell.
        if running.kind is Missing.NO_ANSWER:
            yield from ((route, route.listed) for route in routes.routes if route.unanswered)
        return
    states = () if isinstance(knet, Unknown) else knet.links
    # Without a token, udp and udpu keep their old list of members.
    stuck = not states and not isinstance(ring, Unknown) and ring.stuck(running)
    down = {(state.nodeid, state.link) for state in states if not state.connected}
    for route in routes.routes:
        node = running.owner(route.listed)
        if node and (
            stuck
            or node.nodeid not in running.joined
            or (node.nodeid, route.link) in down
            or running.rings.get(route.link)
        ):
            yield route, node.name
