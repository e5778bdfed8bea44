"""# FW005 rules-not-persistent

The firewall rules of this host change at the next reboot or reload.

The cluster works now, but different rules will apply later.
"""
