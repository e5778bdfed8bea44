"""A cluster that only exists as texts, and a directory to export it to."""

from __future__ import annotations

import subprocess
from dataclasses import dataclass, field
from pathlib import Path
from subprocess import CompletedProcess

import pytest

from hadoctor.collect.compared_cib import CibReader
from hadoctor.collect.inputs.snapshot import CIB, CONF, NodeSnapshot, NodeText
from hadoctor.collect.probe.tasks.cib_secrets import with_stand_ins
from hadoctor.facts import Unknown
from hadoctor.facts.unreachable import Unreachable
from hadoctor.util.masks import Masks
from tests.cli.here import hadoctor

PASSWORD = "Tz4kq9Lw"
KEY = "".join(f"{number * 7919:x}Qz" for number in range(100, 125))
COROSYNC = f"""\
totem {{
    version: 2
    cluster_name: shop
    crypto_cipher: aes256
    crypto_hash: sha256
    key: {KEY}
    token: 3000
}}
nodelist {{
    node {{
        name: n1
        nodeid: 1
        ring0_addr: 10.0.0.1
    }}
    node {{
        name: n2
        nodeid: 2
        ring0_addr: 10.0.0.2
    }}
}}
quorum {{
    provider: corosync_votequorum
    two_node: 1
}}
"""


def pairs(tag: str, owner: str, values: dict[str, str]) -> str:
    items = "".join(
        f'<nvpair id="{owner}-{tag}-{name}" name="{name}" value="{value}"/>'
        for name, value in values.items()
    )
    return f'<{tag} id="{owner}-{tag}">{items}</{tag}>'


def params(owner: str, **values: str) -> str:
    return pairs("instance_attributes", owner, values)


def meta(owner: str, name: str, value: str) -> str:
    return pairs("meta_attributes", owner, {name: value})


SPARE = '<primitive id="spare" class="ocf" provider="pacemaker" type="Dummy"/>'
LIVE_CIB = f"""\
<cib crm_feature_set="3.16.2" validate-with="pacemaker-3.9" epoch="41" num_updates="7" admin_epoch="0" \
cib-last-written="Sat Jan  9 10:00:00 2027" update-origin="n1" have-quorum="1" dc-uuid="1">
<configuration>
<crm_config><cluster_property_set id="cib-bootstrap-options">
<nvpair id="p1" name="dc-version" value="2.1.5-a3f44794f94"/>
<nvpair id="p2" name="cluster-name" value="shop"/>
<nvpair id="p3" name="last-lrm-refresh" value="1799000000"/>
<nvpair id="p4" name="maintenance-mode" value="true"/>
</cluster_property_set></crm_config>
<nodes>
<node id="1" uname="n1">{params("n1", standby="on")}</node>
<node id="2" uname="n2">{params("n2", standby="off", site="west")}</node>
</nodes>
<resources>
<primitive id="fence" class="stonith" type="fence_ipmilan">
{params("fence", ip="10.0.1.1", username="ha", password=PASSWORD, pcmk_host_list="n1 n2")}
</primitive>
<primitive id="backup-fence" class="stonith" type="fence_ipmilan">
{params("backup-fence", ip="10.0.1.2", username="ha", password_script="/etc/ha/password")}
</primitive>
<group id="web">{meta("web", "target-role", "Started")}
<primitive id="vip" class="ocf" provider="heartbeat" type="IPaddr2">{params("vip", ip="10.0.0.9")}
<operations><op id="vip-monitor-10s" name="monitor" interval="10s" timeout="30s"/></operations>
</primitive>
<primitive id="app" class="ocf" provider="heartbeat" type="anything">
{params("app", binfile="/usr/bin/app", cmdline_options="-x ${HOME}/abc")}
{meta("app", "is-managed", "true")}
</primitive>
</group>
<primitive id="batch" class="ocf" provider="pacemaker" type="Dummy">
{meta("batch", "target-role", "Stopped")}
</primitive>
{SPARE}
</resources>
<constraints>
<rsc_location id="cli-prefer-web" rsc="web" role="Started" node="n2" score="INFINITY"/>
<rsc_location id="web-on-n1" rsc="web" node="n1" score="50"/>
</constraints>
<fencing-topology>
<fencing-level id="l1" target="n1" index="1" devices="fence"/>
<fencing-level id="l2" target="n2" index="1" devices="fence"/>
</fencing-topology>
<rsc_defaults><meta_attributes id="empty"/></rsc_defaults>
</configuration>
<status/>
</cib>
"""


@dataclass
class Site:
    root: Path
    cib: str | None = LIVE_CIB
    confs: dict[str, str] = field(default_factory=lambda: {"n1": COROSYNC, "n2": COROSYNC})
    cib_by_node: dict[str, str] = field(default_factory=dict)
    facts: dict[type, object] = field(default_factory=dict)
    unreachable: tuple[Unreachable, ...] = ()

    def nodes(self, reader: CibReader) -> dict[str, NodeSnapshot]:
        return {name: self._node(name, reader) for name in self.confs}

    def _node(self, name: str, reader: CibReader) -> NodeSnapshot:
        cib = self.cib_by_node.get(name, self.cib)
        conf = Masks([(cib or "").encode()]).text(self.confs[name].encode())
        live = cib and NodeText(CIB, with_stand_ins(cib.encode(), reader.key))
        texts = {CONF: NodeText(CONF, conf), CIB: live or Unknown("Pacemaker does not answer")}
        return NodeSnapshot(name, 0, texts, self.facts)

    def run(self, *arguments: str) -> CompletedProcess[str]:
        return hadoctor(*arguments, cwd=self.root)

    def export(self, *names: str, to: str = "out") -> CompletedProcess[str]:
        with pytest.MonkeyPatch.context() as patch:
            patch.setattr(
                "hadoctor.cli.show_files._read_nodes",
                lambda reader, _: (self.nodes(reader), self.unreachable),
            )
            return self.run("show", "files", *names, "--all", "-o", to)

    def change(self, old: str, new: str) -> None:
        """Changes the cluster."""
        assert self.cib
        assert old in self.cib + self.confs["n1"]
        self.cib = self.cib.replace(old, new)
        self.confs = {name: conf.replace(old, new) for name, conf in self.confs.items()}

    def edit(self, name: str, old: str, new: str) -> None:
        """Changes an exported file."""
        text = self.files()[name]
        assert old in text
        (self.root / "out" / name).write_bytes(text.replace(old, new).encode())

    def files(self, directory: str = "out") -> dict[str, str]:
        paths = (self.root / directory).glob("*")
        return {path.name: path.read_bytes().decode() for path in paths if path.is_file()}

    def git(self, *arguments: str) -> str:
        command = ("git", "-c", "user.name=a", "-c", "user.email=a@example.org", *arguments)
        done = subprocess.run(command, cwd=self.root, check=True, capture_output=True, text=True)
        return done.stdout

    def commit(self) -> None:
        self.git("init", "--quiet")
        self.git("add", ".")
        self.git("commit", "--quiet", "--allow-empty", "--message", "Export")

    def diff(self) -> list[str]:
        """Returns the lines that differ from the last commit, without their indentation."""
        lines = self.git("diff", "--unified=0").splitlines()
        changed = (line for line in lines if line[0] in "+-" and line[:3] not in ("+++", "---"))
        return [line[0] + line[1:].strip() for line in changed]
