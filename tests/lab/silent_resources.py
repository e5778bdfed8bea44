"""Further silent failures: those of resources, constraints and fencing."""

from .silent_failures import DUMMY, FULL, PACEMAKER, Silent, configured, resource


def agent(change: str) -> str:
    used = resource('class="ocf" provider="heartbeat" type="Dummy2"')
    return f"sed '{change}' {DUMMY} > {DUMMY}2; chmod 755 {DUMMY}2; {used}"


RESOURCES = (
    Silent(
        "dependency-stopped",
        configured("primitive data Dummy meta target-role=Stopped", "order first data web"),
        "RES022",
        "'vip' and 'app' cannot run",
        PACEMAKER,
    ),
    Silent(
        "reacts-late",
        "crm_attribute -n transition-delay -v 1h; sleep 2;" + configured("primitive new Dummy"),
        "RUN048",
        "transition-delay is '1h'",
        PACEMAKER,
    ),
    Silent(
        "no-fence-device",
        "crm_attribute -n stonith-enabled -v true; sleep 2;" + configured("primitive new Dummy"),
        "FEN002",
        "RUN048",
        PACEMAKER | {"fencing": False},
    ),
    Silent(
        "pulled-two-ways",
        configured(
            "primitive a Dummy",
            "primitive b Dummy",
            "location not-1 a -inf: n1",
            "location not-2 b -inf: n2",
            "colocation both inf: a b",
        ),
        "RUN048",
        "'a' must run with 'b', which is running on n1",
        PACEMAKER,
    ),
    Silent(
        "opt-in-with-a-typo",
        configured(
            "property symmetric-cluster=false",
            "location home web 100: node1",
            "location f1 fence-n1 100: n2",
            "location f2 fence-n2 100: n1",
        ),
        "RUN048",
        "may only run on node1",
        PACEMAKER,
    ),
    Silent(
        "clone-without-instances",
        configured("primitive a Dummy", "clone c a meta clone-max=0", "colocation x inf: web c"),
        "RUN048",
        "clone-max=0",
        PACEMAKER,
    ),
    Silent(
        "too-few-instances",
        configured(
            "primitive a Dummy", "clone c a meta clone-min=3", "primitive b Dummy", "order x c b"
        ),
        "RUN048",
        "clone-min=3",
        PACEMAKER,
    ),
    Silent(
        "order-waits-for-promotion",
        configured(
            "primitive a Dummy", "clone c a", "primitive b Dummy", "order x c:promote b:start"
        ),
        "CON013",
        "RUN048",
        PACEMAKER,
    ),
    Silent(
        "agent-cannot-promote",
        configured("primitive a Dummy", "clone c a meta promotable=true"),
        "RES161",
        "RUN104",
        PACEMAKER,
    ),
    Silent(
        "locked-to-a-stopped-node",
        "crm_resource -M -r web -N n2; crm_resource --wait; crm_resource -U -r web;"
        " crm_attribute -n shutdown-lock -v true; sleep 2; ssh n2 systemctl stop pacemaker",
        "RUN048",
        "is locked to n2",
        FULL | PACEMAKER | {"ssh": True},
    ),
    Silent(
        "enabled-on-both-nodes",
        "for n in n1 n2; do ssh $n 'printf \"[Service]\nExecStart=/bin/sleep infinity\n[Install]\n"
        'WantedBy=default.target" > /etc/systemd/system/shop.service;'
        " systemctl enable --now shop'; done;"
        + configured("primitive shop systemd:shop meta multiple-active=block"),
        "RES008",
        "RUN043",
        FULL | PACEMAKER | {"ssh": True},
    ),
    Silent(
        "level-with-the-wrong-device",
        configured("fencing_topology n2: fence-n1") + "; sleep 2; stonith_admin --reboot n2",
        "FEN015",
        "RUN056",
        PACEMAKER,
    ),
    Silent(
        "move-that-failed",
        "crm_resource -M -r web -N n2; crm_resource --wait;"
        f" sed -i 's/^dummy_start() {{/& return 1;/' {DUMMY}; crm_resource -M -r web -N n1",
        "RUN045",
        "can no longer run on n1",
        PACEMAKER,
    ),
    Silent(
        "switched-off-by-the-cluster",
        "stonith_admin --fence n2",
        "RUN029",
        "n2 was fenced because stonith_admin on n1 requested it",
        PACEMAKER,
    ),
    Silent(
        "start-hangs",
        configured("primitive slow Delay params startdelay=900 mondelay=0 op start timeout=999")
        + "; sleep 15",
        "RUN105",
        "the start of 'slow'",
        PACEMAKER,
    ),
    Silent(
        "started-by-hand",
        'for n in n1 n2; do ssh $n \'printf "[Service]\nExecStart=/bin/sleep infinity"'
        " > /etc/systemd/system/shop.service; systemctl daemon-reload'; done;"
        + configured("primitive shop systemd:shop", "location there shop 100: n2")
        + "; crm_resource --wait; systemctl start shop",
        "RUN106",
        "systemctl stop shop.service",
        FULL | PACEMAKER | {"ssh": True},
    ),
    Silent(
        "kept-apart",
        configured("primitive b Dummy", "clone all b", "colocation apart -inf: web all"),
        "RUN048",
        "'web' must not run with 'all'",
        PACEMAKER,
    ),
    Silent(
        "ping-host-down",
        configured(
            "primitive gateway ocf:pacemaker:ping params host_list=10.10.0.77 attempts=1 timeout=1",
            "clone gateways gateway",
            "location connected web rule -inf: not_defined pingd or pingd lte 0",
        ),
        "RUN048",
        "pingd is set by 'gateway'",
        PACEMAKER,
    ),
    Silent(
        "agent-without-library",
        agent("s/ocf-shellfuncs/site-funcs/"),
        "RUN048",
        "site-funcs",
        PACEMAKER,
    ),
    Silent(
        "unit-masked",
        "systemctl mask shop; " + resource('class="systemd" type="shop"'),
        "RUN101",
        "unmask shop.service",
        FULL | PACEMAKER,
    ),
    Silent("agent-from-windows", agent(r"s/$/\r/"), "RUN100", "line endings", PACEMAKER),
    Silent(
        "agent-without-reason",
        agent("s|^dummy_start() {|& cat /licence; return 1;|"),
        "RUN044",
        "/licence: No such file",
        PACEMAKER,
    ),
    Silent(
        "stopped-by-default",
        "crm_attribute -t rsc_defaults -n target-role -v Stopped",
        "RES022",
        "rsc_defaults",
        PACEMAKER,
    ),
)
