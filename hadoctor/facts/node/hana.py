"""How the HANA databases of the cluster report the state of their replication."""

from __future__ import annotations

from typing import NamedTuple

from hadoctor.facts.compared import VARYING, Topic, compared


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


@compared("HANA {sid}", refused="sudo refuses {}", unread=VARYING, unasked=VARYING)
class HanaDatabase(NamedTuple):
    sid: str
    hooks: tuple[HanaHook, ...] | None = ()
    refused: tuple[str, ...] | None = ()
    """The commands of the replication hook that sudo does not allow without a password."""
    unread: str = ""
    """Why `hooks` is None."""
    unasked: str = ""
    """Why `refused` is None."""

    @property
    def user(self) -> str:
        return f"{self.sid.lower()}adm"

    @property
    def settings(self) -> str:
        return f"/usr/sap/{self.sid}/SYS/global/hdb/custom/config/global.ini"


@compared(topic=Topic.RESOURCES)
class HanaDatabases(NamedTuple):
    """Those that have a resource."""

    databases: tuple[HanaDatabase, ...] = ()
