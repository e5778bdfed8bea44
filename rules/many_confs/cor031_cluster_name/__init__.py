"""The rules that compare several clusters, and that the code COR031 (cluster-name) also selects."""
