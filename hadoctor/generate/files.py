"""Generates all files of a cluster, and checks them with hadoctor's rules before they are written."""

from __future__ import annotations

import os
import tempfile
from collections.abc import Iterable, Mapping
from typing import NamedTuple

from hadoctor.collect.inputs.corosync import corosync_subject
from hadoctor.finding import Reported
from hadoctor.generate.choices import Choice, choices
from hadoctor.generate.corosync_conf import corosync_conf
from hadoctor.generate.crm_script import crm_script
from hadoctor.generate.description import Description
from hadoctor.generate.firewall import firewall_files
from hadoctor.generate.host_files import chrony_conf, hosts_file
from hadoctor.generate.install_script import install_script
from hadoctor.generate.pcs_script import pcs_commands
from hadoctor.generate.readme import readme
from hadoctor.generate.site_requests import services_toml
from hadoctor.generate.toml_text import to_toml
from hadoctor.model.corosync import Corosync
from hadoctor.model.pacemaker.services import CATALOGUE_NAME
from hadoctor.source import Source
from hadoctor.target import Targets
from hadoctor.util.formats import SETTINGS


class Generated(NamedTuple):
    files: dict[str, bytes]
    """File content by file name."""
    accepted_findings: tuple[Reported, ...]
    """Findings that the description or --allow has accepted; a comment in the file mentions each."""
    blocking_findings: tuple[Reported, ...]
    """All other findings. If there are any, nothing may be written."""
    check_errors: tuple[str, ...] = ()
    """Why the files could not be checked."""


def generate(cluster: Description, allow: Iterable[str] = ()) -> Generated:
    """Generates and checks the files of a cluster. `allow` has the codes of the rules to ignore.

    The files are checked twice. The first check finds the accepted findings, for which suppression comments
    are then added. Whatever the second check still finds prevents writing the files. A finding is accepted
    if `allow` has its code, or if it follows from a deliberate choice such as a cluster without fencing."""
    allowed = frozenset(allow)
    deliberate_choices = tuple(choices(cluster))
    accepted_codes = frozenset().union(*(choice.codes for choice in deliberate_choices))
    texts = _generate_texts(cluster)
    first_check = check_files(_encode_files(texts), cluster.targets)
    # A finding for which the daemon rejects the file does not count as a deliberate choice; only
    # --allow accepts it.
    accepted = tuple(
        reported
        for reported in first_check.findings
        if reported.code in allowed
        or (reported.code in accepted_codes and reported.finding.blocks is None)
    )
    final_texts = _add_suppressions(texts, accepted, deliberate_choices)
    final_texts["README.md"] = readme(
        cluster,
        deliberate_choices,
        [reported for reported in accepted if reported.code in allowed],
        _codes_expected_on_nodes(accepted),
    )
    final_check = check_files(_encode_files(final_texts), cluster.targets)
    return Generated(_encode_files(final_texts), accepted, final_check.findings, final_check.errors)


def _codes_expected_on_nodes(accepted: tuple[Reported, ...]) -> list[str]:
    """Returns the codes of the accepted findings in cluster.crm. `diagnose` will still report them, because
    suppression comments in that file have no effect on the running cluster."""
    return sorted(
        {
            reported.code
            for reported in accepted
            if reported.finding.at.source.name.endswith("cluster.crm")
        }
    )


def _encode_files(texts: dict[str, str]) -> dict[str, bytes]:
    return {name: text.encode() for name, text in texts.items()}


def _generate_texts(cluster: Description) -> dict[str, str]:
    conf = corosync_conf(cluster)
    # Parses the generated corosync.conf, from which the firewall rules take their ports and addresses.
    corosync = corosync_subject(
        Source("corosync.conf", conf.encode()), cluster.targets.corosync
    ).facts.get(Corosync)
    assert isinstance(corosync, Corosync), "our own braces match"
    texts = {
        "corosync.conf": conf,
        "cluster.crm": crm_script(cluster),
        "cluster.pcs.sh": pcs_commands(cluster),
        "hosts": hosts_file(cluster),
        **firewall_files(cluster, corosync),
    }
    if cluster.time_service == "chrony" and cluster.time_servers:
        texts["chrony.conf"] = chrony_conf(cluster)
    if requests := services_toml(cluster):
        texts[CATALOGUE_NAME] = requests
    if cluster.corosync_2:
        texts["hadoctor.toml"] = _hadoctor_toml(cluster)
    for node in cluster.nodes:
        texts[f"install-{node.name}.sh"] = install_script(cluster, node)
    return texts


def _hadoctor_toml(cluster: Description) -> str:
    """Returns a hadoctor.toml with the corosync release. Without it, `hadoctor check` would also report
    what corosync 3 rejects."""
    return to_toml({"target": {"corosync": cluster.targets.corosync.name}}, SETTINGS)


def _add_suppressions(
    texts: dict[str, str], accepted: tuple[Reported, ...], deliberate_choices: tuple[Choice, ...]
) -> dict[str, str]:
    """Adds comments about deliberate choices to the files, which also silence the rules."""
    final_texts = dict(texts)
    for name in ("corosync.conf", "cluster.crm"):
        file_codes = {
            reported.code for reported in accepted if reported.finding.at.source.name.endswith(name)
        }
        # If several choices have the same code, the first one wins. A code without a choice comes from
        # --allow. Its comment does not name that option, as the crm shell crashes on two dashes in a
        # comment.
        setting_by_code = {
            code: choice.setting for choice in reversed(deliberate_choices) for code in choice.codes
        }
        reasons: dict[str, list[str]] = {}
        # Groups the codes by reason, for one comment each.
        for code in sorted(file_codes):
            reasons.setdefault(setting_by_code.get(code, "on the command line"), []).append(code)
        lines = [
            f"# hadoctor: ignore-file[{', '.join(codes)}] chosen: {reason}\n"
            for reason, codes in reasons.items()
        ]
        final_texts[name] = "".join(lines) + texts[name]
    return final_texts


class FileCheck(NamedTuple):
    """The findings in the generated files, and the errors that prevented a check."""

    findings: tuple[Reported, ...]
    errors: tuple[str, ...] = ()
    """Why files could not be read, or rules failed to run."""


def check_files(files: Mapping[str, bytes], targets: Targets) -> FileCheck:
    """Returns what `hadoctor check` reports for the files. Only comments in the files can suppress
    findings; any hadoctor.toml is ignored."""
    from hadoctor.collect.inputs.files import subjects_at_paths
    from hadoctor.engine.pipeline import run
    from hadoctor.engine.registry import select_rules

    with tempfile.TemporaryDirectory(prefix="hadoctor-") as folder:
        # The pcs script is derived from cluster.crm, and would only repeat its findings.
        for name in files.keys() - {"cluster.pcs.sh"}:
            with open(os.path.join(folder, name), "wb") as stream:
                stream.write(files[name])
        report = run(subjects_at_paths([folder], targets), select_rules((), ()), targets)
    unread = tuple(f"{unreadable.path}: {unreadable.error}" for unreadable in report.unreadable)
    broken = tuple(f"{failure.code}: {failure.error}" for failure in report.broken)
    return FileCheck(report.findings, (*unread, *broken))
