"""Finds the routes on which corosync does not reach its peer. Rules report an unusual network setting only
on such a route."""

from collections.abc import Iterator

from hadoctor.facts import Missing, Unknown
from hadoctor.facts.node.links import KnetLinks, Ring
from hadoctor.facts.node.routing import Route, Routes
from hadoctor.facts.node.running_corosync import RunningMap


def dead_routes(
    routes: Routes, running: RunningMap | Unknown, knet: KnetLinks | Unknown, ring: Ring | Unknown
) -> Iterator[tuple[Route, str]]:
    """Yields each route that does not work, with the name of its peer."""
    if isinstance(running, Unknown):
        # corosync does not answer queries while its packets cannot leave. So the only evidence is the
        # kernel's neighbour table, in which the next hop has not answered.
        if running.kind is Missing.NO_ANSWER:
            yield from (
                (route, route.peer_in_nodelist)
                for route in routes.routes
                if route.is_next_hop_unresolved
            )
        return
    states = () if isinstance(knet, Unknown) else knet.links
    # udp and udpu have no link states, and without a token they keep their old list of members. A ring that
    # is stuck is then the only sign, and all routes count as dead.
    stuck = not states and not isinstance(ring, Unknown) and ring.stuck(running)
    down = {(state.nodeid, state.link) for state in states if not state.connected}
    for route in routes.routes:
        node = running.owner(route.peer_in_nodelist)
        if node and (
            stuck
            or node.nodeid not in running.member_ids
            or (node.nodeid, route.link) in down
            # corosync 2 has marked this ring as faulty.
            or running.faulty_by_ring.get(route.link)
        ):
            yield route, node.name
