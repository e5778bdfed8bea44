"""Reads the addresses in DRBD's configuration. The rest stays on the node, as it has the shared secret. This
module also runs under Python 3.6."""

from __future__ import annotations

import re
from itertools import permutations

from hadoctor.collect.probe.world import World
from hadoctor.facts import Unknown

DRBD_DUMP = "env INIT_VERSION=1 drbdadm --dry-run dump-xml"
"""Without that variable, drbdadm may register the node with LINBIT's usage counter. Without --dry-run, it
prints nothing if one of the node's addresses is missing."""
_HOST = re.compile(r'(?s)(?:name="([^"]*))?.*?<address family="ipv[46]" port="(\d{1,5})">([^<]*)')


def drbd_links(world: World) -> tuple[tuple[str, str, int, str, str, int], ...] | Unknown:
    """Returns the fields of each `DrbdLink`."""
    result = world.run(*DRBD_DUMP.split())
    if isinstance(result, Unknown) or not result.ok:
        # A syntax error quotes the configuration.
        return Unknown("drbdadm dump has failed")
    links = []
    # The output is not always valid XML: a <template> is never closed.
    for resource in result.out.split('<resource name="')[1:]:
        name = resource.partition('"')[0]
        # DRBD 8.4 only lists its two hosts. With a proxy, the hosts do not connect to each other.
        hosts, *paths = re.split("<connection|<path", resource)
        for path in (text for text in paths or [hosts] if "<proxy" not in text):
            ends = filter(None, map(_HOST.match, path.split("<host ")[1:]))
            for own, peer in permutations(ends, 2):
                links.append((name, own[3], int(own[2]), peer[1] or "", peer[3], int(peer[2])))
    return tuple(links)
