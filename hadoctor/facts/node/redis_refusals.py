"""The reasons for which Redis refuses clients, each as a clause. This module also runs under Python 3.6."""

CANNOT_SAVE = "it refuses all writes, because it cannot save its data (MISCONF)"
NO_CONNECTION = "all connections that maxclients allows are in use"
OUT_OF_MEMORY = "it refuses writes, because its data exceeds maxmemory, and it may evict none (OOM)"
