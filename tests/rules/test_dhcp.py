"""An address from DHCP is harmless only in a cloud."""

import json

import pytest

from hadoctor.engine.examples.run import run_example
from hadoctor.engine.registry import rule_of, select_rules
from tests.rules.cases import examples


@pytest.mark.parametrize(
    ("virtualization", "cloud", "severity"),
    [
        ("oracle", "", "warning"),
        ("microsoft", "", "warning"),
        ("microsoft", "azure", "info"),
        ("kvm", "gcp", "info"),
        ("amazon", "", "info"),
    ],
)
def test_a_hypervisor_is_not_a_cloud(virtualization, cloud, severity, tmp_path):
    identity = {"hostname": "node1", "virtualization": virtualization, "cloud": cloud}
    example = examples(rule_of("NET017"), "Bad")[0]._replace(
        facts=json.dumps({"Identity": identity})
    )
    report = run_example(example, select_rules(["NET017"]), tmp_path)
    assert [reported.severity.word for reported in report.findings] == [severity]
