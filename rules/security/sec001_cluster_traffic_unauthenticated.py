"""# SEC001 cluster-traffic-unauthenticated

The traffic between the nodes is neither encrypted nor authenticated.

## Why

Anyone who can reach the port can take part: add members, break the membership, and change the configuration
of Pacemaker, which runs programs as root. Corosync 2 encrypts unless the file has `secauth: off`. 3.0 to
3.1.10 encrypt only with exactly `secauth: on`, or with `crypto_cipher` and `crypto_hash`. So upgrading from
2.x silently disables encryption. In 3.x, udp and udpu cannot encrypt. Newer versions always encrypt.

If you change only one node, it can no longer communicate with the others. Stop the cluster for the change.
With knet, 3.1 can also change it while running: first copy the key and the file to all nodes, then run
`corosync-cfgtool -R` once.

`pcs cluster setup` of pcs 0.9 turns encryption off by default. If the command does not set it, the finding is
informational.

## When to ignore it

On a network that nobody else can reach: a cable between two hosts, or a VLAN only for the cluster.

## Bad

```corosync three-nodes
quorum {
    provider: corosync_votequorum
}
```

## Good

```corosync three-nodes
totem {
    version: 2
    crypto_cipher: aes256
    crypto_hash: sha256
}
quorum {
    provider: corosync_votequorum
}
```

## Sources

* corosync.conf(5): crypto_cipher, crypto_hash, secauth
* the daemon: without crypto it starts with no key file at all; 3.1.7 was switched over by a reload
"""

from hadoctor.defect import Minor
from hadoctor.finding import Applicability, Finding, Fix, Severity
from hadoctor.model.corosync import Corosync
from hadoctor.model.key_edits import set_key
from hadoctor.phrase import must_be
from hadoctor.rule import Condition, Findings, Trait, rule
from hadoctor.source import Span
from hadoctor.syntax.derived import original_span

KEYS = ("crypto_cipher", "crypto_hash", "secauth")


@rule(
    "SEC001",
    severity=Severity.WARNING,
    finds=Condition.UNAUTHENTICATED,
    covers=Condition.CRYPTO_DEPRECATED,
    is_often_intentional=True,
    traits=Trait.FIX_EXCEEDS_FILE,
)
def cluster_traffic_unauthenticated(corosync: Corosync) -> Findings:
    # Newer releases reject such a file (SEC013). An unreadable value does not show what was meant.
    if (
        corosync.crypto.is_enabled
        or corosync.target.requires_encryption
        or not corosync.crypto.has_valid_names
    ):
        return
    cipher, hash_, secauth = (corosync.entry(f"totem.{key}") for key in KEYS)
    # If a key is neither valid nor certainly absent, its line is malformed, and the meaning is unknown.
    if not all(
        corosync.entry(f"totem.{key}") or corosync.is_certainly_unset(f"totem.{key}")
        for key in KEYS
    ):
        return
    entry = cipher or hash_ or secauth
    why = "encryption is off by default"
    if cipher and hash_:
        why = f"crypto_cipher is '{cipher.text}' and crypto_hash is '{hash_.text}'"
    elif secauth and secauth.text != "off":
        why = must_be("secauth", "exactly 'on' to enable encryption", secauth.text)
    elif entry:
        why = f"{entry.pair.key} is '{entry.text}', and no other setting enables encryption"
    is_before_3_2 = corosync.target.since("3.0") and corosync.target.before("3.2")
    if entry and is_before_3_2 and corosync.transport == "knet":
        why += "; the default build of corosync 3.2 rejects this"
    elif is_before_3_2 and corosync.transport == "knet":
        why += ", until corosync 3.2"
    can_encrypt = corosync.target.before("3.0") or corosync.transport == "knet"
    fix = None
    if can_encrypt and corosync.sections("totem"):
        values = (("totem.crypto_cipher", "aes256"), ("totem.crypto_hash", "sha256"))
        edits = tuple(edit for path, value in values for edit in set_key(corosync, path, value))
        title = "enable aes256 and sha256 on all nodes at once (copy the same authkey to all nodes first)"
        fix = Fix(title, edits, Applicability.UNSAFE)
    yield Finding(
        "cluster traffic is neither encrypted nor authenticated",
        at=entry.span if entry and entry.text else corosync.place("totem"),
        why=why if can_encrypt else f"{why}; corosync 3 cannot encrypt {corosync.transport}",
        fix=fix,
        data=Minor() if secauth and _is_default_of_pcs(secauth.span) else None,
    )


def _is_default_of_pcs(secauth: Span) -> bool:
    """Returns whether nobody has chosen the value. What pcs adds by itself is located at its command."""
    written = original_span(secauth)
    return "setup" in written.text and "--encryption" not in written.source.text
