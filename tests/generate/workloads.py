"""The example descriptions of workloads, moved to each platform."""

from pathlib import Path

from hadoctor.generate.reading.cluster import read_description
from hadoctor.generate.toml_text import to_toml
from hadoctor.util.toml import tomllib

EXAMPLES = Path(__file__).parents[2] / "fixtures" / "descriptions"
KINDS = ("hana", "hana-classic", "s4hana", "sqlserver", "drbd_postgresql")
PLATFORMS = ("none", "azure", "aws", "gcp")
FENCING = {
    "azure": {"agent": "fence_azure_arm", "parameters": {"msi": True, "resourceGroup": "db"}},
    "aws": {"agent": "fence_aws", "parameters": {"region": "eu-west-1"}},
    "gcp": {"agent": "fence_gce", "parameters": {"project": "db", "zone": "europe-west1-b"}},
}


def text(kind, platform="none", **tables):
    name, _, agents = kind.partition("-")
    data = tomllib.loads((EXAMPLES / f"{name}.toml").read_text()) | tables
    own = data[name]
    if agents:
        own["agents"] = agents
        if data["host"]["distribution"] == "suse":
            data["host"] = {**data["host"], "distribution": "sles15"}
    if data["host"]["distribution"] != "debian":
        own.pop("version", None)
    if platform != "none":
        plugs = {node["name"]: {"plug": f"i-{n}"} for n, node in enumerate(data["nodes"])}
        data["fencing"] = {**FENCING[platform], "nodes": plugs}
        for n, address in enumerate([own["ascs"], own["ers"]] if name == "s4hana" else [own]):
            address["nic"] = "eth0"
            if platform == "aws":
                address.update(ip=f"192.168.7.{n + 1}", routing_table="rtb-0a1b2c3d")
            else:
                address["probe_port"] = 62500 + n
    return to_toml(data)


def described(kind, platform="none", **tables):
    return read_description(text(kind, platform, **tables))
