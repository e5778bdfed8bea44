"""Finds the arguments of the unknown programs that a text quotes, as any of them may be a password.

Arguments are shown only for the programs that hadoctor understands, whose secrets `secret_places`
finds. This module also runs under Python 3.6.

A list of the options that take a password is never complete.
"""

from __future__ import annotations

import re
from collections.abc import Iterator

from hadoctor.util.secret_values import QUOTED_STRING, starred

_CLUSTER_COMMAND = (
    rb"(?<![\w.-])(?:(?:pcs|crm|\$\{?_?(?:PCS|CRM|pcs|crm)\w{0,9}\}?\"?)[ \t]+(?:[a-z$\\]|-[fFw] |--)"
    rb"|(?:crm_[a-z]{1,12}|corosync-[a-z]{1,12}|cibadmin|cibsecret|stonith_admin|attrd_updater) +-"
    rb"|(?:systemctl|drbdadm) [a-z-]|params |kill -s 0 |reboot -f|sysrq-trigger|(?<![^\n])-A [A-Z]{4}"
    rb"|-[AID] (?:INPUT|OUTPUT|FORWARD|ufw6?-[a-z-]{1,40}) (?:\d{1,4} )?-[a-z] )"
)
"""Matches the start of a cluster command, whose secrets `secret_places` can find. Such a command stays
readable even among the arguments of an unknown program, such as `sshpass`. So does a rule of iptables."""
_UNDERSTOOD_PROGRAM = (
    rb"pcs|crm\w*|corosync[\w-]*|pacemaker[\w-]*|cib(?:admin|secret)|stonith_admin|attrd_updater|sbd|booth"
    rb"|pvecm|ha-manager|drbd\w+|systemctl|service|journalctl|p?kill(?:all)?|reboot|shutdown|poweroff|halt"
    rb"|ip|tc|if(?:up|down|config|reload)|ethtool|nmcli|netplan|networkctl|nft|ip6?tables[\w-]*|ufw"
    rb"|firewall-cmd|apt(?:-get)?|dpkg|dnf|yum|rpm|zypper|needrestart|date|timedatectl|hostnamectl|sysctl"
    rb"|modprobe|setenforce|u?mount|[lv][vg](?:change|remove)|rm|mv|cp|ln|mkdir|ch(?:mod|own|grp|attr)"
    rb"|exportfs|fuser|hdbnsutil|cat|head|tail|tee|truncate|(?:sha\d+|md5)sum|ls|df|findmnt|lsblk"
    rb"|restorecon|semanage|setsebool|ausearch|sealert|zfs|zpool"
    rb"|cd|set|sleep|exit|return|export|local|readonly|declare|test|\[|op|meta"
)
"""Matches the programs whose arguments are shown: the cluster's tools, commands that help to explain an
incident, and the shell's built-ins. `op` and `meta` are not programs: they begin the continuation of a crm
or pcs command whose backslash was lost."""
_IPMI_CONNECTION = rb"-(?:I lan(?:plus)?|H [\w.:-]+|p \d{1,5}|L (?:ADMINISTRATOR|OPERATOR|USER))"
"""Matches the options of ipmitool that say where and how it connects. They explain why fencing failed."""
_WRAPPERS = {
    b"sudo": (b"gu", 0),
    b"env": (b"u", 0),
    b"nohup": (b"", 0),
    b"exec": (b"", 0),
    b"timeout": (b"ks", 1),
    b"ssh": (b"FJilop", 1),
}
"""The programs that run another one, each with the letters of its options that take a value, and the number
of its operands."""
_COMMAND_INTRODUCTION = (
    rb"COMMAND=|\bCMD \(|\b(?i:execut(?:e|ing)|run(?:ning)?|calling|command(?: failed| line)?|cmd)"
    rb"(?: command)?(?:(?::|=|: | )[\"'`\[]? ?(?=/(?:[\w.-]{1,40}/){0,6}(?:s?bin|exe|libexec)/)"
    rb"|(?:=|: )[\"'`\[]? ?(?=/|(?:[\w.-]{1,40} ){1,4}-{1,2}[A-Za-z]))|\bExecuting: "
)
"""Matches the words with which a message introduces a command line, such as sudo's `COMMAND=`."""
_BEFORE_OPTION = (
    rb"(?<![\w./$-])(?=[\w./$-]{1,200}[}\"]{0,2}(?:[ \t]|\\\r?\n){1,200}-{1,2}[A-Za-z])"
    rb"(?!(?:no|the|with|use|try|option) )(?![\w./$-]+ +-(?:[A-Z][A-Z\d_]+|inf(?:inity)?)\b)"
    rb"(?![\w./$-]+ -(?:[r-][w-][xsStT-]){3}(?![^\s,;)]| +-))"
)
"""The beginning of a word that an option follows. `-EIO`, `-INFINITY` and `-rw-r--r--` are not options, and
a sentence may mention one, as in "no -T specified"."""
_COMMAND_WORD = (
    rb"(?:[ \t]|\\\r?\n)*(?!(?:[]|;]|&&|\|\||failed|returned|exited)[:,.]?(?!\S)|\(code=)"
    rb"([\w./${-]{1,200}\}?\"(?=[ \t]+-)|(?:-\w|[\w-]{1,99}=)?(?:%s)[^\s;:]*"
    rb"|\S*[^\s\"'`)\],;:])([\"'`)\],;:]*)" % QUOTED_STRING
)
"""A word of a command within other text, and the punctuation after it. The first form is the end of a quoted
program, as in `"${TOOL}" -p`."""
_LIST_ITEM = rb"[ub]?(?:'([^'\n]*)'|\"([^\"\n]*)\")"
_WORD_LIST = rb"\[%s(?:, ?%s){1,200}" % (_LIST_ITEM, _LIST_ITEM)
"""Matches a command as a list of words, as Python and JSON print it."""
_OPTION = rb"--[\w-]*=?|-[A-Za-z]"
_PATH = rb"\d?>{0,2}(?:/[\w.-]+){2,}/?"
RANDOM_WORD = (
    rb"(?<![^\s\"'])(?=\w{0,99}[a-z])(?=\w{0,99}[A-Z])(?=\w{0,99}\d)([^\W_]{8,})(?![^\s\"',;)])"
)
"""Matches a word with small letters, capitals and digits, as few names of hosts or users have."""
_LIKELY_PASSWORD = (
    rb"\s(?:-[aPpw] {0,9}|--auth[ =]|(?:-[uU]|--user)[ =]{0,9}[\"']?[\w.@\\-]{1,99}[:%]"
    rb"|-(?:A|X(?![a-z]|X:)) {0,9}(?=\S{8}|[\"'].{8}))"
    rb"(?![\"']?(?:[-/$%]|\S{0,99}:/|\d{1,5}(?:[.:]\d{1,5}){0,5}(?:/tcp|/udp)?(?![^\s\"';])))"
    rb"(?:'([^']+)'|\"([^\"]+)\"|([^\s\"']{4,}))|" + RANDOM_WORD
)
"""Matches the value of an option with which clients take a password, unless it is a path, a variable, a port
or an address. `-A` and `-X` have the pass phrases of SNMP, which are at least eight characters long. Java's
`-Xmx1024m` is none."""
_ARGUMENTS = rb"(?:%s|(?!\s[|&]|;\s).)*" % QUOTED_STRING
_SECRET_OPTIONS = (
    (rb"\bsnmp(?:bulk)?(?:get|getnext|walk|set|trap|inform|table|status)(?=\s)", b"AXc"),
    (rb"\A(?=\s*-)(?=.*(?<!\S)-(?:v ?3|l ?auth(?:No)?Priv|a ?(?:SHA|MD5)|x ?[AD]ES)\b)", b"AX"),
    (rb"\A(?=\s*-)(?=.*(?<!\S)-v ?2c\b)", b"c"),
    (rb"\bipmitool(?=\s)", b"Pky"),
)
"""How a client or a list of its options begins, and the letters of the options that take a secret. Other
programs use these letters for ordinary options."""
_OPTION_WITH_VALUE = rb"(?<!\S)-[%s] {0,9}(?![\"']?[-$])(?:'([^']+)'|\"([^\"]+)\"|([^\s\"'\\]+))"
_WORKING_FOLDER = rb"\s-w [a-z]+"
"""Matches an option of containers, whose agents take options without a program."""
_ARGUMENT_PUNCTUATION = (
    rb"(?<![\w=\\])([ub]?(\\{0,3}[\"']))([^\"'\\\n]{1,200})\2(?:,\s{0,40}|(?!\w))|, "
)


def with_plain_arguments(text: bytes) -> bytes:
    """Returns a text with blanks for the quotes and commas between arguments, and with hyphens for the
    typographic dashes of options. Positions stay valid."""

    def plain(item: re.Match[bytes]) -> bytes:
        word = b" " * len(item[1]) + item[3].replace(b" ", b"_") if item[1] else b""
        return word.ljust(len(item[0]))

    text = re.sub(rb" \xe2\x80[\x90-\x94](?=[A-Za-z])", b"   -", text)
    has_list = re.search(rb"(?:[\"']|, )--?[A-Za-z]|[\"']set\\?[\"']", text)
    return re.sub(_ARGUMENT_PUNCTUATION, plain, text) if has_list else text


def likely_password_places(command: bytes) -> Iterator[tuple[int, int]]:
    """Yields those of the `quoted_argument_places` that look like a password. The other arguments of a
    command in a configuration must stay, as rules read them and repairs write them back.

    These look like a password, unless they are a path, a port or an address:

    * a word of eight or more characters with small letters, capitals and digits;
    * the password in `-u user:password`;
    * the value of `-a`, `-p`, `-P` or `-w`, if it has at least four characters;
    * the value of `-A` or `-X`, if it has at least eight.

    The options in `_SECRET_OPTIONS` are masked whatever their value is."""
    yield from _secret_option_places(command)
    if re.match(rb"\s*--?[A-Za-z]", command):
        # These are only options, so the program is unknown. The pattern needs a blank before the first.
        for match in re.finditer(_LIKELY_PASSWORD, b" " + command):
            if not re.fullmatch(_WORKING_FOLDER, match[0]):
                start, end = match.span(match.lastindex or 0)
                yield start - 1, end - 1
    elif re.match(rb"\s*[\w/$]", command) and re.search(_LIKELY_PASSWORD, command):
        hidden = starred(command, quoted_argument_places(command))
        for match in re.finditer(_LIKELY_PASSWORD, command):
            start, end = match.span(match.lastindex or 0)
            if b"*" in hidden[start:end]:
                yield start, end


def _secret_option_places(command: bytes) -> Iterator[tuple[int, int]]:
    """Yields the places of the secrets of SNMP and IPMI, however short they are."""
    if b" -" not in command:
        return
    for start, letters in _SECRET_OPTIONS:
        for client in re.finditer(start + _ARGUMENTS, command):
            options = re.compile(_OPTION_WITH_VALUE % letters).finditer(command, *client.span())
            yield from (option.span(option.lastindex or 0) for option in options)


def quoted_argument_places(text: bytes) -> Iterator[tuple[int, int]]:
    """Yields the places of the arguments of the unknown programs that a text quotes.

    A command that the text does not announce is recognised by an option. Its end is unknown, so the words
    that may belong to the sentence around it are not masked."""
    yield from _listed_argument_places(text)
    if not re.search(rb"[ \t]--?[A-Za-z]|[ =:(\"'`\[]/|Executing: |COMMAND=", text):
        return
    starts = re.compile(
        rb"(?P<announced>%s)|(?=%s)|%s" % (_COMMAND_INTRODUCTION, _CLUSTER_COMMAND, _BEFORE_OPTION)
    )
    start = starts.search(text)
    while start:
        words = list(_command_words(text, start.end()))
        places = unknown_argument_places(text, words)
        if start["announced"]:
            yield from places
        else:
            yield from _without_prose(text, places)
        start = starts.search(text, words[-1][1] if words else start.end() + 1)


def _listed_argument_places(text: bytes) -> Iterator[tuple[int, int]]:
    """Yields the places of the arguments in the lists of words that have an option, except the options."""
    if b"'-" not in text and b'"-' not in text:
        return
    for listed in re.finditer(_WORD_LIST, text):
        items = re.compile(_LIST_ITEM).finditer(text, *listed.span())
        words = [item.span(item.lastindex or 0) for item in items]
        if any(text.startswith(b"-", start) for start, _ in words):
            for start, end in unknown_argument_places(text, words):
                option = re.match(_OPTION, text[start:end])
                yield start + (option.end() if option else 0), end


def _command_words(text: bytes, at: int) -> Iterator[tuple[int, int]]:
    """Yields the places of the words of the command that begins at `at` within other text."""
    pattern = re.compile(_COMMAND_WORD)
    word = pattern.match(text, at)
    while word:
        yield word.span(1)
        word = None if word[2].strip(b",") else pattern.match(text, word.end())


def unknown_argument_places(text: bytes, words: list[tuple[int, int]]) -> list[tuple[int, int]]:
    """Returns the places of the arguments of a command, unless its program is understood. `words` are the
    places of all its words. Paths are not masked, as they often are the cause of a failure."""
    if not words:
        return []
    understood = re.compile(_CLUSTER_COMMAND).search(text, words[0][0], words[-1][1])
    limit = understood.start() if understood else len(text)
    letters_with_value, wrapper_words_left = b"", 0
    for number, (start, end) in enumerate(words):
        word = text[start:end]
        name = word.rpartition(b"/")[2]
        if word.startswith(b"-"):
            wrapper_words_left += len(word) == 2 and word[1] in letters_with_value
        elif wrapper_words_left:
            wrapper_words_left -= 1
        elif name in _WRAPPERS:
            letters_with_value, wrapper_words_left = _WRAPPERS[name]
        elif re.fullmatch(_UNDERSTOOD_PROGRAM, name):
            break
        elif not re.match(rb"\w+=", word):
            arguments = words[number + 1 :]
            shown = _ipmi_connection(text, arguments) if name == b"ipmitool" else set()
            return [
                (first, min(last, limit))
                for first, last in arguments
                if first < limit
                and first not in shown
                and not re.fullmatch(_PATH, text[first:last])
            ]
    return []


def _ipmi_connection(text: bytes, arguments: list[tuple[int, int]]) -> set[int]:
    """Returns where the options in `_IPMI_CONNECTION` and their values begin."""
    starts: set[int] = set()
    for number, (value, end) in enumerate(arguments[1:]):
        option = arguments[number][0]
        if re.fullmatch(_IPMI_CONNECTION, text[option:end]):
            starts.update((option, value))
    return starts


def _without_prose(text: bytes, arguments: list[tuple[int, int]]) -> Iterator[tuple[int, int]]:
    """Yields the arguments without the names of options, and without the plain words and small numbers
    that are not the value of a short option."""
    previous_end, takes_value = 0, False
    for start, end in arguments:
        word = text[start:end]
        is_value = takes_value and not text[previous_end:start].strip(b" \t\\\r\n")
        option = re.match(_OPTION, word)
        if option:
            yield start + option.end(), end
        elif is_value or not re.fullmatch(rb"\(?(?:[A-Za-z][a-z']*|\d{1,3}|rc=\d+)\.?", word):
            yield start, end
        previous_end, takes_value = end, bool(option) and len(word) == 2
