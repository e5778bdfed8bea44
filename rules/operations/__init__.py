"""Rules that check the operations of resources: monitors, timeouts and on-fail."""

SCOPE = "pacemaker"
