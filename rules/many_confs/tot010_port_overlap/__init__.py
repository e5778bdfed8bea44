"""Part of TOT010 port-overlap, until it got a code of its own."""
