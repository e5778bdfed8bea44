#!/bin/sh
# Removes the bytecode before an upgrade or a removal.
if [ -d /usr/lib/hadoctor ]; then
    find /usr/lib/hadoctor -name __pycache__ -prune -exec rm -rf {} +
fi

# Only for a removal does dpkg pass "remove", and rpm 0.
journal=/var/lib/hadoctor
if [ "$1" = remove ] || [ "$1" = 0 ] && [ -d $journal ]; then
    if [ -n "$(grep -sL '^ "state": "undone"' $journal/repairs/*/entry.json)" ] ||
        ! flock -n $journal/lock rm -rf $journal/repairs $journal/lock; then
        echo "hadoctor: keeping $journal: it has repairs that were not undone"
    else
        rmdir $journal || true
    fi
fi
