"""The node attributes that the status section of a CIB shows."""

from hadoctor.facts import Unknown
from hadoctor.facts.pacemaker_file import PacemakerFile


def transient_attribute_names(file: PacemakerFile | Unknown) -> set[str]:
    """Returns the names of the transient node attributes of all nodes."""
    cib = None if isinstance(file, Unknown) else file.cib
    status = None if cib is None else cib.first("status")
    if status is None:
        return set()
    return {
        element.get("name") or ""
        for state in status.all("node_state")
        for attributes in state.all("transient_attributes")
        for element in attributes.walk()
        if element.tag == "nvpair"
    }
