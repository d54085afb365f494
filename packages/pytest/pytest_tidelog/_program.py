"""Finds the program: TIDELOG_BIN, then the one in a platform wheel, then the PATH."""

import json
import os
import shutil
import signal
import sys
from pathlib import Path

BUNDLE = Path(__file__).with_name("bundle")


def find_program() -> str:
    """Raises FileNotFoundError, which says what to install."""
    name = os.environ.get("TIDELOG_BIN")
    if not name and BUNDLE.exists():
        return _bundled_program()
    name = name or "tidelog"
    found = (sys.platform == "win32" and shutil.which(name + ".cmd")) or shutil.which(name)
    if not found:
        raise FileNotFoundError(
            f"Cannot find the program {name}. On Linux, install the wheel that contains it, which"
            " `./dev dist wheel-runtime` builds. Or add the bin directory of a Tidelog to the PATH,"
            " or set TIDELOG_BIN to its bin/tidelog. To use a running broker, set TIDELOG_TEST_API_URL."
        )
    return found


def _bundled_program() -> str:
    platform = json.loads((BUNDLE / "platform.json").read_bytes())
    # Each combination of system, processor and C library has its own dynamic loader.
    if not os.path.exists(platform["loader"]):
        raise FileNotFoundError(
            f"This wheel contains Tidelog for another platform: {platform['name']}. Install the small wheel,"
            " pytest_tidelog-VERSION-py3-none-any.whl, and a Tidelog that uses this machine's Java."
        )
    return str(BUNDLE / "bin" / "tidelog")


def main() -> None:
    """The command `tidelog` of a platform wheel. It ignores TIDELOG_BIN, which may name this command."""
    try:
        program = _bundled_program()
        signal.signal(signal.SIGPIPE, signal.SIG_DFL)  # The program would inherit that Python ignores it.
        os.execv(program, [program, *sys.argv[1:]])
    except OSError as error:
        print(f"tidelog: {error}", file=sys.stderr)
        sys.exit(3)
