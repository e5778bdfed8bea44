"""Several files in one run: which ones belong to one cluster, and where they disagree."""

from __future__ import annotations

import io
import json
from importlib import resources
from pathlib import Path

import pytest
from jsonschema import Draft202012Validator

import hadoctor
from hadoctor.collect.inputs.files import subjects_at_paths
from hadoctor.engine.pipeline import run
from hadoctor.engine.registry import select_rules
from hadoctor.engine.settings import Settings
from hadoctor.facts.conf_fleet import Fleet
from hadoctor.facts.subject import COROSYNC, FLEET
from hadoctor.finding import Severity
from hadoctor.model.corosync import Corosync
from hadoctor.report import human
from hadoctor.report import json as as_json
from hadoctor.report.fold import fold
from hadoctor.source import Source
from hadoctor.syntax.corosync import parse
from hadoctor.target import COROSYNC_TARGETS, DEFAULT_TARGETS
from tests.rules.fleets import (
    NET,
    NODE,
    SHOP,
    TEXT,
    WEB,
    conf,
    differences,
    found,
    report_on,
    summary,
)


def test_a_file_without_its_nodelist_is_not_another_cluster() -> None:
    whole = conf("shop", "10.0.0.1", "10.0.0.2", totem="transport: udp")
    report = report_on(whole, conf("shop", totem="transport: udp"))
    assert {code for code, _, _ in found(report)} == {"CLU001"}


@pytest.mark.parametrize(("folder", "compared"), [("nodes", True), ("conf_templates", False)])
def test_the_files_in_a_folder_of_templates_are_alternatives(tmp_path, folder, compared) -> None:
    (tmp_path / folder).mkdir()
    files = [tmp_path / folder / f"{token}.conf" for token in (3000, 5000)]
    for file in files:
        file.write_text(conf("shop", "10.0.0.1", "10.0.0.2", totem=f"token: {file.stem}"))
    assert bool(found(hadoctor.check(str(tmp_path)))) == compared
    assert found(hadoctor.check([str(file) for file in files]))


def test_one_file_is_no_fleet() -> None:
    report = report_on(SHOP)
    assert report.clusters == ()
    assert not {s.code for s in report.skipped} & {"CLU001", "CLU003", "CLU014"}
    assert " cluster" not in summary(report)


@pytest.mark.parametrize("code", ["TOT010", "COR031"])
def test_codes_from_before_the_split_still_count(code: str) -> None:
    """Both used to be rules about one file and about several."""
    texts = [conf("ha", f"10.0.{n}.1", prefix=f"n{n}x", quorum=NET) for n in (0, 1)]
    texts[1] = texts[1].replace("cluster_name", f"# hadoctor: ignore[{code}] known\n cluster_name")
    if code == "TOT010":
        texts = [text.replace("version: 2", "version: 2\n transport: udp") for text in texts]
    report = report_on(*texts)
    assert report.suppressed == 1
    assert not report.unused
    selected = select_rules([code])
    assert len(selected.names(FLEET)) == len(selected.names(COROSYNC)) == 1


def test_a_broken_file_alone_skips_no_rule_for_several() -> None:
    report = report_on("totem {\n")
    assert "TOT010" in {s.code for s in report.skipped}
    assert not any(s.code.startswith("CLU") for s in report.skipped)


def test_nothing_is_skipped_for_the_fleet() -> None:
    alone = [*report_on(SHOP).skipped, *report_on(WEB).skipped]
    assert len(report_on(SHOP, WEB).skipped) == len(alone)


def test_two_sound_clusters() -> None:
    report = report_on(SHOP, WEB)
    assert not found(report)
    assert [c.name for c in report.clusters] == ["shop", "web"]
    assert "2 files, 2 clusters" in summary(report)


@pytest.mark.parametrize(("name", "prefix"), [("debian", "web"), ("shop", "node")])
def test_the_names_of_an_example_do_not_make_one_cluster(name: str, prefix: str) -> None:
    one, other = (conf(name, f"10.0.{n}.1", f"10.0.{n}.2", prefix=prefix) for n in (0, 1))
    assert [code for code, _, _ in found(report_on(one, other))] == ["CLU016"]
    by_name = conf(name, f"{prefix}1", f"{prefix}2", prefix=prefix)
    assert len(report_on(by_name, one).clusters) == 1


def test_one_cluster_copied_to_two_nodes() -> None:
    copy = "# node 2\n" + SHOP.replace("quorum {", "logging {\n    debug: off\n}\nquorum {")
    report = report_on(SHOP, copy, WEB)
    assert not found(report)
    assert [(c.name, len(c.files)) for c in report.clusters] == [("shop", 2), ("web", 1)]
    assert "3 files, 2 clusters" in summary(report)


@pytest.mark.slow
def test_a_thousand_clusters(tmp_path: Path) -> None:
    for number in range(1000):
        place = tmp_path / f"c{number:03}"
        place.mkdir()
        text = conf(f"c{number}", f"10.1.{number // 250}.{number % 250 + 1}")
        (place / "corosync.conf").write_text(text)
    (tmp_path / "c500" / "corosync.conf").write_text(conf("c500", "10.1.0.8"))
    report = run(subjects_at_paths([str(tmp_path)], DEFAULT_TARGETS), select_rules())
    assert not report.broken
    assert len(report.clusters) == 1000
    assert [code for code, _, _ in found(report)] == ["CLU014"]
    assert found(report)[0][1:] == (
        f"{tmp_path}/c500/corosync.conf",
        [f"{tmp_path}/c007/corosync.conf"],
    )


@pytest.mark.slow
def test_a_thousand_clusters_that_share_everything() -> None:
    texts = [conf(f"c{n}", "10.0.0.1", prefix="node") for n in range(1000)]
    report = report_on(*texts)
    assert [r.severity for r in report.findings if r.code == "CLU014"] == [Severity.ERROR] * 999


@pytest.mark.parametrize(
    ("one", "two", "said"),
    [
        ("token: 5000", "token: 4000", {"totem.token", "4000", "5000"}),
        ("token: 5000", "", {"totem.token", "5000"}),
        ("", "token: 5000", {"totem.token", "5000"}),
        ("crypto_cipher: aes256\n crypto_hash: sha256", "", {"totem.crypto_cipher", "aes256"}),
    ],
)
def test_files_of_one_cluster_that_differ(one: str, two: str, said: set[str]) -> None:
    report = report_on(
        conf("shop", "10.0.0.1", totem=one), conf("shop", "10.0.0.1", totem=two), WEB
    )
    assert differences(report)[0] == said | {"0/corosync.conf"}
    notes = ["0/corosync.conf", *["1/corosync.conf"] * one.count("\n")]
    assert found(report, "CLU001")[0] == ("CLU001", "1/corosync.conf", notes)


@pytest.mark.parametrize(
    ("one", "two"),
    [
        ("transport: knet", ""),
        ("token: 3000", ""),
        ("interface {\n linknumber: 0\n mcastport: 5405\n }", ""),
        ("interface {\n linknumber: 0\n bindnetaddr: 10.0.0.1\n }", ""),
        ("secauth: on", "crypto_cipher: aes256\n crypto_hash: sha1"),
        ("keyfile: /etc/a", "keyfile: /etc/b"),
        ("tokn: 5", ""),
        ("interface {\n linknumber: 0\n broadcast: 1\n }", ""),
    ],
)
def test_the_same_said_otherwise(one: str, two: str) -> None:
    if "secauth" in one:
        pair = [conf("shop", "10.0.0.1", totem=t) for t in (one, two)]
        ours = [
            Corosync(
                parse(Source("x", t.encode()), COROSYNC_TARGETS["3.1"]), COROSYNC_TARGETS["3.1"]
            )
            for t in pair
        ]
        two = f"crypto_cipher: {ours[0].crypto.cipher}\n crypto_hash: {ours[0].crypto.hash}"
    texts = [conf("shop", "10.0.0.1", totem=t) for t in (one, two)]
    assert not found(report_on(*texts), "CLU001")


def test_people_see_only_the_decisive_difference() -> None:
    one, two = (
        conf("shop", "10.0.0.1", totem=f"config_version: {n}\n token: {n}000\n transport: {how}")
        for n, how in ((6, "knet"), (5, "udpu"))
    )
    every = [r for r in report_on(one, two).findings if r.code in ("CLU001", "CLU003")]
    (shown,) = fold(every)
    assert shown.reported.finding.message.startswith("totem.transport is 'udpu'")
    assert shown.reported.finding.notes[1].text == "token is '6000' in the other file"
    assert [r.code for r in shown.covered] == ["CLU003", "CLU001"]


def test_what_most_files_say_is_taken_for_right() -> None:
    odd, *rest = (conf("shop", "10.0.0.1", totem=f"token: {t}") for t in (1500, 5000, 5000))
    assert found(report_on(odd, *rest)) == [("CLU001", "0/corosync.conf", ["1/corosync.conf"])]


def test_another_list_of_nodes() -> None:
    report = report_on(SHOP, conf("shop", "10.0.0.1", "10.0.0.2", "10.0.0.3"))
    assert differences(report) == [{"shop3", "0/corosync.conf"}]


def test_a_key_that_differs_for_many_nodes_is_one_finding() -> None:
    report = report_on(SHOP, SHOP.replace("10.0.0.", "10.9.0."))
    assert differences(report) == [
        {"nodelist.node.ring0_addr", "shop1", "10.9.0.1", "10.0.0.1", "0/corosync.conf"}
    ]


def test_two_node() -> None:
    texts = [
        conf("shop", "10.0.0.1", "10.0.0.2", quorum=q) for q in ("", "two_node: 0", "two_node: 1")
    ]
    assert not found(report_on(*texts[:2]), "CLU001")
    assert found(report_on(*texts[1:]), "CLU001")


def test_another_name_of_a_node() -> None:
    report = report_on(SHOP, SHOP.replace("shop2", "other"))
    assert differences(report) == [{"nodelist.node.name", "shop2", "other", "0/corosync.conf"}]


def test_a_node_without_a_name() -> None:
    report = report_on(SHOP, SHOP.replace("name: shop2", ""))
    assert differences(report) == [{"nodelist.node.name", "shop2", "0/corosync.conf"}]


def test_order_of_nodes_does_not_count() -> None:
    first, second = (NODE.format(f"10.0.0.{n}", f"shop{n}", n) for n in (1, 2))
    head = {"name": "cluster_name: shop", "totem": "", "quorum": ""}
    texts = [TEXT.format(nodes=f"{a}\n{b}", **head) for a, b in ((first, second), (second, first))]
    assert not found(report_on(*texts))


def test_the_key_is_never_said() -> None:
    texts = [conf("shop", "10.0.0.1", totem=f"key: geheim{n}") for n in (1, 2)]
    report = report_on(*texts)
    assert found(report, "CLU001")
    for render in (human.render, as_json.render_json):
        stream = io.StringIO()
        render(report, stream)
        assert "geheim" not in stream.getvalue()


def test_versions() -> None:
    texts = [conf("shop", "10.0.0.1", totem=f"config_version: {v}") for v in (7, 8, 8)]
    none = conf("shop", "10.0.0.1")
    assert found(report_on(*texts, none)) == [("CLU003", "0/corosync.conf", ["1/corosync.conf"])]


def test_files_without_names_are_told_apart_by_their_addresses() -> None:
    texts = [conf("", a, prefix="node") for a in ("10.0.0.1", "10.0.0.1", "10.0.0.2", "127.0.0.1")]
    assert [len(c.files) for c in report_on(*texts).clusters] == [2, 1, 1]


def test_the_same_cluster_after_a_change_of_nodes() -> None:
    fleet = Fleet(
        Corosync(
            parse(Source(name, text.encode()), COROSYNC_TARGETS["3.1"]), COROSYNC_TARGETS["3.1"]
        )
        for name, text in (
            ("a", SHOP),
            ("b", conf("shop", "10.0.0.2", "10.0.0.3", prefix="new")),
            ("c", conf("shop", "10.0.0.3", "10.0.0.4", prefix="newer")),
            ("d", conf("shop", "10.0.0.9", prefix="other")),
        )
    )
    assert [c.paths for c in fleet.clusters] == [("a", "b", "c"), ("d",)]


COMMENT = "# hadoctor: ignore[CLU014] another site\n        "


@pytest.mark.parametrize("number", [0, 1])
def test_a_comment_in_either_file_suppresses(number: int) -> None:
    texts = [conf("shop", "10.0.0.1"), conf("web", "10.0.0.1")]
    texts[number] = texts[number].replace("ring0_addr", COMMENT + "ring0_addr")
    report = report_on(*texts)
    assert not found(report)
    assert report.suppressed == 1
    assert not report.unused


def test_a_comment_for_nothing_is_reported() -> None:
    report = report_on(SHOP.replace("ring0_addr", COMMENT + "ring0_addr", 1), WEB)
    assert [u.why for u in report.unused] == ["unused suppression"]


def test_settings_ignore_for_a_file() -> None:
    texts = conf("shop", "10.0.0.1"), conf("web", "10.0.0.1")
    for pattern, hits in (("0/*", 0), ("1/*", 0), ("2/*", 1)):
        report = report_on(*texts, settings=Settings(per_file_ignores={pattern: ("CLU",)}))
        assert len(found(report)) == hits


def test_json() -> None:
    schema = json.loads(
        resources.files("hadoctor.report").joinpath("report-v1.schema.json").read_text()
    )
    for texts, clusters in (
        ((SHOP,), None),
        (
            (SHOP, conf("", "10.0.0.7")),
            [
                {"name": "shop", "files": ["0/corosync.conf"]},
                {"name": None, "files": ["1/corosync.conf"]},
            ],
        ),
    ):
        stream = io.StringIO()
        as_json.render_json(report_on(*texts), stream)
        data = json.loads(stream.getvalue())
        Draft202012Validator(schema).validate(data)
        assert data.get("clusters") == clusters


def test_both_places_are_framed() -> None:
    stream = io.StringIO()
    human.render(report_on(conf("shop", "10.0.0.1"), conf("web", "10.0.0.1")), stream)
    text = stream.getvalue()
    assert "1/corosync.conf:8:21: warning CLU014 '10.0.0.1' of cluster 'web'" in text
    assert "┆ 0/corosync.conf" in text
