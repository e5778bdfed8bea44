"""Any argument of an unknown program may be a password, so messages do not show them."""

import pytest

from hadoctor.util.secrets import mask_secrets
from tests.util.marked import masked, plain, table

UNDERSTOOD = """
    pcs crm crm_mon corosync corosync-cfgtool pacemakerd pacemaker-fenced cibadmin cibsecret stonith_admin
    attrd_updater sbd booth pvecm ha-manager drbdadm drbdsetup systemctl service journalctl kill pkill killall
    reboot shutdown poweroff halt ip tc ifup ifdown ifconfig ifreload ethtool nmcli netplan networkctl nft
    iptables ip6tables iptables-restore ufw firewall-cmd apt apt-get dpkg dnf yum rpm zypper needrestart date
    timedatectl hostnamectl sysctl modprobe setenforce mount umount lvchange vgchange lvremove vgremove rm mv
    cp ln mkdir chmod chown chgrp chattr exportfs fuser hdbnsutil cat head tail tee truncate cd set sleep exit
    return export local readonly declare test [ op meta zfs zpool
""".split()
CLUSTER_COMMANDS = [
    "pcs status", "pcs -f a", "pcs --full", "crm -F a", "crm -w a", "crm $a", "$PCS status",
    "${CRM_BIN} status", "$_pcs status", "$crm status", "crm_mon -1", "corosync-cfgtool -s", "cibadmin -Q",
    "cibsecret -V", "stonith_admin -L", "attrd_updater -Q", "systemctl stop a", "drbdadm up a", "params a=1",
    "kill -s 0 1", "reboot -f", "sysrq-trigger",
]  # fmt: skip
ANNOUNCED = {
    "sudo": "COMMAND=tool «a» «b»",
    "cron": "(root) CMD (/opt/tool «a») b",
    "fence agent": "Executing: tool «a»",
    "a program in bin": "running /usr/bin/tool «a»",
    "a program in sbin": "Run: /sbin/tool «a»",
    "a program in exe": "calling '/usr/sap/exe/tool «a»' b",
    "a program in libexec": "execute command `/usr/libexec/tool «a»` b",
    "another path after a verb": "running /srv/data a",
    "another path after a colon": "command line: /srv/tool «a»",
    "a failed command": "command failed: [/srv/tool «a»] b",
    "words before an option": "cmd=tool «a» «-b»",
    "a sentence after a colon": "executing: nothing to do",
    "two commands": "COMMAND=tool «a»\nCOMMAND=tool «b»",
    "no arguments": "COMMAND=tool",
    "no command": "COMMAND=\nCOMMAND=tool «a»",
    "a path": "COMMAND=tool /etc/a /etc/b/ 2>/dev/null >>/var/a «/abc» «a/b/c» «/a/b!»",
    "quotes": "COMMAND=tool «'a; b'» «-p\"c d\"» «e='f g'» «h»",
    "a continued line": "COMMAND=tool «a» \\\n «b»\nc",
    "a comma": "COMMAND=tool «a», «b»",
    "a variable first": "COMMAND=A=1 tool «a»",
    "a variable before an understood program": "COMMAND=A=1 ip a",
    "a folder that is named like a program": "COMMAND=/ip/tool «a»",
    "a cluster command within an argument": "COMMAND=tool «a» «'b; »pcs status' c",
    "a cluster command before": "pcs status; COMMAND=tool «a»",
    "a cluster command afterwards": "COMMAND=tool «a»; pcs status",
    "a word that ends like a cluster command": "COMMAND=tool «xpcs» «status»",
}
UNANNOUNCED = {
    "short option": "tool -p «abc» failed",
    "joined value": "tool -p«abc» again",
    "long option": "tool --word=«abc» --yes again",
    "a value after a long option": "tool --word «a1»",
    "a continued line": "tool \\\n -p \\\r\n\t«abc»",
    "a variable as the program": "${TOOL} -p «abc»",
    "words of the sentence": "tool -p «a» didn't work (Again 100 times rc=1 now.",
    "words that are not plain": "tool -p «a» «1000» «aB» «b1»",
    "a short word is not an option": "tool -p «a» to be",
    "the sentence goes on after a comma": "tool -v, then",
    "a firewall rule": "-A INPUT -p tcp -j DROP\ntool -A «ABCD»",
    "an error code": "write -EIO x1",
    "a score": "score -inf x1, score -infinity x1, score -INFINITY x1",
    "an option in upper case": "tool -E «x1»",
    "a negative number": "offset -5 x1",
    "ipmitool": "ipmitool -I lanplus -H bmc1 -p 623 -U «a» -P «b» -L USER -y «c» -p «d»",
    "the options of ipmitool elsewhere": "tool -H «a» -p «623»",
    "two commands": "tool -p «a»; tool -p «b»",
    "after an understood program": "ip -4 a; tool -p «b»",
    "a variable for pcs": "$PCS -f a1",
    "an option of a cluster command": "pcs resource update a b -p c1",
}


@table(ANNOUNCED)
def test_a_command_that_the_message_announces(text):
    assert mask_secrets(plain(text)) == masked(text)


@table(UNANNOUNCED)
def test_a_command_that_is_recognised_by_an_option(text):
    assert mask_secrets(plain(text)) == masked(text)


@pytest.mark.parametrize("program", UNDERSTOOD)
def test_an_understood_program_keeps_its_arguments(program):
    text = f"COMMAND=/usr/bin/{program} A b\nCOMMAND=/usr/bin/my{program} «A» «b»"
    assert mask_secrets(plain(text)) == masked(text)


@pytest.mark.parametrize("command", CLUSTER_COMMANDS)
def test_a_cluster_command_stays_among_the_arguments(command):
    text = f"COMMAND=sshpass «-p» «a» {command}"
    assert mask_secrets(plain(text)) == masked(text)


@pytest.mark.parametrize(
    "wrapper",
    ["sudo", "sudo -n", "sudo -u a -g b", "sudo -ua", "env -u a B=c", "nohup", "exec", "timeout 5",
     "timeout -k 1 -s 9 5", "ssh n1", "ssh -F a -J b -i c -l d -o e -p 22 -t n1", "sudo /bin/ssh n1 sudo"],
)  # fmt: skip
def test_a_wrapper_runs_another_program(wrapper):
    text = f"COMMAND={wrapper} tool «ip» «a»\nCOMMAND={wrapper} ip tool a"
    assert mask_secrets(plain(text)) == masked(text)


@pytest.mark.parametrize(
    "end", ["]", "|", ";", "&&", "||", "failed", "failed:", "returned", "exited.", "(code=1"]
)
def test_a_word_that_ends_a_command(end):
    text = f"COMMAND=tool «a» {end} b\nCOMMAND=tool «a» «x{end}x» «b»"
    assert mask_secrets(plain(text)) == masked(text)


@pytest.mark.parametrize("mark", "\"'`)];:")
def test_punctuation_that_ends_a_command(mark):
    text = f"COMMAND=tool «a»{mark} b"
    assert mask_secrets(plain(text)) == masked(text)


@pytest.mark.parametrize("word", ["no", "the", "with", "use", "try", "option"])
def test_a_sentence_that_mentions_an_option(word):
    text = f"{word} -T given\nmy{word} -T «given»"
    assert mask_secrets(plain(text)) == masked(text)
