"""A logged command or change shows only the values that a configuration would show."""

import random
import string

import pytest

from hadoctor.model.public.log_lines import logged_values, withheld_line

SUDO = "sudo:    admin : TTY=pts/0 ; PWD=/home/admin ; USER=root ; COMMAND=/usr/sbin/"
SET = "/cib/configuration/resources/primitive[@id='app']/instance_attributes[@id='a']"
SETTINGS = [
    SUDO + "pcs resource update app {name}={value}",
    SUDO + "pcs -f new.xml resource create app ocf:acme:app port=80 {name}={value} --group web",
    SUDO + "crm configure primitive app ocf:acme:app params {name}={value}",
    SUDO + "crm resource param app set {name} {value}",
    SUDO + "crm_resource -r app -p {name} -v {value}",
    SUDO + "crm_resource --parameter-value={value} --resource app --set-parameter {name}",
    SUDO + "crm_attribute --node n1 --name {name} --update {value}",
    SUDO + "attrd_updater -n {name} -U {value}",
    SUDO + 'cibadmin -M -X \'<nvpair id="a" name="{name}" value="{value}"/>\'',
    "pcs resource update app {name}={value}",
    "info: +  " + SET + "/nvpair[@id='app-instance_attributes-{name}']:  @value={value}",
    "info: +  " + SET + "/nvpair[@id='mine-{name}']:  @value={value}",
    "info: +  " + SET + "/nvpair[@id='p1']:  @name={name}, @value={value}",
    "info: ++ " + SET + ':  <nvpair id="p1" name="{name}" value="{value}"/>',
    'info: ++      <nvpair id="p1" name="{name}" value="{value}"/>',
    "notice: Setting {name}[n1]: (unset) -> {value} | from n1 with no write delay",
    "notice: Setting {name}[n1] in instance_attributes: {value} -> (unset)",
    "notice: Transition 4 aborted by p1 doing modify {name}={value}: Configuration change | cib=0.9.0",
]


@pytest.mark.parametrize("setting", SETTINGS)
def test_the_name_decides_whether_a_value_is_shown(setting):
    draw = random.Random(setting)
    for _ in range(20):
        value = "x" + "".join(draw.choices(string.ascii_letters + string.digits + "+/.!", k=9))
        hidden = withheld_line(setting.format(name="licence", value=value))
        assert hidden == setting.format(name="licence", value="*" * 10)
    public = setting.format(name="nic", value="eth0")
    assert withheld_line(public) == public


@pytest.mark.parametrize(
    "line",
    [
        SUDO + "pcs resource update app description=MadeUp1 MadeUp2",
        SUDO + "crm_resource -r app -p licence -v MadeUp1 MadeUp2",
        SUDO + "pcs alert recipient add mail value=MadeUp1@example.org",
        "info: +  /cib/configuration/alerts/alert[@id='a']/recipient[@id='r']:  @value=MadeUp1",
        "info: +  /cib/configuration/resources/primitive[@id='app']:  @description=MadeUp1, MadeUp2",
    ],
)
def test_other_free_text_is_withheld(line):
    assert "MadeUp" not in withheld_line(line)


@pytest.mark.parametrize(
    "line",
    [
        SUDO + "crm resource move shop node2",
        SUDO + "pcs resource move shop node2 lifetime=PT1H",
        SUDO + "pcs property set maintenance-mode=true",
        SUDO + "crm_attribute --node n1 --name standby --update on",
        "notice: Setting gateway-seen[n1]: 1000 -> 0",
        "notice: Setting last-failure-db#start_0[n1]: (unset) -> 1767000000",
        "notice: Setting pgsql-status[n2]: HS:sync -> PRI",
        "error: the crm shell could not apply rc=1 to the cluster",
    ],
)
def test_what_a_diagnosis_needs_stays(line):
    assert withheld_line(line) == line


@pytest.mark.parametrize(
    ("value", "is_hidden"),
    [("Jw71qMadeUp", True), ("postgres15", False), ("operation", False), ("20270104", False)],
)
def test_another_log_loses_a_value_unless_it_is_a_name_word_or_number(value, is_hidden):
    command = f"Jan 04 10:00:00 n1 {SUDO}pcs resource update app licence={value}\n"
    result = (
        f"Jan 04 10:00:03 n1 crmd: Result of start operation for postgres15-ip on n1: {value}\n"
    )
    assert logged_values([command, result]) == ([value.encode()] if is_hidden else [])
