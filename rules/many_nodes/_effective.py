"""The settings of corosync on a node, including those that its file does not set."""

from hadoctor.facts import Unknown
from hadoctor.facts.node.running_corosync import RunningMap
from hadoctor.facts.peers import Peer
from hadoctor.model.encryption import effective_crypto

KEYS_BY_SETTING = {
    "transport": ("totem.transport",),
    "crypto_cipher": ("totem.secauth", "totem.crypto_cipher"),
    "crypto_hash": ("totem.secauth", "totem.crypto_hash"),
    "token": ("totem.token", "totem.token_coefficient"),
    "consensus": ("totem.consensus", "totem.token", "totem.token_coefficient"),
}
"""The compared settings, each with the keys of corosync.conf that decide it."""


def written_values(peer: Peer, keys: tuple[str, ...]) -> tuple[str | None, ...]:
    """Returns the values of the keys in the node's file."""
    entries = map(peer.corosync.entry, keys)
    return tuple(None if entry is None else entry.text for entry in entries)


def settings_from_file(peer: Peer) -> dict[str, str]:
    """Returns the settings that the node's release derives from its file. Times are in milliseconds."""
    corosync = peer.corosync
    return {
        "transport": corosync.transport,
        "crypto_cipher": corosync.crypto.cipher,
        "crypto_hash": corosync.crypto.hash,
        "token": str(corosync.timers.token),
        "consensus": str(corosync.timers.consensus),
    }


def running_settings(peer: Peer) -> dict[str, str] | None:
    """Returns the settings of the running daemon, or None if it does not run."""
    cmap = peer.get(RunningMap)
    if isinstance(cmap, Unknown):
        return None
    keys, target = cmap.keys, peer.corosync.target
    secauth, cipher, hash_ = (
        keys.get(f"totem.{key}") for key in ("secauth", "crypto_cipher", "crypto_hash")
    )
    crypto = effective_crypto(secauth, cipher, hash_, target)
    settings = {
        "transport": keys.get("totem.transport") or ("knet" if target.since("3.0") else "udp"),
        "crypto_cipher": crypto.cipher,
        "crypto_hash": crypto.hash,
    }
    for name in ("token", "consensus"):
        value = keys.get(f"runtime.config.totem.{name}")
        if value is not None:
            settings[name] = value
    return settings
