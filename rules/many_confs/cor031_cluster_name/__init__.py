"""Part of COR031 cluster-name, until it got a code of its own."""
