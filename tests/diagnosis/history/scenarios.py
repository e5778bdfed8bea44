"""Constructed incidents of nodes. The trouble begins at second 0, and the victim is oak."""

from tests.diagnosis.history.constructed import (
    boot,
    decide,
    fence,
    lose,
    request,
    result,
    ring,
    running,
    say,
    start,
    stop,
    sudo,
    token,
)

TWO = running("ash oak")
LOST = running() + lose(0, "ash elm", "oak")
BACK = boot(60, "oak", "ash elm")
FENCED = LOST + fence(8, "ash elm", "oak") + BACK
ALONE = lose(0, "oak", "ash elm", quorate=False)
SPLIT = TWO + lose(0, "ash", "oak") + lose(0, "oak", "ash")
NO_COROSYNC = "pacemakerd[4]:  crit: Lost connection to cluster layer, shutting down"
PAUSE = "corosync[80]:   [MAIN  ] Corosync main process was not scheduled for {}.1 ms"
SBD_RESET = "sbd[3]:    emerg: do_exit: Rebooting system: reboot"
ONLY_COROSYNC = {"pacemaker": False}

PVE_LOST = (
    running(**ONLY_COROSYNC)
    + lose(0, "ash elm", "oak", **ONLY_COROSYNC)
    + say(12, "ash", "pve-ha-crm[2]: node 'oak': state changed from 'online' => 'unknown'")
    + say(62, "ash", "pve-ha-crm[2]: node 'oak': state changed from 'unknown' => 'fence'")
    + say(
        132,
        "ash",
        "pve-ha-crm[2]: fencing: acknowledged - got agent lock for node 'oak'",
        "pve-ha-crm[2]: recover service 'vm:100' from fenced node 'oak' to node 'elm'",
    )
    + say(140, "elm", "pve-ha-lrm[3]: service status vm:100 started")
    + boot(200, "oak", "ash elm", **ONLY_COROSYNC)
)
PVE_ALONE = lose(0, "oak", "ash elm", quorate=False, **ONLY_COROSYNC) + say(
    15, "oak", "pve-ha-lrm[3]: status change active => lost_agent_lock"
)
EXPIRED = "watchdog-mux[1]: client watchdog expired - disable watchdog updates"

CASES = {
    "interface down": FENCED + ALONE + say(0, "oak", "kernel: e1000: eth1 NIC Link is Down"),
    "a guest's interface": FENCED + ALONE + say(0, "oak", "systemd-networkd[2]: veth1: Link DOWN"),
    "filter added": FENCED + ALONE + sudo(-1, "oak", "iptables -A INPUT -p udp -j DROP"),
    "filter listed": FENCED + ALONE + sudo(-1, "oak", "iptables -L"),
    "reset before its own ring": FENCED + token(3, "oak"),
    "soft lockup": FENCED
    + say(9, "oak", "kernel: watchdog: BUG: soft lockup - CPU#1 stuck for 22s! [kworker:7]"),
    "pause without a message": FENCED + say(8, "oak", "postgres[3]: LOG:  checkpoint starting"),
    "short pause, then silence": FENCED + say(-30, "oak", PAUSE.format(2500)),
    "out of memory": FENCED
    + say(
        0, "oak", "kernel: Out of memory: Killed process 80 (corosync) total-vm:1kB", NO_COROSYNC
    ),
    "corosync killed": FENCED
    + sudo(0, "oak", "pkill -9 corosync")
    + say(
        0,
        "oak",
        NO_COROSYNC,
        "systemd[1]: corosync.service: Main process exited, code=killed, status=9/KILL",
    ),
    "corosync killed, and started again by systemd": running()
    + say(0, "oak", NO_COROSYNC, "pacemakerd[4]:  notice: Shutting down Pacemaker")
    + say(0, "oak", "systemd[1]: corosync.service: Main process exited, code=killed, status=9/KILL")
    + start(2, "oak", "")
    + token(3, "ash elm")
    + ring(5, "ash elm oak", joined="oak", left="oak", pacemaker=False)
    + decide(6, "ash", "oak", "peer process is no longer available")
    + lose(8, "ash elm", "oak")
    + boot(10, "oak", "ash elm")
    + result(15, "ash elm", "oak"),
    "corosync crashed": FENCED
    + say(
        0, "oak", "systemd[1]: corosync.service: Main process exited, code=dumped, status=6/ABRT"
    ),
    "corosync stopped first": running()
    + say(0, "oak", "corosync[80]:   [SERV  ] Unloading all Corosync service engines.", NO_COROSYNC)
    + ring(0, "ash elm", left="oak", orderly=True)
    + fence(1, "ash elm", "oak")
    + BACK,
    "controller killed": running()
    + say(0, "oak", "pacemakerd[4]:  warning: pacemaker-controld[9] terminated with signal 9")
    + decide(1, "ash", "oak", "peer process is no longer available")
    + lose(2, "ash elm", "oak")
    + result(9, "ash elm", "oak")
    + BACK,
    "daemon respawned": running()
    + say(0, "oak", "pacemakerd[4]:  warning: pacemaker-attrd[9] terminated with signal 11"),
    "fatal error": running()
    + say(
        0,
        "oak",
        "pacemaker-controld[9]:  emerg: Shutting down: stonith-watchdog-timeout (20) too short",
        "pacemakerd[4]:  warning: Shutting cluster down because pacemaker-controld[9] had fatal failure",
        "pacemakerd[4]:  notice: Shutting down Pacemaker",
    ),
    "panic": FENCED + say(0, "oak", "kernel: Kernel panic - not syncing: Fatal exception"),
    "forced reboot": FENCED + sudo(0, "oak", "reboot -f"),
    "reboot": running()
    + sudo(0, "oak", "systemctl reboot")
    + say(0, "oak", "systemd-logind[2]: System is rebooting.")
    + stop(1, "oak")
    + ring(4, "ash elm", left="oak", orderly=True)
    + BACK,
    "whole cluster stopped": running()
    + sudo(0, "ash", "pcs cluster stop --all")
    + stop(1, "ash")
    + stop(2, "elm")
    + stop(3, "oak")
    + ring(4, "elm oak", left="ash", orderly=True)
    + ring(5, "oak", left="elm", orderly=True, quorate=False),
    "fenced by a person": running()
    + sudo(-2, "ash", "pcs stonith fence oak")
    + request(0, "ash", "oak", "stonith_admin")
    + lose(1, "ash elm", "oak")
    + result(8, "ash elm", "oak", client="stonith_admin")
    + BACK,
    "asked for by DLM after a loss": LOST
    + ALONE
    + request(7, "ash", "oak", "stonith-api")
    + result(10, "ash elm", "oak", client="stonith-api")
    + BACK,
    "start-up fencing": running("ash elm")
    + fence(0, "ash elm", "oak", "peer has not been seen by the cluster"),
    "no fence device": LOST
    + [
        entry
        for at in (8, 10, 900, 1800)
        for entry in decide(at, "ash", "oak") + result(at + 1, "ash elm", "oak", "No such device")
    ],
    "confirmed by hand": LOST
    + decide(8, "ash", "oak")
    + result(9, "ash elm", "oak", "No such device")
    + say(
        400, "ash", "pacemaker-fenced[5]:  notice: Received manual confirmation that oak is fenced"
    )
    + result(400, "ash elm", "oak", client="stonith_admin"),
    "fencing disabled": LOST
    + say(8, "ash", "pacemaker-schedulerd[8]:  notice: Calculated transition 4, saving inputs")
    + BACK,
    "back before the result": TWO
    + lose(0, "ash", "oak")
    + decide(8, "ash", "oak")
    + boot(30, "oak", "ash")
    + result(50, "ash", "oak")
    + say(
        50,
        "oak",
        "pacemaker-controld[9]:  crit: We were allegedly just fenced by ash for ash!",
        "pacemakerd[4]:  notice: Shutting down Pacemaker",
    )
    + ring(52, "ash", left="oak", orderly=True),
    "split brain": SPLIT,
    "fenced each other": SPLIT
    + decide(8, "ash", "oak")
    + decide(8, "oak", "ash")
    + boot(60, "ash")
    + boot(65, "oak", "ash"),
    "race after a firewall reload": SPLIT
    + say(-1, "ash", "systemd[1]: Reloading nftables.service - nftables...")
    + decide(8, "oak", "ash")
    + fence(8, "ash", "oak")
    + boot(60, "oak", "ash"),
    "switch failed": running()
    + ALONE
    + lose(0, "ash", "elm oak", quorate=False)
    + lose(0, "elm", "ash oak", quorate=False),
    "power cut": running()
    + say(0, "ash elm oak", "cron[2]: (root) CMD (true)")
    + boot(300, "ash")
    + boot(305, "elm")
    + boot(310, "oak"),
    "two nodes down": running()
    + lose(0, "ash", "elm oak", quorate=False)
    + boot(90, "elm", "ash")
    + boot(120, "oak", "ash elm"),
    "flapping": running()
    + [
        entry
        for at in (0, 40, 80)
        for entry in lose(at, "ash elm", "oak")
        + lose(at, "oak", "ash elm", quorate=False)
        + ring(at + 15, "ash elm oak", joined="oak")
    ],
    "token ridden out": running()
    + token(3, "ash elm")
    + say(4, "oak", PAUSE.format(4000))
    + ring(4, "ash elm oak"),
    "one of two links": running()
    + say(0, "oak", "kernel: e1000: eth1 NIC Link is Down")
    + say(1, "ash elm", "corosync[80]:   [KNET  ] link: host: 3 link: 1 is down")
    + say(1, "oak", "corosync[80]:   [KNET  ] link: host: 1 link: 1 is down"),
    "corosync 2 and Pacemaker 1.1": say(
        -600,
        "ash oak",
        "corosync[8]:  [TOTEM ] A new membership (10.0.0.1:8) was formed. Members joined: 7",
    )
    + say(5, "ash", "corosync[8]:  [TOTEM ] A processor failed, forming new configuration.")
    + say(
        11,
        "ash",
        "corosync[8]:  [TOTEM ] A new membership (10.0.0.1:12) was formed. Members left: 167772163",
        "crmd[9]:   notice: crm_update_peer_state: Node oak[167772163] - state is now lost (was member)",
        "pengine[7]:  warning: Node oak will be fenced because the node is no longer part of the cluster",
        "stonith-ng[5]:   notice: Client crmd.9.62ff454d wants to fence (reboot) 'oak' with device '(any)'",
    )
    + say(12, "oak", PAUSE.format(12000))
    + say(
        14,
        "ash",
        "stonith-ng[5]:   notice: Operation reboot of oak by ash for crmd.9@ash.9b1fe415: OK",
    ),
    "SBD with a disk": LOST
    + ALONE
    + decide(8, "ash", "oak")
    + say(9, "oak", "sbd[3]:   notice: Received command reset from ash on disk /dev/sdb", SBD_RESET)
    + result(18, "ash elm", "oak")
    + BACK,
    "SBD without disks": LOST
    + ALONE
    + decide(8, "ash", "oak")
    + say(8, "ash", "pacemaker-fenced[5]:  notice: Waiting 10s for oak to self-fence (reboot)")
    + say(
        11, "oak", "sbd[3]:  warning: Latency: No liveness for 4s exceeds watchdog warning timeout"
    )
    + result(18, "ash elm", "oak")
    + BACK,
    "SBD lost its disk": FENCED
    + say(-5, "oak", "sbd[3]:  warning: inquisitor_child: Servant /dev/sdb is outdated (age: 4)")
    + say(0, "oak", SBD_RESET),
    "Proxmox, cut off": PVE_LOST + PVE_ALONE + say(62, "oak", EXPIRED),
    "Proxmox, last words lost": PVE_LOST + PVE_ALONE,
    "Proxmox, silent": PVE_LOST,
    "Proxmox, stuck manager": running(**ONLY_COROSYNC)
    + say(-10, "oak", EXPIRED)
    + PVE_LOST[len(running(**ONLY_COROSYNC)) :],
    "Proxmox, all reset": running(**ONLY_COROSYNC)
    + PVE_ALONE
    + lose(0, "ash", "elm oak", quorate=False, **ONLY_COROSYNC)
    + lose(0, "elm", "ash oak", quorate=False, **ONLY_COROSYNC)
    + say(62, "ash elm oak", EXPIRED)
    + boot(200, "ash")
    + boot(210, "elm", "ash", **ONLY_COROSYNC)
    + boot(220, "oak", "ash elm", **ONLY_COROSYNC),
    "Proxmox, shutdown": running(**ONLY_COROSYNC)
    + say(-9, "oak", "systemd-logind[2]: System is powering down.")
    + say(-8, "oak", "pve-ha-lrm[3]: got shutdown request with shutdown policy 'conditional'")
    + say(-7, "oak", "pve-ha-lrm[3]: stopping service vm:100")
    + say(7, "oak", "corosync[80]:   [SERV  ] Unloading all Corosync service engines.")
    + ring(7, "ash elm", left="oak", orderly=True, **ONLY_COROSYNC)
    + [entry for entry in PVE_LOST if entry[0] > 7],
    "Proxmox, migration": running(**ONLY_COROSYNC)
    + say(
        0,
        "oak",
        "pvedaemon[2]: <bob@pve> starting task UPID:oak:000079D3:00083FE1:654BDC03:hamigrate:100:bob@pve:",
    )
    + say(5, "ash", "pve-ha-crm[2]: migrate service 'vm:100' to node 'elm' (running)"),
}
