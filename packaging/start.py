"""The `__main__.py` of the packages, the archive and hadoctor.pyz. Any Python must be able to parse it."""

import os
import sys

if sys.version_info < (3, 10):  # noqa: UP036
    sys.stderr.write("hadoctor: needs Python 3.10 or newer, not " + sys.version.split()[0] + "\n")
    sys.stderr.write(
        "The portable archive has its own: 'make portable' builds hadoctor-*-linux-*.tar.xz.\n"
        "With Python 3.6 here, another computer can run: hadoctor diagnose --on USER@NODE\n"
    )
    sys.exit(2)

# Files in a zip are found by comparing paths as text, so ./hadoctor.pyz must lose its dot.
sys.path[0] = os.path.abspath(sys.path[0])

from hadoctor.cli import main  # noqa: E402

main()
