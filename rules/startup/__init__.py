SCOPE = "corosync"
