"""Which changes of corosync.conf are left to a person, and what stands for the cluster's own key."""

from hashlib import sha512

from hadoctor.model.versions.wanted_conf import INLINE_KEY, conf_refusals, with_cluster_key
from hadoctor.repair.observe.conf_checks import parse_conf
from hadoctor.source import Source
from hadoctor.target import DEFAULT_TARGETS
from hadoctor.util.masks import replacement_key
from tests.repair.fake_cluster import conf
from tests.repair.tables import table

KEY = sha512(b"key").hexdigest()
DIGEST = replacement_key(KEY.encode()).decode()


def with_key(key):
    return conf(totem=f"key: {key}" if key else "token: 3000")


@table(
    "old, new, expected",
    {
        "another token": (conf(), conf(totem="token: 5000"), None),
        "a further link": (conf(), conf(links=2), None),
        "a node joins": (conf(3), conf(4), ("membership", True)),
        "a node leaves": (conf(3), conf(2), ("membership", True)),
        "a node is renamed": (
            conf(),
            conf().replace(b"name: n3", b"name: m3"),
            ("membership", True),
        ),
        "other nodes": (conf(), conf().replace(b"name: n", b"name: m"), ("other-cluster", False)),
        "another name": (
            conf(),
            conf().replace(b"name: test", b"name: shop"),
            ("other-cluster", False),
        ),
        "the file has a key": (conf(), with_key(KEY), ("unsupported", True)),
        "the cluster has a key": (with_key(DIGEST), conf(), ("unsupported", True)),
    },
)
def test_the_refusals(old, new, expected):
    refusals = list(conf_refusals(*(parse_conf(text, DEFAULT_TARGETS) for text in (old, new))))
    found = [(refusal.obstacle.value, refusal.has_manual_steps) for refusal in refusals]
    assert found == ([expected] if expected else [])
    assert KEY not in repr(refusals)


@table(
    "cluster, file, expected",
    {
        "the mask": (DIGEST, "******", DIGEST),
        "the same key": (DIGEST, KEY, DIGEST),
        "another key": (DIGEST, KEY[::-1], KEY[::-1]),
        "a partly masked key": (DIGEST, f"{KEY[:9]}******", f"{KEY[:9]}******"),
        "no key to keep": ("", "******", "******"),
        "no key in the file": (DIGEST, "", None),
    },
)
def test_the_key_that_is_compared(cluster, file, expected):
    actual = parse_conf(with_key(cluster), DEFAULT_TARGETS)
    assert with_cluster_key(Source("new", with_key(file)), actual).text(INLINE_KEY) == expected
