"""The pcs commands that change corosync.conf: nodes, links, totem, quorum and SBD.

A command changes the file of the latest `cluster setup`. Before the first one, a partial file collects
the options, so that they can still be checked."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping, Sequence

from hadoctor.finding import Unchecked
from hadoctor.model.pcs import next_forms
from hadoctor.model.pcs.arguments import (
    LOGIN_OPTIONS,
    InvalidCommandError,
    NotUnderstoodError,
    command_name_span,
    foreign_option,
    is_foreign_to_login,
    parse_pairs,
    split_at_keywords,
    words_by_keyword,
)
from hadoctor.model.pcs.cib import Cib, OldForm
from hadoctor.model.pcs.commands import command
from hadoctor.model.pcs.corosync_conf import (
    LINK_NUMBERS,
    UNKNOWN_VALUE,
    ConfSection,
    CorosyncConf,
    generated_setting,
    setting_from_word,
)
from hadoctor.model.qdevice import DEFAULT_QDEVICE_ALGORITHM
from hadoctor.source import Span
from hadoctor.syntax.pcs import Invocation, PcsPair, Word

MAX_CLUSTERS = 20
"""The maximum number of `cluster setup` commands in one text that are checked."""
_SETUP_FORM = "cluster setup NAME NODE [addr=ADDRESS]... [transport ...] [totem ...] [quorum ...]"
_TOTEM_PREFIXES = {
    "totem": "",
    "transport": "",
    "compression": "knet_compression_",
    "crypto": "crypto_",
}
"""For each keyword of a command, the prefix that its options get in the totem section."""
_KNET_OPTIONS = (
    "link_priority ping_interval ping_precision ping_timeout pong_count transport".split()
)
"""The options of a link that get the prefix `knet_` in corosync.conf."""
# The options of `cluster setup` in pcs 0.9, which later releases no longer have.
_OLD_TOTEM_OPTIONS = (
    "token token_coefficient join consensus miss_count_const fail_recv_const netmtu".split()
)
_OLD_QUORUM_OPTIONS = (
    "wait_for_all auto_tie_breaker last_man_standing last_man_standing_window".split()
)
_OLD_OTHER_OPTIONS = "transport rrpmode addr0 addr1 ipv6 encryption local".split()
_OLD_SETUP_OPTIONS = frozenset(
    f"--{name}" for name in (*_OLD_TOTEM_OPTIONS, *_OLD_QUORUM_OPTIONS, *_OLD_OTHER_OPTIONS)
)


@command("host auth")
def record_addresses(cib: Cib, invocation: Invocation) -> None:
    """Records the address of each host, which later commands use as its default address."""
    for flag in invocation.options.values():
        if is_foreign_to_login(flag.name.text):
            raise foreign_option(flag.name, LOGIN_OPTIONS).in_any_command()
    for name, options in _parse_hosts(invocation.words):
        for address in _addresses(options):
            # The address is `HOST`, `HOST:PORT` or `[IPV6]:PORT`. The port belongs to pcsd, so it is
            # dropped.
            host = address.text.lstrip("[").partition("]")[0]
            host = host.partition(":")[0] if address.text.count(":") == 1 else host
            cib.corosync_confs.addresses[name.text] = address.with_text(host)


@command("cluster setup")
def setup(cib: Cib, invocation: Invocation) -> None:
    if len(cib.corosync_confs.files) >= MAX_CLUSTERS:
        raise NotUnderstoodError(f"only {MAX_CLUSTERS} clusters are checked", invocation.at)
    conf = (
        _setup_0_9(cib, invocation)
        if "--name" in invocation.options
        else _setup_0_10(cib, invocation)
    )
    if not conf.nodelist.sections:
        raise InvalidCommandError("the nodes are missing", invocation.at, expected=_SETUP_FORM)
    conf.update_two_node()
    cib.corosync_confs.files.append(conf)


def _setup_0_10(cib: Cib, invocation: Invocation) -> CorosyncConf:
    """Returns the corosync.conf for `cluster setup` in the syntax of pcs 0.10 and later."""
    if _OLD_SETUP_OPTIONS.intersection(invocation.options):
        raise InvalidCommandError(
            "options of pcs 0.9 without --name", invocation.at, expected=_SETUP_FORM
        )
    if not invocation.words:
        raise InvalidCommandError(
            "the cluster name is missing", invocation.at, expected=_SETUP_FORM
        )
    at = command_name_span(invocation)
    conf = CorosyncConf(at, invocation.words[0], corosync_2=False)
    parts = words_by_keyword(invocation.words[1:], "transport", "totem", "quorum")
    for name, options in _parse_hosts(parts[""]):
        _add_node(cib, conf, name, options)
    transport, *transport_words = parts["transport"] or [Word("knet", at)]
    conf.totem.set(setting_from_word("transport", transport))
    next_forms.record_dropped_values(cib, [setting_from_word("transport", transport)])
    conf.totem.update(parse_pairs(parts["totem"]))
    conf.quorum.update(parse_pairs(parts["quorum"]))
    links = []
    for keyword, words in split_at_keywords(transport_words, "link", "compression", "crypto"):
        if keyword and keyword.text == "link":
            links.append((keyword.at, parse_pairs(words)))
            next_forms.record_dropped_values(cib, parse_pairs(words), "knet_")
        else:
            _update_totem(cib, conf, words, _TOTEM_PREFIXES[keyword.text] if keyword else "")
    has_crypto = any(name.startswith("crypto_") for name in conf.totem.settings)
    if transport.text == "knet" and (cib.targets.pcs.since(next_forms.NEXT_PCS) or not has_crypto):
        for key, default in (("crypto_cipher", "aes256"), ("crypto_hash", "sha256")):
            if key not in conf.totem.settings:
                conf.totem.set(generated_setting(key, default, at))
    taken = {number.text for _, options in links if (number := _link_number(options))}
    free = (str(number) for number in LINK_NUMBERS if str(number) not in taken)
    # A link without a number gets the lowest free one, or the first invalid one if none is free.
    for place, options in links:
        _set_link(
            conf,
            _link_number(options) or Word(next(free, str(len(LINK_NUMBERS))), place),
            options,
            place,
        )
    conf.totem.sections.sort(key=lambda section: section.get("linknumber"))
    return conf


def _update_totem(cib: Cib, conf: CorosyncConf, words: Sequence[Word], prefix: str) -> None:
    settings = parse_pairs(words)
    next_forms.record_dropped_values(cib, settings, prefix)
    conf.totem.update(settings, prefix)


def _parse_hosts(words: Iterable[Word]) -> Iterator[tuple[Word, list[PcsPair]]]:
    """Returns each host name with the options that follow it."""
    hosts: list[tuple[Word, list[PcsPair]]] = []
    for word in words:
        if (pair := word.pair()) is None:
            hosts.append((word, []))
        elif hosts:
            hosts[-1][1].append(pair)
        else:
            raise InvalidCommandError("the name of a node is missing", word.at)
    return iter(hosts)


def _addresses(options: Iterable[PcsPair]) -> list[Word]:
    return [option.value for option in options if option.name.text == "addr"]


def _add_node(cib: Cib, conf: CorosyncConf, name: Word, options: Sequence[PcsPair]) -> None:
    for option in options:
        if option.name.text not in ("addr", "watchdog", "device"):
            raise InvalidCommandError(
                "unknown option of a node", option.at, expected="addr=ADDRESS"
            )
    if conf.corosync_2:
        first, *others = _split_addresses(name)
        conf.add_node(first, (first, *others))
    elif "," in name.text:
        raise InvalidCommandError("only pcs 0.9 takes NODE,ADDRESS, and it needs --name", name.at)
    else:
        conf.add_node(
            name, _addresses(options) or [cib.corosync_confs.addresses.get(name.text, name)]
        )


def _split_addresses(word: Word) -> Iterator[Word]:
    """Yields the addresses in `node,altaddr`."""
    source, start = word.at.source, word.value.start
    is_verbatim = source.data[start : word.value.end] == word.text.encode()
    for text in word.text.split(","):
        end = start + len(text.encode())
        yield Word(text, Span(source, start, end) if is_verbatim else word.at)
        start = end + 1


def _setup_0_9(cib: Cib, invocation: Invocation) -> CorosyncConf:
    """Returns the corosync.conf for `cluster setup --name`, the syntax of pcs 0.9."""
    at, name_option = command_name_span(invocation), invocation.options["--name"]
    if name_option.value is None:
        raise InvalidCommandError("the name of the cluster is missing", name_option.at)
    conf = CorosyncConf(at, name_option.value, corosync_2=True)
    for name, options in _parse_hosts(invocation.words):
        _add_node(cib, conf, name, options)
    old_options = {
        name[2:]: PcsPair(flag.name.with_text(name[2:]), flag.value or Word("", flag.at), flag.at)
        for name, flag in invocation.options.items()
    }

    def setting(name: str, option: str, default: str = "") -> PcsPair:
        """Returns the setting `name` with the value of the command's `--option`, or with the default."""
        pair = old_options.get(option)
        return (
            pair._replace(name=pair.name.with_text(name))
            if pair
            else generated_setting(name, default, at)
        )

    totem = conf.totem
    # pcs 0.9 writes `secauth: off` unless the command has `--encryption 1`. An empty value writes nothing.
    totem.set(
        generated_setting(
            "secauth", "" if setting("", "encryption").value.text == "1" else "off", at
        )
    )
    totem.set(setting("transport", "transport", "udpu"))
    totem.set(
        setting(
            "rrp_mode", "rrpmode", "passive" if "addr0" in old_options or 1 in conf.links else ""
        )
    )
    if "ipv6" in old_options:
        totem.set(generated_setting("ip_version", "ipv6", old_options["ipv6"].at))
    totem.update(old_options[name] for name in _OLD_TOTEM_OPTIONS if name in old_options)
    conf.quorum.update(old_options[name] for name in _OLD_QUORUM_OPTIONS if name in old_options)
    for ring in (0, 1):
        if totem.get("transport") != "udp" or f"addr{ring}" not in old_options:
            break
        address = setting("bindnetaddr", f"addr{ring}")
        interface = ConfSection(
            "interface", address.at, (generated_setting("ringnumber", str(ring), at), address)
        )
        if broadcast := old_options.get(f"broadcast{ring}"):
            interface.set(generated_setting("broadcast", "yes", broadcast.at))
        else:
            interface.set(setting("mcastaddr", f"mcast{ring}", f"239.255.{ring + 1}.1"))
            interface.set(setting("mcastport", f"mcastport{ring}", "5405"))
            interface.set(setting("ttl", f"ttl{ring}"))
        totem.sections.append(interface)
    # A fix only removes `--name`. That is enough if the name comes before the nodes, and the command has no
    # other syntax of pcs 0.9.
    is_fixable = _OLD_SETUP_OPTIONS.isdisjoint(invocation.options) and all(
        word.at.start > name_option.at.start and "," not in word.text for word in invocation.words
    )
    cib.notices.old_forms.append(
        OldForm(
            name_option.at,
            "cluster setup --name",
            "0.10",
            _SETUP_FORM,
            name_option.value.at.text if is_fixable else "",
        )
    )
    return conf


@command("cluster config update")
def update_config(cib: Cib, invocation: Invocation) -> None:
    parts = words_by_keyword(invocation.words, *_TOTEM_PREFIXES)
    conf = cib.corosync_confs.last_or_excerpt(invocation)
    for keyword, prefix in _TOTEM_PREFIXES.items():
        _update_totem(cib, conf, parts[keyword], prefix)


@command("cluster node add")
def add_node(cib: Cib, invocation: Invocation) -> None:
    for conf in cib.corosync_confs.latest_file(invocation):
        for name, options in _parse_hosts(invocation.words):
            if not conf.node(name.text.partition(",")[0]):
                _add_node(cib, conf, name, options)
        conf.update_votes(command_name_span(invocation))


@command("cluster node remove", "cluster node delete")
def remove_nodes(cib: Cib, invocation: Invocation) -> None:
    for conf in cib.corosync_confs.latest_file(invocation):
        removed = {conf.node(word.text) for word in invocation.words}
        # pcs does not remove the last node.
        if remaining := [section for section in conf.nodelist.sections if section not in removed]:
            conf.nodelist.sections = remaining
            conf.update_votes(command_name_span(invocation))


@command("cluster link add")
def add_link(cib: Cib, invocation: Invocation) -> None:
    conf = cib.corosync_confs.last_or_excerpt(invocation)
    free = next((number for number in LINK_NUMBERS if number not in conf.links), len(LINK_NUMBERS))
    number = _link_number(parse_pairs(words_by_keyword(invocation.words, "options")["options"]))
    _change_link(
        cib,
        conf,
        number or Word(str(free), command_name_span(invocation)),
        invocation.words,
        command_name_span(invocation),
    )


@command("cluster link update")
def update_link(cib: Cib, invocation: Invocation) -> None:
    number = invocation.words[0]
    conf = cib.corosync_confs.last_or_excerpt(invocation)
    if conf is cib.corosync_confs.excerpt or number.text in map(str, conf.links):
        _change_link(cib, conf, number, invocation.words[1:], command_name_span(invocation))


@command("cluster link remove", "cluster link delete")
def remove_links(cib: Cib, invocation: Invocation) -> None:
    removed = {word.text for word in invocation.words}
    for conf in cib.corosync_confs.latest_file(invocation):
        # pcs does not remove the last link.
        if not removed.issuperset(map(str, conf.links)):
            totem = conf.totem
            totem.sections = [
                section for section in totem.sections if section.get("linknumber") not in removed
            ]
            for node in conf.nodelist.sections:
                node.remove(
                    *(f"ring{number}_addr" for number in LINK_NUMBERS if str(number) in removed)
                )


def _change_link(
    cib: Cib, conf: CorosyncConf, number: Word, words: Sequence[Word], at: Span
) -> None:
    parts = words_by_keyword(words, "options")
    options = parse_pairs(parts["options"])
    next_forms.record_dropped_values(cib, options, "knet_")
    nodes = [(conf.node(pair.name.text), pair) for pair in parse_pairs(parts[""])]
    if number.text not in map(str, LINK_NUMBERS):
        raise InvalidCommandError(f"links have the numbers 0 to {LINK_NUMBERS[-1]}", number.at)
    for node, address in nodes:
        if node:
            node.set(setting_from_word(f"ring{number.text}_addr", address.value))
    _set_link(conf, number, options, at)


def _link_number(options: Iterable[PcsPair]) -> Word | None:
    return next((option.value for option in options if option.name.text == "linknumber"), None)


def _set_link(conf: CorosyncConf, number: Word, options: Iterable[PcsPair], at: Span) -> None:
    interfaces = conf.totem.sections
    link = next(
        (interface for interface in interfaces if interface.get("linknumber") == number.text), None
    )
    if link is None:
        interfaces.append(
            link := ConfSection("interface", at, (setting_from_word("linknumber", number),))
        )
    for option in options:
        if option.name.text == "broadcast":
            link.set(
                generated_setting("broadcast", "yes" if option.value.text == "1" else "", option.at)
            )
        elif option.name.text != "linknumber":
            link.update([option], "knet_" if option.name.text in _KNET_OPTIONS else "")


@command("quorum update")
def update_quorum(cib: Cib, invocation: Invocation) -> None:
    settings = parse_pairs(invocation.words)
    conf = cib.corosync_confs.last_or_excerpt(invocation)
    conf.quorum.update(settings)
    conf.update_two_node()


@command("quorum device add")
def add_device(cib: Cib, invocation: Invocation) -> None:
    parts, at = (
        words_by_keyword(invocation.words, "model", "heuristics"),
        command_name_span(invocation),
    )
    if not parts["model"] or parts["model"][0].pair():
        raise InvalidCommandError("the model of the device is missing", invocation.at)
    device = ConfSection("device", at, [setting_from_word("model", parts["model"].pop(0))])
    _change_device(device, parts, at)
    conf = cib.corosync_confs.last_or_excerpt(invocation)
    # pcs rejects a second device, so the text must be showing an alternative to the first.
    conf.quorum.sections = [device]
    conf.quorum.remove("auto_tie_breaker", "last_man_standing", "last_man_standing_window")
    conf.update_two_node()


@command("quorum device update")
def update_device(cib: Cib, invocation: Invocation) -> None:
    conf, at = cib.corosync_confs.last_or_excerpt(invocation), command_name_span(invocation)
    if conf is cib.corosync_confs.excerpt and not conf.has_device:
        # `net` is the only model of quorum device.
        device = conf.quorum.section("device", at)
        device.set(generated_setting("model", "net", at))
        device.section("net", at).set(generated_setting("host", UNKNOWN_VALUE, at))
    for device in conf.quorum.sections:
        _change_device(device, words_by_keyword(invocation.words, "model", "heuristics"), at)


def _change_device(device: ConfSection, parts: Mapping[str, Sequence[Word]], at: Span) -> None:
    if not device.get("model").isalnum():
        raise NotUnderstoodError("unknown model", at)
    model = device.section(device.get("model"), at)
    device.update(parse_pairs(parts[""]))
    model.update(parse_pairs(parts["model"]))
    device.section("heuristics", at).update(parse_pairs(parts["heuristics"]))
    if model.name == "net":
        algorithm = model.get("algorithm") or DEFAULT_QDEVICE_ALGORITHM
        device.set(generated_setting("votes", "1" if algorithm == "ffsplit" else "", at))


@command("quorum device remove", "quorum device delete")
def remove_device(cib: Cib, invocation: Invocation) -> None:
    for conf in cib.corosync_confs.latest_file(invocation):
        conf.quorum.sections.clear()
        conf.update_votes(command_name_span(invocation))


@command("quorum device heuristics remove", "quorum device heuristics delete")
def remove_heuristics(cib: Cib, invocation: Invocation) -> None:
    for conf in cib.corosync_confs.latest_file(invocation):
        for device in conf.quorum.sections:
            device.section("heuristics", invocation.at).settings.clear()


@command("stonith sbd enable")
def enable_sbd(cib: Cib, invocation: Invocation) -> None:
    has_disks = "--device" in invocation.options or any(
        word.text.startswith("device=") for word in invocation.words
    )
    if any(word.text.startswith("SBD_") for word in invocation.words):
        cib.notices.unchecked.append(Unchecked("the settings of SBD in a command", invocation.at))
    for conf in cib.corosync_confs.latest_file(invocation):
        conf.diskless_sbd = not has_disks
        conf.update_votes(command_name_span(invocation))


@command("stonith sbd disable")
def disable_sbd(cib: Cib, invocation: Invocation) -> None:
    for conf in cib.corosync_confs.latest_file(invocation):
        conf.diskless_sbd = False
