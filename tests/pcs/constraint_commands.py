"""Random commands about everything in a CIB except the resources themselves."""

from random import Random

RESOURCES = ("a", "web", "db", "c-clone")
START = """<configuration><crm_config/><nodes><node id="n1" uname="n1"/><node id="n2" uname="n2"/>
</nodes><resources/><constraints/></configuration>"""
SETUP = (
    *(f"resource create {name} ocf:pacemaker:Dummy" for name in ("a", "web", "db")),
    "resource create c ocf:pacemaker:Stateful promotable",
    *(f"stonith create {name} fence_none --force" for name in ("f1", "f2")),
    "node attribute n1 rack=1",
    "node attribute n2 rack=2",
)
TESTS = (
    "'#uname' eq n1",
    "defined pingd",
    "not_defined pingd",
    "pingd lt integer 5",
    "v gte version 1.2",
    "date gt 2030-01-01",
    "date in_range 2030-01-01 to 2031-01-01",
    "date in_range 2030-01-01 to duration months=2",
    "date-spec weekdays=1-5 hours=9-16",
)
FORMS = (
    "constraint location {r} prefers {n}={score} n3",
    "constraint location {r} avoids {n}",
    "constraint location regexp%w.* avoids {n}={score}",
    "constraint location add l{i} {r} {n} 7 resource-discovery=never",
    "constraint location {r} rule score={score} {rule}",
    "constraint location c-clone rule constraint-id=l{i} role={role} score-attribute=pingd {rule}",
    "constraint rule add l{i} id=r{i} {rule}",
    "constraint order {r} then {action} {r}",
    "constraint order {action} {r} then {r} kind=Optional symmetrical=FALSE id=o{i}",
    "constraint colocation add {r} with {r} {score}",
    "constraint colocation add {r} with {role} c-clone score=5",
    "constraint colocation add {role} c-clone with {r} -- -INFINITY node-attribute=rack",
    "constraint order set a web sequential=false set db action=start setoptions kind=optional",
    "constraint colocation set {r} set c-clone role=Promoted",
    "constraint ticket set {r} a setoptions ticket=T{i} loss-policy=fence",
    "constraint ticket add T{i} {role} c-clone loss-policy=stop",
    "constraint ticket add T{i} {r}",
    "property set maintenance-mode=false batch-limit={i}",
    "resource defaults update resource-stickiness={i} a-name-with-more-than-20-letters=1",
    "resource op defaults timeout={i}0s",
    "stonith op defaults set create id=d{i} score=5 meta timeout=9s rule op monitor interval=10s"
    " and resource ocf::Dummy",
    "resource defaults set create meta priority=1 rule resource ::Dummy",
    "stonith level add {i} {n} f1 f2",
    "stonith level add {i} regexp%n.* f1,f2",
    "stonith level add {i} attrib%rack=1 f2",
    "node utilization {n} memory={i} cpu=2",
    "alert create id=al{i} path=/bin/true description=x options b=1 a=2 meta timeout=5s",
    "alert create path=/bin/true",
    "acl role create ro{i} description=x read xpath /cib deny id a",
    "acl enable",
    "tag create t{i} a web",
)
CHANGES = (
    "alert recipient add al{i} value=v{score} options a=1",
    "alert update al{i} description= options a= c=3",
    "alert recipient update al{i}-recipient value=other",
    "acl user create u{i} ro{i}",
    "acl group create g{i}",
    "acl role assign ro{i} to group g{i}",
    "acl permission add ro{i} write xpath //nodes",
    "tag update t{i} add db --before web remove a",
    "constraint location t{i} prefers {n}",
    "resource op defaults set update d{i} meta timeout= on-fail=restart",
)
REMOVALS = (
    "constraint delete l{i}",
    "constraint remove o{i}",
    "constraint rule remove r{i}",
    "constraint order remove {r}",
    "constraint colocation remove c-clone {r}",
    "constraint ticket remove T{i} {r}",
    "property unset batch-limit",
    "resource op defaults set delete d{i}",
    "stonith level remove {i} target {n}",
    "stonith level clear stonith f2",
    "alert remove alert",
    "acl role unassign ro{i} from u{i} --autodelete",
    "acl role delete ro{i}",
    "acl permission delete ro{i}-read",
)


def script(seed):
    """Each form once, so that a short run leaves none out."""
    random = Random(seed)
    number = random.randint(1, 9)

    class Values:
        def __getitem__(self, name):
            if name == "rule":
                return _rule(random, 2)
            return random.choice(
                {
                    "r": RESOURCES,
                    "n": ("n1", "n2"),
                    "i": (number,),
                    "score": ("50", "INFINITY", "200"),
                    "role": ("Promoted", "unpromoted"),
                    "action": ("start", "stop"),
                }[name]
            )

    forms = (*random.sample(FORMS, len(FORMS)), *CHANGES, *random.sample(REMOVALS, 5))
    return [*SETUP, *(form.format_map(Values()) for form in forms)]


def _rule(random, depth):
    words = []
    for _ in range(random.randint(1, 3)):
        nested = depth and random.random() < 0.3
        words += [f"'(' {_rule(random, depth - 1)} ')'" if nested else random.choice(TESTS)]
        words += [random.choice(("and", "or"))]
    return " ".join(words[:-1])
