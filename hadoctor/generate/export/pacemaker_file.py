"""Writes the Pacemaker configuration of a cluster, and checks that the text reads back as that
configuration."""

from __future__ import annotations

from hadoctor.generate.export.configuration import exported_configuration
from hadoctor.generate.export.crm_file import crm_statements, crm_text, updated_crm_text
from hadoctor.generate.export.nodes import ParsedCib, parse_cib
from hadoctor.generate.export.result import ClusterError
from hadoctor.generate.export.xml_file import updated_xml_text, xml_text
from hadoctor.model.cib.load import schema_version_of_cib
from hadoctor.model.cib.releases import newest_schema, schema_version_text
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.model.versions.drift import compare_cib
from hadoctor.model.versions.parts import ObjectKey
from hadoctor.phrase import listed
from hadoctor.source import Source


def pacemaker_text(
    cluster: ParsedCib, key: str, notation: str, previous: ParsedCib | None
) -> tuple[bytes, bool]:
    """Returns the text of the file, and whether it has lost the layout of the `previous` one. `key` is that
    of the cluster's stand-ins."""
    cib, targets = cluster.file.cib, cluster.file.targets
    assert cib is not None
    old = previous.model.configuration if previous else None
    configuration = exported_configuration(cluster.model, key, old)
    wanted = Pacemaker(configuration, cluster.model.target, notation="cib")
    changed = None
    if previous and _is_usable(previous, cluster):
        changed = _changed_objects(wanted, previous.model)
        if not changed:
            return previous.file.source.data, False

    updated = None
    if notation == "crm":
        schema = schema_version_of_cib(cib, targets) or schema_version_text(
            newest_schema(targets.pacemaker)
        )
        statements = crm_statements(configuration, targets.crmsh, schema)
        whole = crm_text(statements)
        if old and changed:
            updated = updated_crm_text(old, statements, changed)
    else:
        whole = xml_text(cib, configuration)
        if previous and old and changed:
            updated = updated_xml_text(previous.file.cib, old, cib, configuration, changed)

    def fault_of(data: bytes) -> str:
        written = parse_cib(Source("export", data), notation, targets)
        if written is None or not _is_usable(written, cluster):
            return "the file would be rejected"
        keys = _changed_objects(wanted, written.model)
        names = sorted(f"'{key.name or key.section}'" for key in keys)
        return f"{listed(names)} would change" if names else ""

    if updated is not None and not fault_of(updated):
        return updated, False
    if not (fault := fault_of(whole)):
        return whole, previous is not None
    if notation == "crm":
        raise ClusterError(
            f"crm text cannot express this configuration, because {fault}",
            "To export it as XML, run the command with 'show files cluster.xml'.",
        )
    raise ClusterError(f"cannot export this configuration, because {fault}")


def _is_usable(text: ParsedCib, cluster: ParsedCib) -> bool:
    """A cluster may have what hadoctor considers an error, such as a newer schema. XML then has it too."""
    is_excused = text.file.notation == "cib" and not cluster.file.accepted
    return text.model.is_fully_parsed and (text.file.accepted or is_excused)


def _changed_objects(wanted: Pacemaker, written: Pacemaker) -> set[ObjectKey]:
    # Both sides have their masks in the same places, so stars are compared like any other text.
    comparison = compare_cib(wanted, written, is_unmasked=True)
    return {difference.part.key for difference in comparison.differences}
