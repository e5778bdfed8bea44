"""The rules that compare several clusters, and that the code TOT010 (port-overlap) also selects."""
