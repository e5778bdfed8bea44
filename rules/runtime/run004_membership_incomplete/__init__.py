"""# RUN004 membership-incomplete

A node is missing from the cluster, or is only partly in it.

Membership has two levels. Corosync counts the nodes that share its ring, Pacemaker those whose daemons have
joined. A node can be in the ring alone, when its Pacemaker is not running or hangs while it joins.
"""
