"""The options of the `logging` section of corosync.conf: what is logged, and where.

corosync's parser stores all values as text, and they are validated before the daemon starts. Each setting
can be overridden for one subsystem.

`source` names the manual that documents an option; "daemon" means that the option's behaviour was found in
corosync itself."""

from __future__ import annotations

from hadoctor.model.option import Kind, Option

MANUAL = "corosync.conf(5)"
BOOLEAN_WORDS = ("yes", "no", "on", "off")
ON_OFF = ("on", "off")
# Priorities are case-insensitive, unlike the other values in corosync.conf.
PRIORITIES = ("emerg", "alert", "crit", "err", "error", "warning", "notice", "info", "debug")
FACILITIES = (
    *("daemon", "local0", "local1", "local2", "local3", "local4", "local5", "local6", "local7"),
    *("auth", "authpriv", "cron", "ftp", "kern", "lpr", "mail", "news", "syslog", "user", "uucp"),
)


def _keyword_option(
    path: str,
    meaning: str,
    words: tuple[str, ...],
    default: str = "",
    refused_at: str = "load",
    source: str = MANUAL,
) -> Option:
    """Returns a reloadable option whose value is one of `words`."""
    return Option(
        path,
        Kind.WORD,
        meaning,
        default=default,
        words=words,
        rejection_stage=refused_at,
        reloadable=True,
        source=source,
    )


def _log_output_options(section: str, top: bool, refused_at: str = "load") -> tuple[Option, ...]:
    """Returns the options that select log messages and their destinations in a section.

    `top` is true for `logging` itself and false for its subsections. Most options of a subsection have no
    default, as they inherit the value from `logging`. Where the daemon does not inherit it, they have one:
    a subsystem's section without `debug` turns debugging off."""

    def make_option(key: str, meaning: str, words: tuple[str, ...], default: str = "") -> Option:
        # The two obsolete names are not in the manual.
        source = MANUAL if key not in ("to_file", "syslog_level") else "daemon"
        return _keyword_option(f"{section}.{key}", meaning, words, default, refused_at, source)

    return (
        make_option("to_stderr", "log to standard error", BOOLEAN_WORDS, "yes" if top else ""),
        make_option("to_syslog", "log to syslog", BOOLEAN_WORDS, "yes" if top else ""),
        make_option(
            "to_logfile", "log to the file specified by logfile", BOOLEAN_WORDS, "no" if top else ""
        ),
        make_option(
            "to_file",
            "obsolete name of to_logfile; no log file is written unless to_logfile is also set",
            BOOLEAN_WORDS,
        ),
        Option(
            f"{section}.logfile",
            Kind.PATH,
            "path of the log file, which corosync opens at startup even if to_logfile is off",
            reloadable=True,
            source=MANUAL,
        ),
        make_option(
            "logfile_priority",
            "lowest priority of messages that are written to the log file",
            PRIORITIES,
            "info" if top else "",
        ),
        make_option("syslog_facility", "syslog facility for log messages", FACILITIES, "daemon"),
        make_option(
            "syslog_priority",
            "lowest priority of messages that are sent to syslog",
            PRIORITIES,
            "info" if top else "",
        ),
        make_option(
            "syslog_level", "obsolete name of syslog_priority that is still supported", PRIORITIES
        ),
        make_option(
            "debug",
            "enable debug logging (trace is more verbose than on)",
            ("on", "off", "trace"),
            "off",
        ),
    )


_TIMESTAMP = Option(
    "logging.timestamp",
    Kind.WORD,
    "add a timestamp to every log message",
    default="off",
    words=ON_OFF,
    rejection_stage="load",
    until="3.0",
    reloadable=True,
    source=MANUAL,
)

OPTIONS: tuple[Option, ...] = (
    *_log_output_options("logging", top=True),
    _TIMESTAMP,
    _TIMESTAMP._replace(
        meaning="add a timestamp to every log message (hires includes milliseconds)",
        default="hires",
        words=(*ON_OFF, "hires"),
        since="3.0",
        until="",
    ),
    _keyword_option(
        "logging.fileline",
        "add the source file and line number to every log message",
        ON_OFF,
        "off",
    ),
    _keyword_option(
        "logging.function_name", "add the function name to every log message", ON_OFF, "off"
    ),
    _keyword_option(
        "logging.blackbox",
        "keep the most recent log messages in memory for corosync-blackbox",
        ON_OFF,
        "on",
    ),
    Option(
        "logging.logger_subsys.subsys",
        Kind.TEXT,
        "subsystem that this section configures, in upper case, such as TOTEM or QUORUM (required)",
        reloadable=True,
        source=MANUAL,
    ),
    *_log_output_options("logging.logger_subsys", top=False),
    # corosync only stores a `logging_daemon` section for another program, whatever its content. So no word
    # in these options is certain to be rejected, and `rejection_stage` is empty below.
    Option(
        "logging.logging_daemon.name",
        Kind.TEXT,
        "daemon that this section configures (required); for corosync, the section acts like logging",
        reloadable=True,
        source="daemon",
    ),
    Option(
        "logging.logging_daemon.subsys",
        Kind.TEXT,
        "the daemon's subsystem that this section configures",
        reloadable=True,
        source="daemon",
    ),
    *_log_output_options("logging.logging_daemon", top=False, refused_at=""),
)
