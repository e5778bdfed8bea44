#!/bin/sh
# Runs hadoctor with the Python in this folder. It exports nothing: crm, pcs and the fence agents would
# inherit it, and they need the node's own Python and libraries.
case $0 in
    */*) hadoctor_command=$0 ;;
    *) hadoctor_command=./$0 ;;
esac
if [ -L "$hadoctor_command" ]; then hadoctor_command=$(readlink -f "$hadoctor_command"); fi
hadoctor_folder=${hadoctor_command%/*}
if [ ! -x "$hadoctor_folder/python/bin/python3" ]; then
    echo "hadoctor: cannot run $hadoctor_folder/python/bin/python3" >&2
    echo "Unpack the whole archive, on a file system that is not mounted with noexec." >&2
    exit 2
fi
exec "$hadoctor_folder/python/bin/python3" -I -B "$hadoctor_folder/lib" "$@"
