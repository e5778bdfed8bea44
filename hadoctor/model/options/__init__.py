"""All options of corosync.conf, with the types, ranges and words that the daemon uses. An option
that releases treat differently has several rows."""

from __future__ import annotations

from hadoctor.model.option import Option
from hadoctor.model.options import links, logging, nodes, system, timers, totem

OPTIONS: tuple[Option, ...] = (
    *totem.OPTIONS,
    *timers.OPTIONS,
    *links.OPTIONS,
    *nodes.OPTIONS,
    *logging.OPTIONS,
    *system.OPTIONS,
)
