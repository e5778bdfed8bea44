"""A defect comes before a symptom that gives no reason, but only if it can have a part in it."""

from hadoctor.condition import Condition
from hadoctor.diagnosis.run import explain_report
from hadoctor.facts.node.measured_paths import OnPath
from hadoctor.facts.node.wording import evidence
from hadoctor.finding import Severity, guided
from hadoctor.report.cluster_board import document
from hadoctor.report.short_report import short_report
from hadoctor.thing import links, node
from tests.diagnosis.test_cause import found, tree

from .recorded import causes, diagnosed, recorded
from .test_board import text


def changed(reported, **fields):
    return reported._replace(finding=reported.finding._replace(**fields))


def edited(nodes, names, old, new):
    for name in names.split():
        conf = nodes[name]["texts"]["corosync.conf"]
        texts = nodes[name]["texts"] | {
            "corosync.conf": conf | {"text": conf["text"].replace(old, new)}
        }
        nodes[name] = nodes[name] | {"texts": texts}
    return nodes


def versions(low, high, nodes):
    edited(nodes, low, "version: 2", "version: 2\nconfig_version: 4")
    return edited(nodes, high, "version: 2", "version: 2\nconfig_version: 5")


def test_an_older_file_is_why_corosync_is_down():
    nodes = versions("n3", "n1 n2", recorded("stopped-with-cib"))
    assert causes(diagnosed(nodes))[0] == "CLU003 n3"


def test_a_newer_file_is_not():
    nodes = versions("n1 n2", "n3", recorded("stopped-with-cib"))
    assert causes(diagnosed(nodes))[0] == "RUN017 n3"


def with_other_key(name):
    nodes = recorded("stopped-with-cib")
    facts = nodes[name]["facts"]
    key = recorded("other-key")["n3"]["facts"]["Authkey"]
    return diagnosed(nodes | {name: nodes[name] | {"facts": facts | {"Authkey": key}}})


def test_what_would_keep_a_stopped_node_out_comes_first():
    diagnosis = with_other_key("n3")
    assert causes(diagnosis) == ["CLU002 n3", "RUN017 n3", "FEN001 n1 n2 n3"]
    shown = text(document(diagnosis, short_report(diagnosis), 80))
    assert shown.index("error CLU002") < shown.index("error RUN017")


def test_the_same_defect_on_another_node_does_not():
    assert causes(with_other_key("n2"))[0] == "RUN017 n3"


def test_a_doubtful_rule_comes_first_if_the_node_drops_the_packets():
    doubtful = changed(found("FW001", severity=Severity.WARNING), severity=Severity.WARNING)
    dropped = found("NET350", node("b"), *links(0))
    assert [code for code, _ in tree(dropped, found("SEC001"), doubtful)] == [
        "FW001",
        "NET350",
        "SEC001",
    ]


def test_a_defect_comes_before_the_loss_that_was_measured():
    lossy = changed(found("NET341", node("b"), *links(0), severity=Severity.ERROR), data=OnPath())
    defect = found("SYS026", node("c"))
    defect = changed(defect, causes=Condition.NODE_ABSENT)
    assert tree(lossy, defect, found("RUN029", node("c"), *links(0)))[0][0] == "SYS026"
    assert tree(lossy, found("QUO001"), found("RUN002", *links(1)))[0][0] == "NET341"


def test_the_node_that_several_others_have_trouble_with_is_blamed():
    diagnosis = diagnosed(recorded("healthy"), ["n3"])

    def blamed(*names):
        dropped = found("NET350", node("n3"), *links(0))
        every = [changed(dropped, at=evidence(f"{name}:packets", "x")) for name in names]
        report = explain_report(
            diagnosis.report._replace(findings=tuple(every)), diagnosis.snapshots
        )
        return report.causes[0].finding.on

    assert blamed("n1", "n2") == ("n3",)
    assert blamed("n1") == ("n1",)


def test_a_node_that_was_added_without_a_reload():
    nodes = recorded("cut-off")
    for name in ("n1", "n2"):
        facts = nodes[name]["facts"]
        keys = facts["RunningMap"]["keys"]
        keys = {key: value for key, value in keys.items() if "nodelist.node.2." not in key}
        facts = facts | {"RunningMap": facts["RunningMap"] | {"keys": keys}}
        nodes[name] = nodes[name] | {"facts": facts}
    first, *others = causes(diagnosed(nodes))
    assert first == "RUN061 n1 n2"
    assert not [one for one in others if one.startswith(("RUN029", "CLU022"))]


def test_a_node_that_misses_the_majority_is_the_one_that_dropped_out():
    diagnosis = diagnosed(recorded("healthy"))
    missing = changed(found("RUN029", node("n1"), node("n2")), at=evidence("n3:cmap", "x"))
    # Only whether the nodes were asked just now matters here.
    snapshots = diagnosis.snapshots._replace(ssh_results=(None,))
    (cause,) = explain_report(diagnosis.report._replace(findings=(missing,)), snapshots).causes
    assert (cause.finding.on, cause.finding.affects) == (("n3",), ("n1", "n2"))
    assert cause.finding.finding.fix.title.startswith("on n3: ")


def test_a_diagnosis_of_all_nodes_does_not_advise_another_one():
    diagnosis = diagnosed(recorded("healthy"))
    fix = guided("hadoctor diagnose --all", with_all_nodes="copy the file")
    symptom = changed(found("RUN350", node("n2")), fix=fix, at=evidence("n1:packets", "x"))
    report = explain_report(diagnosis.report._replace(findings=(symptom,)), diagnosis.snapshots)
    assert report.causes[0].finding.finding.fix.title == "copy the file"
