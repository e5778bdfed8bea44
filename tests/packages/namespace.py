"""Runs an installation as root, in namespaces whose changes end with the test."""

import os
import subprocess

from tests.required import require

OVERLAYS = """
mkdir layers; mount -t tmpfs none layers
for top in usr var etc opt; do
    mkdir layers/$top layers/work-$top
    mount -t overlay none -o lowerdir=/$top,upperdir=layers/$top,workdir=layers/work-$top /$top
done
rm -rf /var/lib/hadoctor
"""


def isolated(commands, folder, *, has_network=False):
    require(None if os.geteuid() == 0 else "needs root")
    command = ["unshare", "--mount", *(() if has_network else ("--net",)), "sh", "-exc", commands]
    done = subprocess.run(command, cwd=folder, capture_output=True, text=True, timeout=600)
    assert done.returncode == 0, done.stderr
    return done.stdout
