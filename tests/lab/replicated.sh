#!/bin/sh
# The agent of a database without data. Like those of PostgreSQL and SAP HANA, it starts a replica at
# once, but forbids its promotion until it has caught up. Only the first start needs no time for that.
ROLE=/run/replicated.role
BEHIND=/run/replicated.behind
DATA=/var/lib/replicated
CATCHING_UP=20

score() {
    attrd_updater --name "master-${OCF_RESOURCE_INSTANCE%:*}" "$@"
}

monitor() {
    [ -e $ROLE ] || return 7
    read -r role < $ROLE
    if [ "$role" = primary ]; then
        score --update 1000
        return 8
    fi
    if [ -e $BEHIND ] && [ "$(date +%s)" -lt "$(cat $BEHIND)" ]; then
        score --update=-INFINITY
    else
        rm -f $BEHIND
        score --update 500
    fi
    return 0
}

case $1 in
start)
    [ -e $DATA/damaged ] && exit 1
    [ -e $ROLE ] && exit 0
    [ -d $DATA ] && echo $(($(date +%s) + CATCHING_UP)) > $BEHIND
    mkdir -p $DATA
    echo replica > $ROLE
    monitor
    ;;
stop)
    rm -f $ROLE $BEHIND
    score --delete
    exit 0
    ;;
promote)
    [ -e $BEHIND ] && exit 1
    echo primary > $ROLE
    score --update 1000
    exit 0
    ;;
demote) echo replica > $ROLE ;;
monitor) monitor ;;
validate-all) ;;
meta-data)
    cat << END
<?xml version="1.0"?>
<resource-agent name="replicated" version="1.0">
<version>1.0</version>
<longdesc lang="en">A database whose replica needs time to catch up.</longdesc>
<shortdesc lang="en">A replicated database</shortdesc>
<parameters/>
<actions>
<action name="start" timeout="20s"/>
<action name="stop" timeout="20s"/>
<action name="promote" timeout="20s"/>
<action name="demote" timeout="20s"/>
<action name="monitor" timeout="20s" interval="10s" role="Promoted"/>
<action name="monitor" timeout="20s" interval="4s" role="Unpromoted"/>
<action name="validate-all" timeout="20s"/>
<action name="meta-data" timeout="5s"/>
</actions>
</resource-agent>
END
    ;;
*) exit 3 ;;
esac
