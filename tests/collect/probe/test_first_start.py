"""On RHEL, a standby on which Apache has never run lacks the certificate that its configuration names."""

import pytest

from hadoctor.collect.probe import config_tests, takeover
from hadoctor.collect.probe.local_cluster import LocalCluster
from hadoctor.facts.node.readiness import NeedKind
from hadoctor.model.pacemaker.services import ServiceEntry
from tests.scheduler.verdict.test_takeover import ThisMachine

from .test_logins import Node

BOTH = [NeedKind.FILE, NeedKind.TEST]


@pytest.mark.parametrize(
    ("agent", "present", "rejected", "problems"),
    [
        ("systemd:httpd", ["init"], "site.crt", []),
        ("systemd:httpd", ["init"], "other.crt", [NeedKind.TEST]),
        ("systemd:httpd", ["init", "site.key"], "site.crt", BOTH),
        ("systemd:httpd", [], "site.crt", BOTH),
        ("ocf:heartbeat:apache", ["init"], "site.crt", BOTH),
    ],
)
def test_the_unit_creates_the_certificate(
    tmp_path, monkeypatch, agent, present, rejected, problems
):
    certificate, config = f"{tmp_path}/site.crt", tmp_path / "httpd.conf"
    config.write_text(f"SSLCertificateFile {certificate}\n")
    for name in present:
        (tmp_path / name).write_text("x")
    entry = ServiceEntry("Apache", config=(str(config),), tester=("/bin/sh",), test=("{tester}",))
    error = f"SSLCertificateFile: file '{tmp_path}/{rejected}' does not exist or is empty"
    replaced = {
        "_HTTPD_INIT": f"{tmp_path}/init",
        "_HTTPD_INIT_FILES": (certificate, f"{tmp_path}/site.key"),
        "_VOLATILE": (),
        "_entry": lambda _: entry,
        "bound_ports": lambda _: (),
        "with_services_inspected": lambda world, pacemaker, readiness, *_: readiness,
    }
    for name, value in replaced.items():
        monkeypatch.setattr(takeover, name, value)
    monkeypatch.setattr(
        config_tests.ServiceTest,
        "run",
        lambda test, *_: test.need._replace(problem="fails", lines=(error,)),
    )
    node = Node(agent, {})
    local = LocalCluster(node.pacemaker, node.cluster, "n3")
    *needs, test = takeover._NodeInspector(ThisMachine(), local).readiness().needs["db"]
    own = (need for need in needs if need.name == certificate)
    assert [need.kind for need in (*own, test) if need.problem] == problems
    assert ("httpd-init" in test.why_unchecked) == (not problems)
