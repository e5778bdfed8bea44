"""Plans to set the kernel parameters that floating addresses need."""

from __future__ import annotations

from hadoctor.collect.probe.boot import stored_sysctl
from hadoctor.command import instruction, sh
from hadoctor.facts.node.kernel_settings import Sysctls
from hadoctor.phrase import EVERY_NODE
from hadoctor.repair.plan.context import Context, Repairs, repairs
from hadoctor.repair.work.step import (
    NO_EVENT,
    Disruption,
    Run,
)
from hadoctor.thing import option


@repairs("RES028")
def allow_nonlocal_bind(context: Context, sysctls: Sysctls) -> Repairs:
    risk = f"any program can then bind any address; {EVERY_NODE}"
    for family in (4, 6):
        name = f"net.ipv{family}.ip_nonlocal_bind"
        title = f"let services bind an IPv{family} address that is on another node ({name})"
        if sysctls.get(name) == "0":
            label = f"ip{family}-nonlocal-bind"
            yield from _enable_sysctl(context, name, label, title, risk, Disruption.RELOAD)


@repairs("RES029")
def promote_secondaries(context: Context, sysctls: Sysctls) -> Repairs:
    name = "net.ipv4.conf.all.promote_secondaries"
    title = "keep the secondary addresses of a network when the primary one is removed"
    if sysctls.get(name) == "0":
        yield from _enable_sysctl(
            context, name, "promote-secondaries", title, EVERY_NODE, Disruption.NONE
        )


def _enable_sysctl(
    context: Context, name: str, label: str, title: str, risk: str, disruption: Disruption
) -> Repairs:
    """Sets a kernel parameter to 1, now and at boot. `label` is part of its file's name in sysctl.d."""
    path, cures = f"/etc/sysctl.d/60-hadoctor-{label}.conf", context.about(option(name))
    if not cures:
        return
    others = list(stored_sysctl(context.world, name))
    if others or context.exists(path):
        yield context.procedure(
            title,
            f"{others[0] if others else path} sets it, probably on purpose",
            sh("grep -Hn -- {} {}", name.rpartition(".")[2], others or [path]),
            instruction(
                "If nothing needs the old value, change it in that file. Then, on every node",
                sh("sysctl -w {}=1", name),
            ),
            cures=cures,
        )
        return
    yield context.repair(
        title,
        *context.new_file(path, f"# hadoctor:{cures[0].code}\n{name} = 1\n".encode()),
        Run(
            ("sysctl", "-w", f"{name}=1"),
            NO_EVENT,
            ("sysctl", "-w", f"{name}=0"),
            undo_is_harmless=True,
        ),
        cures=cures,
        disruption=disruption,
        risk=risk,
    )
