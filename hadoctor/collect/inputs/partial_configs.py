"""Marks a Pacemaker configuration as incomplete, so that the rules do not report what may be defined
elsewhere.

A crm text is a whole configuration if it has nodes, or both resources and cluster properties. Commands of
pcs are one if they have resources and one `cluster setup`, or are a plain list with resources and
properties. If pcs commands set no properties, hadoctor does not report missing fence devices.

Even a file that the user names can be a fragment for an existing cluster. A numbered script such as
`02-resources.sh` is one, and so is a script next to another script that adds resources. In a fragment,
missing fence devices and constraints are not reported, and undefined names are listed as not checked.
"""

from __future__ import annotations

import os
import re
from glob import escape

from hadoctor.collect.inputs.embedded import YAML
from hadoctor.collect.inputs.notations import NOTATIONS
from hadoctor.collect.inputs.other_scripts import other_scripts
from hadoctor.facts import Unknown
from hadoctor.facts.pacemaker_file import PacemakerFile
from hadoctor.facts.script_commands import may_create_any_name, without_clone_suffix
from hadoctor.facts.subject import Subject
from hadoctor.facts.templates import Template
from hadoctor.model.pacemaker.pacemaker import HiddenParts, Pacemaker
from hadoctor.syntax.element import Element


def as_fragment(file: PacemakerFile, configuration: Element) -> PacemakerFile:
    """Returns `file` without the errors that arise only if the text is loaded into an empty cluster:
    references to names that may be defined there."""
    elsewhere = tuple(refusal.at for refusal in file.refusals if refusal.may_exist_in_cluster)
    if not elsewhere:
        return file
    # A group or clone whose members are all defined elsewhere is empty here, which is no error either.
    emptied = {
        element.span
        for element in configuration.walk()
        if NOTATIONS[file.notation].is_commands
        and element.tag in ("group", "clone", "master")
        and not any(element.all("primitive", "group"))
    }
    remaining = tuple(
        refusal
        for refusal in file.refusals
        if not refusal.may_exist_in_cluster and refusal.at not in emptied
    )
    accepted = not any(refusal.rejects_configuration for refusal in remaining)
    return file._replace(refusals=remaining, accepted=accepted, undefined_names=elsewhere)


def as_partial(subject: Subject, *, hides_statements: bool = False) -> Subject:
    """Returns the subject with its configuration marked as partial, so that what is missing may be added
    later, as in a guide that shows the state after some steps. `hides_statements` says that not even
    its constraints need be complete."""
    # A template has several readings, each filled in with sample values, and perhaps a subject in which its
    # placeholders are taken literally. All of them are marked.
    if isinstance(template := subject.facts.get(Template), Template):
        readings = tuple(
            reading._replace(subject=as_partial(reading.subject, hides_statements=hides_statements))
            for reading in template.readings
        )
        template = template._replace(
            readings=readings,
            literal_subject=template.literal_subject and as_partial(template.literal_subject),
        )
        return subject._replace(facts=subject.facts.with_({Template: template}))
    pacemaker = subject.facts.get(Pacemaker)
    if not isinstance(pacemaker, Pacemaker) or (pacemaker.is_partial and not hides_statements):
        return subject
    hidden = pacemaker.hidden_parts
    part = Pacemaker(
        pacemaker.configuration,
        pacemaker.target,
        notation=pacemaker.notation,
        is_partial=True,
        is_fully_parsed=pacemaker.is_fully_parsed,
        has_legacy_schema=pacemaker.has_legacy_schema,
        hidden_parts=hidden | HiddenParts.STATEMENTS if hides_statements else hidden,
    )
    return subject._replace(facts=subject.facts.with_({Pacemaker: part}))


_DEFINES = r"\bpcs (?:-f \S+ )?(?:(?:resource|stonith) create|constraint (?:order|colocation) \w)"
_DEFINING_MODULE = r"\b(?:pcs|pacemaker)_(?:resource|stonith|constraint)\w*:"
_SCRIPTS = (".sh", ".bash", ".pcs")
_MAX_SCRIPTS = 100


def partial_if_continued(subject: Subject, folder: str) -> Subject:
    """Returns the subject of a script, marked as partial if another script in its folder adds to a
    cluster."""
    pacemaker, file = subject.facts.get(Pacemaker), subject.facts.get(PacemakerFile)
    if isinstance(pacemaker, Unknown) or isinstance(file, Unknown) or pacemaker.is_partial:
        return subject
    suffixes = (*_SCRIPTS, *YAML) if file.source.name.endswith(YAML) else _SCRIPTS
    others = other_scripts(os.path.join(escape(folder), "*"), file.source, suffixes, _MAX_SCRIPTS)
    has_own_setup = bool(file.written_confs)
    additions = [code for code in others if _adds_to_cluster(code, has_own_setup=has_own_setup)]
    if not additions:
        return subject
    part = as_fragment(file, pacemaker.configuration)
    names = [without_clone_suffix(at.text) for at in part.undefined_names]
    if has_own_setup and not any(_may_create(code, names) for code in additions):
        part = file
    return as_partial(
        subject._replace(facts=subject.facts.with_({PacemakerFile: part})), hides_statements=True
    )


def _may_create(code: str, names: list[str]) -> bool:
    has_module = re.search(_DEFINING_MODULE, code) is not None
    return has_module or may_create_any_name(code) or any(name in code for name in names)


def _adds_to_cluster(code: str, *, has_own_setup: bool) -> bool:
    """Returns whether a script defines something, but is not the configuration of another cluster.

    It is for another cluster if it sets one up. If the script being checked has no `cluster setup`,
    the script in `code` also counts as another cluster's if it has both properties and
    resources."""
    if "cluster setup" in code or (
        not has_own_setup and "property set" in code and "resource create" in code
    ):
        return False
    return re.search(f"{_DEFINES}|{_DEFINING_MODULE}", code) is not None
