"""Ends a state that only the kernel or a running daemon has. No file changes."""

from hadoctor.facts.node.quorum import QuorumState
from hadoctor.facts.node.stack import DAEMONS, Stack
from hadoctor.model.corosync import CorosyncFile
from hadoctor.repair.context import Context, Repairs, repairs
from hadoctor.repair.procedures.script import here, script
from hadoctor.repair.procedures.site import Site
from hadoctor.repair.rollout.actions import CONF, Edited, Execute, Install, Need, Require
from hadoctor.thing import daemon

_CONTINUE = ("systemctl", "kill", "--signal=CONT", "pacemaker")
"""By name, as pacemakerd may replace the process at any time."""


@repairs("RUN023")
def suspended(context: Context, stack: Stack, site: Site) -> Repairs:
    """Only Pacemaker's daemons. Without the others, the node is lost within seconds."""
    for one in stack.processes:
        cures = tuple(r for r in context.found if daemon(one.full_name) in r.finding.about)
        if cures and one.stopped and one.name in ("pacemakerd", *DAEMONS):
            yield context.procedure(
                f"let {one.full_name} continue",
                "somebody may have suspended it on purpose",
                "If nobody is debugging it:",
                here(site, _CONTINUE).after_a_check(),
                cures=cures,
            )


@repairs("RUN103")
def votes(context: Context, quorum: QuorumState, conf: CorosyncFile, site: Site) -> Repairs:
    """All nodes are members. With the same file they have the same nodelist."""
    if site.complete and conf.source.name == CONF:
        expect, text = ("corosync-quorumtool", "-e"), conf.source.data
        yield context.procedure(
            f"expect {quorum.total} votes",
            "all nodes must have the same nodelist",
            script(
                site,
                Require(Need.MEMBERS, site.nodes),
                Install(site.nodes, CONF, Edited(text, text)),
                Execute(
                    site.nodes[:1], (*expect, str(quorum.total)), (*expect, str(quorum.expected))
                ),
            ),
        )
