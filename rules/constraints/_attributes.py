"""The node attributes that the status section of a CIB shows."""

from hadoctor.facts import Unknown
from hadoctor.facts.kinds import PacemakerFile


def transient(file: PacemakerFile | Unknown) -> set[str]:
    cib = None if isinstance(file, Unknown) else file.cib
    status = None if cib is None else cib.first("status")
    return {
        part.get("name") or ""
        for state in (status.all("node_state") if status is not None else ())
        for attributes in state.all("transient_attributes")
        for part in attributes.walk()
        if part.tag == "nvpair"
    }
