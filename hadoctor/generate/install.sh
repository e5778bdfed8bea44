
usage() {
    cat <<END
usage: sh install-$NODE.sh [--check] [--yes] [--no-start]

Installs the files of cluster $CLUSTER on node $NODE. It asks before each change and keeps copies of replaced files
in /var/backups. You can run it again. It never stops, restarts or reconfigures a running cluster.

  --check     only look for obstacles, other than a running cluster; change nothing
  --yes       do not ask
  --no-start  do not start the cluster, now or at boot
END
}

here=$(cd "$(dirname "$0")" && pwd)
check=
yes=
start=1
for word; do
    case $word in
        --check) check=1 ;;
        --yes) yes=1 ;;
        --no-start) start= ;;
        -h|--help) usage; exit 0 ;;
        *) usage >&2; exit 2 ;;
    esac
done
# A plain su omits root's folders from PATH. LC_ALL is for the output that is parsed below.
PATH=$PATH:/usr/local/sbin:/usr/sbin:/sbin
export PATH LC_ALL=C
kept=/var/backups/hadoctor-$(date -u +%Y%m%dT%H%M%SZ)-$$
undone=
umask 022

say() { printf '%s\n' "$*"; }
note() { printf 'note: %s\n' "$*"; }
stop() { printf 'stopped: %s\n' "$*" >&2; exit 1; }
has() { command -v "$1" >/dev/null; }

ask() {
    if [ -n "$yes" ]; then
        say "$1"
        return 0
    fi
    printf '%s? [y/N] ' "$1"
    answer=
    read -r answer || say
    case $answer in
        y|Y|yes) return 0 ;;
    esac
    undone="$undone
  $1"
    return 1
}

# keep PATH: back up the existing file, with owner and mode
keep() {
    if [ -e "$1" ]; then
        (umask 077; mkdir -p "$kept$(dirname "$1")") && cp -a "$1" "$kept$1" || stop "cannot back up $1"
    fi
}

# put FILE PATH MODE: install a file in one step, so that it is never half-written
put() {
    if [ -L "$2" ]; then
        stop "$2 is a symbolic link"
    fi
    if cmp -s "$1" "$2"; then
        say "$2: up to date"
        if [ "$(stat -c '%a %U:%G' "$2")" != "$3 root:root" ] && ask "set the mode of $2 to $3, root:root"; then
            chown root:root "$2"
            chmod "$3" "$2"
        fi
        return 0
    fi
    ask "write $2" || return 1
    keep "$2"
    temporary="$2.hadoctor-new"
    # sh does not exit on errors after "if" and before "||", so each step is checked.
    mkdir -p "$(dirname "$2")" && rm -f "$temporary" && (umask 077; cp "$1" "$temporary") &&
        chown root:root "$temporary" && chmod "$3" "$temporary" && mv "$temporary" "$2" ||
        stop "cannot write $2"
    if has restorecon; then
        restorecon "$2" || true
    fi
}

# unit NAME...: the first of these units that the host has
unit() {
    for name; do
        if systemctl cat "$name.service" >/dev/null 2>&1; then
            say "$name"
            return 0
        fi
    done
    return 1
}

# at_boot UNIT: enable it. (Debian's update-rc.d refuses corosync, whose old init script has no runlevels.)
at_boot() {
    systemctl is-enabled -q "$1" 2>/dev/null || SYSTEMCTL_SKIP_SYSV=1 systemctl enable -q "$1" ||
        stop "cannot start $1 at boot"
}

# --- is this the right host?

[ "$(id -u)" = 0 ] || stop "run this as root"
[ ! -d /etc/pve ] || stop "this is a Proxmox VE host. Its pmxcfs replaces /etc/corosync/corosync.conf with
  /etc/pve/corosync.conf, and it has its own HA manager, not Pacemaker. Use pvecm to create a cluster here."
for address in $ADDRESSES; do
    ip -o address show to "$address" | grep -q . || stop "this host does not have the address $address of $NODE"
done
for program in corosync corosync-quorumtool pacemakerd $PROGRAMS; do
    has "$program" || stop "$program is not installed"
done
case $COROSYNC:$(corosync -v 2>/dev/null) in
    3:*"version '"[12].*) stop "corosync 2 or older is installed; these files are for corosync 3. Generate them again
  with host.distribution = \"sles15\" or versions.corosync = \"2.4\" in cluster.toml." ;;
    2:*"version '"[!2].*) stop "these files are for corosync 2, but another version is installed. Correct
  host.distribution or versions.corosync in cluster.toml, and generate them again." ;;
esac
case $(uname -n) in
    "$NODE"|"$NODE".*) ;;
    *) note "the name of this host is $(uname -n); in the cluster it will be $NODE" ;;
esac
[ -d /run/systemd/system ] && systemd=1 || systemd=
new="$here/corosync.conf"

# --- which firewall file does this host load at boot?

# loads: does the service $unit of this host load $file?
loads() {
    systemctl cat "$unit.service" >/dev/null 2>&1 || return 1
    path=$(printf '%s' "$file" | sed 's/\./\\./g')
    if [ -n "$plugin" ]; then
        cat "$plugin" 2>/dev/null
    elif [ "$FIREWALL" = iptables ]; then
        # The unit requires the file and runs a script that reads it.
        systemctl cat "$unit.service"
    else
        systemctl show -p ExecStart "$unit.service"
    fi | grep -q "\(^\|[^[:alnum:]_./-]\)$path\([^[:alnum:]_./-]\|\$\)"
}

# boot_file TOOL: sets $unit, $file and $plugin: the service that loads the tool's rules at boot, and its file.
boot_file() {
    first=
    for row in $BOOT_FILES; do
        [ "${row%%:*}" = "$1" ] || continue
        row=${row#*:}
        unit=${row%%:*}
        row=${row#*:}
        file=${row%%:*} plugin=${row#*:}
        first=${first:-$file}
        if [ -n "$systemd" ] && loads; then
            return 0
        fi
    done
    unit= file=$first
    [ -z "$systemd" ] ||
        stop "no service on this host loads $1 rules at boot: they would be lost at the next reboot.
  Install the service ($BOOT_PACKAGES), or
  choose another host.firewall in cluster.toml."
}

# lasts FILE: after the rules were written there, stops unless the next boot will load them.
lasts() {
    if [ -z "$unit" ]; then
        note "there is no systemd here: make sure that $file is loaded at boot"
        return 0
    fi
    at_boot "$unit"
    cmp -s "$1" "$file" && loads ||
        stop "$unit does not load these rules at boot: this host would be open after a reboot"
}

# Other services that change the firewall at boot: the last one to start would win.
rivals() {
    for other in $FIREWALL_UNITS; do
        case " $OWN_UNITS " in *" $other "*) continue ;; esac
        systemctl is-enabled -q "$other.service" 2>/dev/null || continue
        # Skip aliases of a service.
        [ "$(systemctl show -p Id "$other.service")" = "Id=$other.service" ] || continue
        # The ufw service is always enabled; this setting turns it on.
        [ "$other" != ufw ] || grep -qs '^ENABLED=yes' /etc/ufw/ufw.conf || continue
        say "$other"
    done
}

if [ "$FIREWALL" != none ] && [ -n "$systemd" ]; then
    others=$(rivals | tr '\n' ' ')
    others=${others% }
    [ -z "$others" ] || stop "$others also changes the firewall at boot, and could remove these rules or block the
  nodes. Disable it (systemctl disable --now $others), or choose it as host.firewall in cluster.toml."
fi

# --- which existing rules would be lost?

# foreign NEW INSTALLED: prints the rules from standard input that are in neither file. The installed file counts only
# if it is ours. Rules are converted to the form in the files: without masks of single hosts and quotes.
foreign() {
    ours=$(mktemp)
    { cat "$1"; ! grep -qs hadoctor:cluster "$2" || cat "$2"; } | sed 's/^[[:blank:]]*//; s/"//g' > "$ours"
    sed 's/^[[:blank:]]*//; s,/\(32\|128\) , ,; s/"//g' | grep -vxF -f "$ours" || :
    rm -f "$ours"
}

not_alone() {
    stop "$1 would remove these rules of other programs:
$2
  Keep your firewall instead: add the lines with hadoctor:cluster from $1 to it, and set host.firewall = \"none\" in
  cluster.toml."
}

iptables_of() { [ "$1" = 4 ] && echo iptables || echo ip6tables; }

# The port of the ssh session that this runs in. sudo and su remove it from the environment, but their parents have it.
ssh_port() {
    process=$$
    while [ "${process:-0}" -gt 1 ]; do
        port=$(tr '\0' '\n' 2>/dev/null < "/proc/$process/environ" | sed -n 's/^SSH_CONNECTION=.* //p')
        if [ -n "$port" ]; then
            say "$port"
            return 0
        fi
        process=$(sed -n 's/^PPid:[[:blank:]]*//p' "/proc/$process/status")
    done
}

# The ports on which sshd can be reached from outside.
sshd_ports() {
    has sshd && has ss || return 0
    for port in $(sshd -T 2>/dev/null | sed -n 's/^port //p'); do
        if ss -Hltn "sport = :$port" | grep -qv ' \(127\.[0-9.]*\|\[::1\]\):'; then
            say "$port"
        fi
    done
}

# Closing the ssh port would end this session, or prevent the next one.
port=$(ssh_port)
if [ "$FIREWALL" != none ] && [ -n "$port" ]; then
    case " $OPEN " in
        *" tcp/$port "*) ;;
        *) stop "you are connected by ssh on port $port, which the new rules would block: add tcp/$port to
  host.open in cluster.toml" ;;
    esac
fi
if [ "$FIREWALL" != none ]; then
    for port in $(sshd_ports); do
        case " $OPEN " in
            *" tcp/$port "*) ;;
            *) stop "sshd listens on port $port, which the new rules would block, so nobody could log in: add
  tcp/$port to host.open in cluster.toml" ;;
        esac
    done
fi
# Rules of docker, libvirt, fail2ban and the like must not be lost; empty chains may.
case $FIREWALL in
    nftables)
        boot_file nft
        said=$(nft -c -f "$here/nftables.conf" 2>&1) || stop "nft rejects the rules: $said"
        others=$(nft list ruleset | grep -v '[{}]$\|^[[:blank:]]*type ' | grep . |
            foreign "$here/nftables.conf" "$file")
        [ -z "$others" ] || not_alone nftables.conf "$others"
        ;;
    iptables)
        for version in 4 6; do
            rules="$here/rules.v$version"
            tool=$(iptables_of $version)
            boot_file "$tool"
            said=$("$tool-restore" --test "$rules" 2>&1) || stop "$tool-restore rejects the rules: $said"
            others=$("$tool-save" | grep '^-A' | foreign "$rules" "$file")
            [ -z "$others" ] || not_alone "rules.v$version" "$others"
        done
        ;;
esac

if [ -n "$check" ]; then
    say "no obstacle found on $NODE; nothing was changed"
    exit 0
fi

# --- is another cluster running? Checked last, so that nobody stops it only to see this script fail for another reason

if pidof corosync >/dev/null; then
    cmp -s "$new" /etc/corosync/corosync.conf || stop "corosync is running here with a different
  corosync.conf. Stop it on all nodes first: systemctl stop pacemaker corosync. (README.md explains how to keep the
  resources running.)"
    if [ -n "$ENCRYPTED" ] && [ -e "$here/authkey" ]; then
        cmp -s "$here/authkey" /etc/corosync/authkey || stop "corosync is running here with a different key"
    fi
fi

# --- /etc/hosts: add the nodes, and remove this node's name from loopback addresses

# Prints the new content of /etc/hosts.
hosts() {
    awk -v lines="$here/hosts" -v own="$NODE" '
        BEGIN {
            while ((getline line < lines) > 0) {
                split(line, word, "\t")
                if (word[1] ~ /^127\./ || word[1] == "::1") continue
                name[++count] = word[2]; address[count] = word[1]
            }
        }
        {
            text = $0
            sub(/#.*/, "", text)
            size = split(text, word)
            loopback = word[1] ~ /^127\./ || word[1] == "::1"
            rest = word[1]; left = 0; hit = 0
            for (i = 2; i <= size; i++) {
                for (n = 1; n <= count; n++) {
                    if (tolower(word[i]) != tolower(name[n])) continue
                    if (word[1] == address[n]) there[n] = 1
                    else if (!loopback) print "note: /etc/hosts has " word[i] " with address " word[1] " too" > "/dev/stderr"
                }
                if (loopback && tolower(word[i]) == tolower(own)) hit = 1
                else { rest = rest "\t" word[i]; left++ }
            }
            print (hit ? (left ? rest : "# " $0) : $0)
        }
        END { for (n = 1; n <= count; n++) if (!(n in there)) print address[n] "\t" name[n] }
    ' /etc/hosts
}
wanted=$(mktemp)
rotation=$(mktemp)
trap 'rm -f "$wanted" "$rotation"' EXIT
[ -e /etc/hosts ] || : > /etc/hosts
hosts > "$wanted"
if cmp -s "$wanted" /etc/hosts; then
    say "/etc/hosts: up to date"
elif ask "add the nodes to /etc/hosts"; then
    keep /etc/hosts
    cat "$wanted" > /etc/hosts
fi
if grep -qs '^[[:blank:]]*manage_etc_hosts:[[:blank:]]*[^fF[:blank:]]' /etc/cloud/cloud.cfg /etc/cloud/cloud.cfg.d/*.cfg
then
    note "cloud-init changes /etc/hosts at each boot: set manage_etc_hosts to false in /etc/cloud/cloud.cfg.d"
fi

# --- the key and the configuration, the same on all nodes

if [ -n "$ENCRYPTED" ]; then
    if [ -e "$here/authkey" ]; then
        put "$here/authkey" /etc/corosync/authkey 400 || stop "the cluster needs its key"
    elif [ ! -e /etc/corosync/authkey ]; then
        stop "/etc/corosync/authkey is missing: create it once and copy it to all nodes, see README.md"
    else
        put /etc/corosync/authkey /etc/corosync/authkey 400
    fi
fi
# The test opens the log file, and only Debian's package has this folder.
mkdir -p /var/log/corosync
case $COROSYNC in
    2) said=$(COROSYNC_MAIN_CONFIG_FILE=$new corosync -t 2>&1) ;;
    *) said=$(corosync -t -c "$new" 2>&1) ;;
esac || stop "corosync rejects corosync.conf: $said"
# RHEL and SUSE only rotate the logs in /var/log/cluster: this one would grow until the disk is full.
if [ -d /etc/logrotate.d ] && { [ -e /etc/logrotate.d/hadoctor ] || ! grep -qs /var/log/corosync/ /etc/logrotate.d/*; }
then
    cat > "$rotation" <<END
/var/log/corosync/corosync.log {
    missingok
    notifempty
    compress
    copytruncate
    weekly
    rotate 8
}
END
    put "$rotation" /etc/logrotate.d/hadoctor 644 || :
fi
put "$new" /etc/corosync/corosync.conf 644 || stop "the cluster needs its corosync.conf"
for old in /etc/corosync/service.d/*; do
    if [ -e "$old" ] && ask "remove $old, which corosync 2 and later ignores"; then
        keep "$old"
        rm -f "$old"
    fi
done
for old in $SETTINGS; do
    if [ -e "$old" ] && grep -q '^[[:blank:]]*START=' "$old" && ask "remove the unused START line from $old"; then
        keep "$old"
        sed -i '/^[[:blank:]]*START=/d' "$old"
    fi
done

# --- the clock

if [ -n "$CHRONY" ]; then
    if has chronyd; then
        for conf in $CHRONY_FILES; do
            [ ! -d "${conf%/*}" ] || break
        done
        before=$(cksum "$conf" 2>/dev/null || :)
        if [ -e "$here/chrony.conf" ]; then
            put "$here/chrony.conf" "$conf" 644 || :
        fi
        if [ -n "$systemd" ] && name=$(unit $CHRONY_UNITS); then
            at_boot "$name"
            if [ "$before" != "$(cksum "$conf" 2>/dev/null || :)" ]; then
                systemctl restart "$name"
            else
                systemctl is-active -q "$name" || systemctl start "$name"
            fi
        fi
    else
        note "chronyd is not installed; the clocks of the nodes must agree"
    fi
fi

# --- the firewall

case $FIREWALL in
    ufw|firewalld)
        if [ "$FIREWALL" = firewalld ] && [ -n "$systemd" ]; then
            if systemctl is-enabled -q firewalld && systemctl is-active -q firewalld; then
                :
            elif ask "start firewalld, now and at boot"; then
                at_boot firewalld
                systemctl start firewalld
            fi
        fi
        if sh "$here/$FIREWALL.sh" --check >/dev/null 2>&1; then
            say "$FIREWALL: allows cluster traffic"
        elif ask "allow cluster traffic in $FIREWALL"; then
            sh "$here/$FIREWALL.sh" || stop "$FIREWALL rejected the rules"
        fi
        if [ "$FIREWALL" = ufw ] && [ -n "$systemd" ]; then
            at_boot ufw
        fi
        case $FIREWALL in
            ufw) default=$(ufw status verbose || :) fix="ufw default deny incoming" ;;
            firewalld) default=$(firewall-cmd --list-all 2>/dev/null || :) fix="choose another zone or target" ;;
        esac
        if say "$default" | grep -q '^Default: allow (incoming)\|^[[:blank:]]*target: ACCEPT'; then
            note "$FIREWALL accepts all traffic by default, so this host is open to everyone. To change that: $fix"
        fi
        ;;
    nftables)
        boot_file nft
        new_rules=
        cmp -s "$here/nftables.conf" "$file" || new_rules=1
        if put "$here/nftables.conf" "$file" 755; then
            nft -f "$file" || stop "nft cannot load $file"
            lasts "$here/nftables.conf"
            # --yes does not start the unit, as existing command lines must not change more than they did.
            if [ -n "$new_rules" ] && [ -n "$start" ] && [ -n "$unit" ] && ! systemctl is-active -q "$unit"; then
                if [ -z "$yes" ] && ask "start $unit"; then
                    systemctl start "$unit" || stop "$unit does not start: journalctl -u $unit"
                else
                    note "the rules are in effect, but $unit cannot be reloaded until: systemctl start $unit"
                fi
            fi
        fi
        ;;
    iptables)
        for version in 4 6; do
            tool=$(iptables_of $version)
            boot_file "$tool"
            if put "$here/rules.v$version" "$file" 640; then
                "$tool-restore" "$file" || stop "$tool-restore cannot load $file"
                lasts "$here/rules.v$version"
            fi
        done
        ;;
esac

# --- services that only the cluster may start

if [ -n "$systemd" ]; then
    for name in $UNITS; do
        if systemctl is-enabled -q "$name" 2>/dev/null && ask "stop starting $name at boot (the cluster starts it)"; then
            systemctl disable "$name"
        fi
    done
fi

# --- now and at boot

if [ -z "$start" ]; then
    say "nothing was started"
elif [ -z "$systemd" ]; then
    note "there is no systemd here: start corosync, then pacemaker"
else
    services="corosync${DEVICE:+ corosync-qdevice} pacemaker"
    if [ -n "$DEVICE" ] && [ ! -d /etc/corosync/qdevice/net/nssdb ]; then
        note "the certificates of the quorum device $DEVICE are missing: see README.md"
        services="corosync pacemaker"
    fi
    for name in $services; do
        if systemctl is-enabled -q "$name" && systemctl is-active -q "$name"; then
            say "$name: running, and enabled at boot"
        elif ask "start $name, now and at boot"; then
            at_boot "$name"
            systemctl start "$name" || stop "$name does not start: journalctl -u $name"
        fi
    done
fi
if [ -d "$kept" ]; then
    say "replaced files were saved in $kept"
fi
if [ -n "$undone" ]; then
    say "not done:$undone"
fi
