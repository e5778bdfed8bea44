#!/bin/sh
# Use the system's default Python if it is new enough, as psutil is installed for that one.
# Otherwise use the newest.
python=$HADOCTOR_PYTHON
if [ -z "$python" ]; then
    for one in /usr/local/bin/python3.[1-9][0-9] /usr/bin/python3.[1-9][0-9]; do
        if [ -x "$one" ]; then python=$one; fi
        if [ "$one" -ef /usr/bin/python3 ]; then break; fi
    done
fi
if ! command -v "$python" >/dev/null; then
    echo "hadoctor: needs Python 3.10 or newer: install it, or set HADOCTOR_PYTHON to its path" >&2
    echo "The portable archive has its own: 'make portable' builds hadoctor-*-linux-*.tar.xz." >&2
    echo "With Python 3.6 here, another computer can run: hadoctor diagnose --on USER@NODE" >&2
    exit 2
fi
