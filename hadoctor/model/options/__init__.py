"""All options of corosync.conf, with the types, ranges and keywords that the daemon accepts. An option that
releases treat differently has one `Option` for each range of releases. The release 3.1.11 stands for
corosync's main branch after 3.1.10.

The modules `totem`, `timers`, `links`, `nodes`, `logging` and `system` each list a part of the options."""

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
