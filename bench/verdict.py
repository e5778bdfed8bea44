"""Configurations on which `check --verdict` is slow: a large cluster, and resources that must stay apart."""

from __future__ import annotations

SERVICE = """\
primitive app{i}-fs Filesystem params device=/dev/vg/app{i} directory=/srv/app{i} fstype=xfs \\
    op monitor interval=20s
primitive app{i}-ip IPaddr2 params ip=10.1.0.{i} cidr_netmask=16 op monitor interval=10s
primitive app{i}-db systemd:db@{i} op monitor interval=30s
primitive app{i}-web systemd:web@{i} op monitor interval=30s
primitive app{i}-cache systemd:cache@{i} op monitor interval=30s
group app{i} app{i}-fs app{i}-ip app{i}-db
order app{i}-first Mandatory: app{i} app{i}-web
colocation app{i}-together inf: app{i}-cache app{i}-web
"""


def cluster(resources: int = 300, nodes: int = 8) -> str:
    return "".join(
        [
            *(f"node {n}: node{n}\n" for n in range(1, nodes + 1)),
            "primitive fence stonith:fence_xvm op monitor interval=60s\n",
            *(SERVICE.format(i=i + 1) for i in range(resources // 5)),
            "property stonith-enabled=true cluster-infrastructure=corosync\n",
        ]
    )


def apart(resources: int) -> str:
    names = [f"vm{i}" for i in range(resources)]
    primitives = "".join(f"primitive {name} Dummy op monitor interval=30s\n" for name in names)
    return f"{cluster(0, 3)}{primitives}colocation apart -inf: {' '.join(names)}\n"
