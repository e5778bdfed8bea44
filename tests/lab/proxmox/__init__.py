"""The Proxmox site: nodes with corosync, and with stand-ins for pmxcfs and `pvecm` of Proxmox VE.

    with site.running(lab, nodes=3) as cluster:
        faults.wrong_key(cluster, cluster["n3"])
        assert judge.problems(cluster)
        ...
        judge.wait_sound_after_restart(cluster)

`pmxcfs.py` and `pvecm.py` are the stand-ins. They run in the nodes, and import nothing from the lab.
"""
