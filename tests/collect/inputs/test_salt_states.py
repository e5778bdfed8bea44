"""Salt's state files are read although Jinja renders them first."""

import pytest

import hadoctor
from hadoctor.finding import Severity

GOOD = "pcs resource create vip ocf:heartbeat:IPaddr2 ip={{ pillar['ip'] }}"
BAD = GOOD.replace("IPaddr2", "IPadr2")
STATE = "vip:\n  cmd.run:\n    - name: COMMAND\n"
FORMS = [
    f"{{% if pillar['first'] -%}}\n\n{STATE}{{% endif %}}\n",
    f"{{% if a %}}\n{STATE.replace('COMMAND', GOOD)}{{% else %}}\n{STATE}{{% endif %}}\n",
    f'{{% from "map.jinja" import ha with context %}}\n{{% set a = {{\n "b": 1 }} %}}\n{STATE}',
    f"{{# a: b #}}\n{{% load_yaml as a %}}\n- b\n{{% endload %}}\n{{{{ states(a) }}}}\n{STATE}",
    "{% for n in nodes %}\n{{ n }}-vip:\n  cmd.run:\n    - name: COMMAND\n{% endfor %}\n",
    f"vip:\n  cmd.run:\n  {{% if a %}}\n    - name: {GOOD}\n  {{% else %}}\n"
    "    - name: COMMAND\n{% endif %}\n",
    "vip:\n  cmd.run:\n    - names:\n      - pcs status\n      - COMMAND\n",
    "COMMAND:\n  cmd.run:\n    - unless: {{ test }}\n",
    "COMMAND:\n  cmd.run\n",
    "vip:\n  cmd:\n    - run\n    - name: COMMAND\n",
    "vip:\n  cmd.run:\n    - name: 'COMMAND'\n",
    'vip:\n  cmd.run:\n    - name: "COMMAND nic={{ pillar["nic"] }}"\n',
    "vip:\n  cmd.run:\n    - name: >\n        COMMAND\n        cidr_netmask=24\n",
    "vip:\n  cmd.run:\n    - name: |\n        COMMAND \\\n{% if a %}\n          nic=a \\\n{% endif %}\n"
    "          cidr_netmask=24\n",
]


def marked(text):
    report = hadoctor.check(text=text, name="ha.sls")
    assert not report.broken
    assert not report.unreadable
    return [item.finding.at.text for item in report.findings if item.severity > Severity.INFO]


@pytest.mark.parametrize("form", FORMS)
def test_a_misspelt_agent_is_found_in_its_place(form):
    assert marked(form.replace("COMMAND", BAD)) == ["IPadr2"]
    assert marked(form.replace("COMMAND", GOOD)) == []


def test_invalid_yaml_is_named_with_its_line_in_the_file():
    text = "{% if a %}\n" + STATE.replace("COMMAND", GOOD) + "  - b\n{% endif %}\n"
    (file,) = hadoctor.check(text=text, name="ha.sls").inputs
    assert file.error.startswith("line 5: not valid YAML")


def test_a_comment_suppresses_a_finding_in_the_state_below_it():
    state = f"vip:\n  cmd.run:\n    # hadoctor: ignore[RES001] our own agent\n    - name: {BAD}\n"
    assert marked(f"{{% if a %}}\n{state}{{% endif %}}\n") == []
