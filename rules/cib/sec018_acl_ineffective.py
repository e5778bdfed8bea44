"""# SEC018 acl-ineffective

The access control lists have no effect.

## Why

Without `enable-acl=true` Pacemaker ignores roles. Every user in the group haclient can change the whole CIB,
which equals root access. For root and hacluster no list ever applies.

## When to ignore it

While you write the lists. Test them before you set `enable-acl`: after that, a user without a role sees
nothing.

## Bad

```crm
node a
role look read xpath:"/cib"
acl_target bob look
property stonith-enabled=true
```

## Good

```crm
node a
role look read xpath:"/cib"
acl_target bob look
property stonith-enabled=true enable-acl=true
```

## Sources

* Pacemaker Explained, "Access Control Lists"
* Pacemaker 2.1.5: a user with a role that may only read changed a property, until enable-acl was true;
  root and hacluster changed it then, too
"""

from hadoctor.finding import Finding, Note, Severity
from hadoctor.model.pacemaker import values
from hadoctor.model.pacemaker.edits import fix, set_value
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.rule import Findings, Trait, rule

PRIVILEGED_USERS = ("root", "hacluster")


@rule("SEC018", severity=Severity.WARNING, traits=Trait.FIX_EXCEEDS_FILE)
def acl_ineffective(pacemaker: Pacemaker) -> Findings:
    entries = [
        child for section in pacemaker.configuration.all("acls") for child in section.children
    ]
    users = [entry for entry in entries if entry.tag in ("acl_target", "acl_user", "acl_group")]
    for user in users:
        if user.tag != "acl_group" and user.id in PRIVILEGED_USERS:
            yield Finding(
                f"access control list for '{user.id}' has no effect",
                user.place("id"),
                why=f"{user.id} can always change everything",
                severity=Severity.INFO,
            )
    setting = pacemaker.property("enable-acl")
    off = setting is not None and values.boolean(setting.value or "") is not True
    missing = setting is None and pacemaker.is_complete
    if users and (off or missing) and not pacemaker.properties.depends_on_rule("enable-acl"):
        state = f"is '{setting.value}'" if setting else "is not set"
        yield Finding(
            f"access control lists have no effect: enable-acl {state}",
            setting.at if setting else users[0].place("id"),
            notes=(Note(users[0].place("id"), "has no effect"),) if setting else (),
            why="every user in the group haclient can change everything",
            fix=fix(
                "set enable-acl=true once the lists are complete",
                set_value(setting.pair, "value", "true") if setting else None,
            ),
        )
