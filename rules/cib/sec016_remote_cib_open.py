"""# SEC016 remote-cib-open

The CIB can be changed over the network.

## Why

With `remote-clear-port` Pacemaker listens on all addresses of the node and accepts an unencrypted login as
`hacluster`. Anyone who can read the traffic gets the password, and can then run any program as root through
the CIB. `remote-tls-port` encrypts the traffic, but uses no certificate: the client cannot verify who
receives the password. Pacemaker reads both options when it starts, and cannot use a port below 1024.

## When to ignore it

For `remote-tls-port`, if the port is open only for known hosts.

## Bad

```cib
<cib validate-with="pacemaker-3.9" admin_epoch="0" epoch="1" num_updates="0" remote-clear-port="9898">
<configuration><crm_config/><nodes/><resources/><constraints/></configuration><status/></cib>
```

## Good

```cib
<cib validate-with="pacemaker-3.9" admin_epoch="0" epoch="1" num_updates="0" remote-tls-port="0">
<configuration><crm_config/><nodes/><resources/><constraints/></configuration><status/></cib>
```

## Sources

* Pacemaker Administration, "Remote CIB Connections"
* Pacemaker 2.1.5, started: "Starting plain-text listener on port 9898", on 0.0.0.0; cibadmin over it
"""

from hadoctor.facts.pacemaker_file import PacemakerFile
from hadoctor.finding import Finding, Severity
from hadoctor.model.pacemaker.edits import fix, remove_attribute
from hadoctor.phrase import after_plan
from hadoctor.rule import Findings, Trait, rule

PORT_RISKS = {
    "remote-clear-port": (
        Severity.WARNING,
        "unencrypted",
        "anyone who captures the traffic gets the hacluster password, which gives root access to all nodes",
    ),
    "remote-tls-port": (
        Severity.INFO,
        "without a certificate",
        "anyone with the hacluster password can become root on all nodes, so open the port only to known hosts",
    ),
}
"""For each attribute of <cib> that opens a port: the severity, the weakness, and its consequence."""


@rule("SEC016", severity=Severity.WARNING, traits=Trait.FIX_EXCEEDS_FILE)
def remote_cib_open(file: PacemakerFile) -> Findings:
    cib = file.cib
    if cib is None:
        return  # crm syntax cannot express the attributes of <cib>.
    for name, (severity, weakness, why) in PORT_RISKS.items():
        port = cib.get(name)
        if port and port.strip().isdecimal() and int(port) > 0:
            yield Finding(
                f"{name} is '{port}': remote access to the CIB, {weakness}",
                cib.place(name),
                why=why,
                severity=severity,
                fix=fix(after_plan("remove it and restart Pacemaker"), remove_attribute(cib, name)),
            )
