"""Reads and validates the keys in the TOML table of a workload."""

from __future__ import annotations

from typing import Any, NamedTuple

from hadoctor.generate.description import Description, FloatingIp
from hadoctor.generate.reading.addresses import AddressReader
from hadoctor.generate.reading.toml_positions import TomlPath
from hadoctor.generate.reading.values import TextFormat, Validator, dotted_path, format_value
from hadoctor.model.pacemaker.agents import agent


class WorkloadTable(NamedTuple):
    """The TOML table of a workload, with methods that read and validate its keys."""

    validator: Validator
    table: dict[str, Any]
    path: TomlPath
    """The TOML path of `table`."""
    address_reader: AddressReader
    """The reader for floating IPs, which remembers the addresses that are in use."""

    def allow_keys(self, *keys: str) -> None:
        """Reports every key of the table that is not in `keys`."""
        self.validator.check_keys(self.table, self.path, keys)

    def subtable(self, key: str) -> WorkloadTable:
        """Returns the nested table `key`."""
        path = (*self.path, key)
        return self._replace(table=self.validator.table(self.table.get(key, {}), path), path=path)

    def required(self, key: str, form: TextFormat) -> str:
        """Returns the value of a required key; empty after an error."""
        if self.table.get(key, "") == "":
            self.validator.report_key(
                self.path, f"[{dotted_path(self.path)}] needs '{key}': {form.expected}"
            )
        return self.validator.text(self.table, (*self.path, key), form, "")

    def port(self, key: str, default: int) -> int:
        return self.validator.number(self.table, (*self.path, key), 1, 65535, default) or default

    def address(self, name: str) -> FloatingIp | None:
        """Returns the floating IP that the table's keys describe, as a resource called `name`; None after
        an error."""
        return self.address_reader.read(self.table, self.path, name)

    def parameters(self, agent_name: str, fixed: dict[str, str], **defaults: str) -> dict[str, str]:
        """Returns the parameters of an OCF agent. The table's key `parameters` can add parameters and
        override `defaults`, but not `fixed`."""
        path = (*self.path, "parameters")
        configured = dict(self.validator.parameters(self.table.get("parameters", {}), path))
        metadata = agent(*agent_name.split(":"))
        assert metadata is not None, "workloads use known agents"
        self.validator.check_keys(configured, path, tuple(metadata.parameters))
        for name in configured.keys() & fixed.keys():
            self.validator.report_key(
                (*path, name), f"remove {name}: it follows from the other keys"
            )
        return {**fixed, **defaults, **configured}

    def require_nodes(self, cluster: Description, *, count_fits: bool, required_count: str) -> None:
        """Reports an error unless the number of nodes fits. `required_count` is that number in words."""
        if cluster.nodes and not count_fits:
            message = f"[{dotted_path(self.path)}] needs {required_count}, not {len(cluster.nodes)}"
            self.validator.report_key(self.path, message)

    def require_distribution(self, cluster: Description, names: tuple[str, ...]) -> None:
        if cluster.distribution not in names:
            self.validator.report_key(
                ("host", "distribution") if cluster.distribution else self.path,
                (
                    f"[{dotted_path(self.path)}] needs [host] distribution ="
                    f" {' or '.join(map(format_value, names))}"
                ),
            )
