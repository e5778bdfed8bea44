"""Random commands that change resources. Most of them fit the commands before them."""

import random

AGENTS = {
    "ocf:heartbeat:Dummy": ["state=/run/{}", "'fake=a b'"],
    "ocf:pacemaker:Stateful": ["state=/run/{}", "notify_delay=2"],
    "HealthCPU": ["yellow_limit=30", "red_limit=", "state=/run/{}"],
    "ocf:pacemaker:Dummy": ["fake={}", "op_sleep=1"],
}
OPERATIONS = [
    "monitor interval=7s",
    "monitor timeout=31s on-fail=restart",
    "monitor interval=5min OCF_CHECK_LEVEL=10",
    "monitor interval=13s role=Promoted",
    "start timeout=50s",
    "stop interval=0 timeout=1min on-fail=block",
]
META = ["priority=2", "resource-stickiness=50", "target-role=Stopped", "is-managed=false"]
CLONE_META = ["clone-max=2", "interleave=true", "notify=true"]


class Script:
    def __init__(self, seed, release):
        self.random = random.Random(seed)
        self.release = release
        self.names = {kind: [] for kind in "rgcbfnt"}

    def new(self, kind):
        self.names[kind].append(f"{kind}{len(self.names[kind])}")
        return self.names[kind][-1]

    def old(self, kinds):
        return self.random.choice([n for kind in kinds for n in self.names[kind][-4:]] or ["none"])

    def some(self, words, least=0):
        return " ".join(self.random.sample(words, self.random.randint(least, 2)))

    def maybe(self, words, chance=0.3):
        return words if self.random.random() < chance else ""

    def one(self, *choices):
        return self.random.choice(choices)

    def group(self):
        return self.old("g") if self.names["g"] and self.random.random() < 0.7 else self.new("g")

    def beside(self):
        return self.maybe(f"{self.one('--before', '--after')} {self.old('r')}")

    def operations(self):
        return self.maybe(f"op {self.some(OPERATIONS, 1)}", 0.5)

    def meta(self):
        return self.maybe(f"meta {self.some(META, 1)}")

    def create(self):
        agent = self.one(*AGENTS)
        clone = "promotable" if "Stateful" in agent else "clone"
        future = "meta clone-max=2 --future" if self.release == "0.12" else "clone-max=3"
        where = self.one(
            lambda: "",
            lambda: f"--group {self.group()}",
            lambda: f"--group {self.group()} {self.beside()}",
            lambda: f"{clone} {self.new('c')} {self.some(CLONE_META)} {self.meta()}",
            lambda: f"{clone} {self.new('c')} {future}",
            lambda: clone,
            lambda: f"bundle {self.old('b')}" if self.names["b"] else "",
        )()
        name = self.new("r")
        return (
            f"resource create {name} {agent} {self.some(AGENTS[agent]).replace('{}', name)}"
            f" {self.operations()} {self.meta()} {where}"
            f" {self.maybe('--disabled', 0.2)} {self.maybe('--no-default-ops', 0.2)}"
        )

    def bundle(self):
        parts = ["network control-port=3121", "meta priority=1", "--disabled"]
        maps = ["port-map {}port=80", "storage-map {}source-dir=/a target-dir=/b"]
        verb = self.one("create", "update", "reset") if self.names["b"] else "create"
        if verb == "update":
            name = self.old("b")
            maps = [*(one.format("add ") for one in maps), f"port-map remove {name}-port-map-80"]
            changes = [*maps, "container replicas=2", "network add-host=true", "meta priority="]
            return f"resource bundle update {name} {self.some(changes, 1)}"
        head = (
            f"{self.new('b')} container podman"
            if verb == "create"
            else f"{self.old('b')} container"
        )
        rest = f"{parts[0]} {self.some([*parts[1:], *(one.format('') for one in maps)])}"
        return f"resource bundle {verb} {head} image=web {rest}"

    def device(self):
        if not self.names["f"] or self.random.random() < 0.3:
            name = self.new("f")
            return f"stonith create {name} fence_ipmilan ip={name} {self.meta()} --force"
        name = self.old("f")
        return "stonith " + self.one(
            f"update {name} lanplus=1 op monitor interval=2min --force",
            f"{self.one('enable', 'disable', 'delete')} {name}",
            f"meta {name} priority=1",
            f"op add {name} start timeout=30s",
        )

    def node(self):
        return (
            "cluster node "
            + self.one(
                lambda: f"add-remote {self.new('n')} {self.maybe('192.0.2.1')} {self.meta()}",
                lambda: f"add-guest {self.new('n')} {self.old('r')} {self.maybe('remote-port=99')}",
                lambda: f"{self.one('remove-remote', 'remove-guest')} {self.old('n')}",
            )()
        )

    def change(self):
        one, any_ = self.old("r"), self.old("rrgcb")
        return "resource " + self.one(
            f"update {one} {self.one('state=', 'state=/x', '')} {self.operations()} {self.meta()} --force",
            f"update {self.old('c')} {self.some(CLONE_META, 1)}",
            f"meta {any_} {self.some([*META, 'migration-threshold='], 1)}",
            f"{self.one('enable', 'disable')} {any_}",
            f"{self.one('manage', 'unmanage')} {any_} {self.maybe('--monitor', 0.5)}",
            f"op add {one} {self.one(*OPERATIONS)} --force",
            f"op remove {one} {self.one('start', 'monitor', 'monitor interval=7s')}",
            f"op delete {one}-stop-interval-0s",
            f"utilization {one} {self.some(['ram=4', 'cpu=1', 'disk='], 1)}",
        )

    def rearrange(self):
        return (
            "resource "
            + self.one(
                lambda: f"group add {self.group()} {self.old('r')} {self.beside()}",
                lambda: f"group remove {self.old('g')} {self.old('r')}",
                lambda: f"ungroup {self.old('g')}",
                lambda: (
                    f"clone {self.old('rg')} {self.maybe(self.new('c'))} {self.some(CLONE_META)}"
                ),
                lambda: f"promotable {self.old('rg')} --force",
                lambda: f"unclone {self.old('rgc')}",
                lambda: f"delete {self.old('rrgcb')} --force",
            )()
        )

    def refer(self):
        first, then = self.old("rgc"), self.old("rgc")
        return "constraint " + self.one(
            f"order {first} then {then}",
            f"location {first} prefers {self.old('n')}",
            f"colocation set {first} {then}",
        )

    def commands(self, count):
        kinds = [self.create, self.change, self.rearrange, self.refer]
        kinds += [self.bundle, self.device, self.node]
        chosen = self.random.choices(kinds, (5, 6, 6, 2, 2, 2, 1), k=count - 3)
        return [f"pcs {kind()}" for kind in (*[self.create] * 3, *chosen)]
