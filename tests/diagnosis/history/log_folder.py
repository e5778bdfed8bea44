"""Reads the logs of recorded and constructed incidents."""

from hadoctor.collect.logs.files import read_log_files


def read_log_folder(folder):
    """Returns the log of each node in a folder."""
    return list(read_log_files([str(folder)]).nodes)
