"""# TIM003 clock-skew

The clock of this node is wrong, or drifts because its NTP service has no source.
"""
