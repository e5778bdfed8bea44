"""All kinds of facts about a node, to save and load them."""

from __future__ import annotations

from hadoctor.facts.node.agents import InstalledAgents
from hadoctor.facts.node.arp import ArpAnswers
from hadoctor.facts.node.boot_firewall import BootFirewall
from hadoctor.facts.node.boot_mounts import BootMounts
from hadoctor.facts.node.carriers import Carriers
from hadoctor.facts.node.clock import Clock
from hadoctor.facts.node.cluster import ClusterState
from hadoctor.facts.node.cpu import CpuTime
from hadoctor.facts.node.discarded import DiscardedCibs
from hadoctor.facts.node.drbd import Drbd
from hadoctor.facts.node.fencing import FenceDevices, FenceHistory
from hadoctor.facts.node.files import Authkey, ClusterFiles
from hadoctor.facts.node.firewall import Firewall
from hadoctor.facts.node.firewall_units import FirewallUnits
from hadoctor.facts.node.gaps import Gaps
from hadoctor.facts.node.identity import Identity
from hadoctor.facts.node.ipsec import Ipsec
from hadoctor.facts.node.kernel import Confinement, Sysctls
from hadoctor.facts.node.links import KnetLinks, Ring, RingAddresses
from hadoctor.facts.node.log import Log, LogStorage
from hadoctor.facts.node.names import Names
from hadoctor.facts.node.netsetup import NetworkSetup
from hadoctor.facts.node.offset import ClockOffset
from hadoctor.facts.node.pings import Pings
from hadoctor.facts.node.power_key import PowerKey
from hadoctor.facts.node.qdevice import QdeviceState
from hadoctor.facts.node.qdiscs import Qdiscs
from hadoctor.facts.node.quorum import QuorumState
from hadoctor.facts.node.restarts import Restarts
from hadoctor.facts.node.routes import NetworkRoutes, Routes
from hadoctor.facts.node.running import RunningMap
from hadoctor.facts.node.sbd_disks import SbdDisks
from hadoctor.facts.node.service_binds import ServiceBinds
from hadoctor.facts.node.service_configs import ServiceConfigs
from hadoctor.facts.node.services import Services
from hadoctor.facts.node.sockets import Sockets
from hadoctor.facts.node.stack import Stack
from hadoctor.facts.node.storage import Memory, Storage
from hadoctor.facts.node.units import UnitFiles
from hadoctor.facts.node.upgrades import Upgrades
from hadoctor.facts.node.watchdogs import Softdog, Watchdogs

KINDS: tuple[type, ...] = (
    ArpAnswers,
    Authkey,
    BootFirewall,
    BootMounts,
    Carriers,
    Clock,
    ClockOffset,
    ClusterFiles,
    ClusterState,
    Confinement,
    CpuTime,
    DiscardedCibs,
    Drbd,
    FenceDevices,
    FenceHistory,
    Firewall,
    FirewallUnits,
    Gaps,
    Identity,
    InstalledAgents,
    Ipsec,
    KnetLinks,
    Log,
    LogStorage,
    Memory,
    Names,
    NetworkRoutes,
    NetworkSetup,
    Pings,
    PowerKey,
    QdeviceState,
    Qdiscs,
    QuorumState,
    Restarts,
    Ring,
    RingAddresses,
    Routes,
    RunningMap,
    SbdDisks,
    ServiceBinds,
    ServiceConfigs,
    Services,
    Sockets,
    Softdog,
    Stack,
    Storage,
    Sysctls,
    UnitFiles,
    Upgrades,
    Watchdogs,
)
