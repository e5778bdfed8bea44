"""Defines the facts about how the HANA databases of the cluster report the state of their replication."""

from __future__ import annotations

from typing import NamedTuple

from hadoctor.facts.compared import NOT_COMPARED, SymptomTopic, compared
from hadoctor.facts.stored_names import stored_as


@compared("hook {provider}", path="folder", missing="script missing")
class HanaHook(NamedTuple):
    """A section `[ha_dr_provider_…]` of global.ini."""

    provider: str
    path: str = ""
    missing: bool = False
    """Whether its script certainly does not exist."""

    @property
    def script(self) -> str:
        return f"{self.path.rstrip('/')}/{self.provider}.py"


@compared(
    "HANA {sid}",
    refused_commands="sudo refuses {}",
    why_hooks_unknown=NOT_COMPARED,
    why_sudo_unknown=NOT_COMPARED,
)
@stored_as(refused_commands="refused", why_hooks_unknown="unread", why_sudo_unknown="unasked")
class HanaDatabase(NamedTuple):
    """A HANA database. `sid` is its SAP system ID."""

    sid: str
    hooks: tuple[HanaHook, ...] | None = ()
    refused_commands: tuple[str, ...] | None = ()
    """The commands of the replication hook that sudo does not allow without a password."""
    why_hooks_unknown: str = ""
    """Why global.ini could not be read, if `hooks` is None."""
    why_sudo_unknown: str = ""
    """Why sudo could not be queried, if `refused_commands` is None."""

    @property
    def user(self) -> str:
        return f"{self.sid.lower()}adm"

    @property
    def global_ini_path(self) -> str:
        """Returns the path of the database's global.ini."""
        return f"/usr/sap/{self.sid}/SYS/global/hdb/custom/config/global.ini"


@compared(topic=SymptomTopic.RESOURCES)
class HanaDatabases(NamedTuple):
    """The HANA databases that have a cluster resource."""

    databases: tuple[HanaDatabase, ...] = ()
