"""The cipher and hash for the traffic between the nodes, by release."""

from __future__ import annotations

from typing import NamedTuple

from hadoctor.model.cmap import Cmap
from hadoctor.model.options.totem import CIPHERS, KNET_CIPHERS
from hadoctor.target import Target


class Crypto(NamedTuple):
    """The effective cipher and hash."""

    cipher: str
    hash: str
    has_valid_names: bool
    """Whether corosync knows the words in crypto_cipher and crypto_hash; it rejects others."""

    @property
    def is_enabled(self) -> bool:
        """Returns whether the traffic is encrypted or authenticated; corosync then needs its key."""
        return self.cipher != "none" or self.hash != "none"

    @property
    def encrypted(self) -> bool:
        return self.cipher != "none"


_HASHES = ("none", "md5", "sha1", "sha256", "sha384", "sha512")


def read_crypto(cmap: Cmap, target: Target) -> Crypto:
    """Returns the effective cipher and hash of a file."""
    return effective_crypto(
        cmap.text("totem.secauth"),
        cmap.text("totem.crypto_cipher"),
        cmap.text("totem.crypto_hash"),
        target,
    )


def effective_crypto(
    secauth: str | None, chosen_cipher: str | None, chosen_hash: str | None, target: Target
) -> Crypto:
    """Returns the cipher and hash for these settings. secauth is applied first, then crypto_cipher and
    crypto_hash. Unknown words have no effect.

    2.x encrypts unless secauth is exactly `off`. Later releases encrypt only if it is exactly `on`, except
    that the default build of 3.2 also does if it is not set."""
    if target.before("3.0"):
        cipher, hash_ = ("none", "none") if secauth == "off" else ("aes256", "sha1")
    elif not target.requires_encryption:
        cipher, hash_ = ("aes256", "sha256") if secauth == "on" else ("none", "none")
    else:
        cipher, hash_ = ("aes256", "sha256") if secauth in (None, "on") else ("none", "none")
    extra_ciphers = (
        ("3des",) if target.before("3.0") else KNET_CIPHERS if target.since("3.2") else ()
    )
    ciphers = (None, "none", *CIPHERS, *extra_ciphers)
    known = chosen_cipher in ciphers and chosen_hash in (None, *_HASHES)
    if chosen_cipher is not None and chosen_cipher in ciphers:
        cipher = chosen_cipher
    if chosen_hash in _HASHES:
        hash_ = str(chosen_hash)
    return Crypto(cipher, hash_, known)
