"""Creates a file system in a new image, mounts it on a new directory, and cuts its power on request.

Arguments: the directory, "ext4" or "xfs", a seed, and the seconds that a file stays dirty at most.
Prints "mounted" when it is ready.
Each line of input is a cut, and a key of SHUTDOWN_FLAGS. The response is the number of segment
files that lost bytes, and the number of those bytes. The end of the input unmounts the image.
"""

import ctypes
import fcntl
import os
import random
import select
import struct
import subprocess
import sys
import time
from pathlib import Path

from own_image import require_on_image

IMAGE_BYTES = 2 << 30
SHUTDOWN = 0x8004587D  # EXT4_IOC_SHUTDOWN and XFS_IOC_GOINGDOWN
SHUTDOWN_FLAGS = {"flush-journal": 1, "flush-nothing": 2}
SYNC_FILE_RANGE_WRITE = 2
DIRTY_SECONDS = (float(sys.argv[4]) / 8, float(sys.argv[4]))
TICK_SECONDS = min(0.5, DIRTY_SECONDS[0])

directory = Path(sys.argv[1]).resolve()
image = directory.with_suffix(".img")
data = directory / "data"
canary = directory / "canary"
ages = random.Random(sys.argv[3])
libc = ctypes.CDLL(None, use_errno=True)


def run(*command):
    subprocess.run(command, check=True, stdin=subprocess.DEVNULL, stdout=sys.stderr)


def write_back_until_input():
    """Linux writes each file back when it has been dirty for 30 s. This does the same, but sooner."""
    written, due = {}, {}
    while not select.select([sys.stdin], [], [], TICK_SECONDS)[0]:
        for path in (os.path.join(parent, name) for parent, _, names in os.walk(data) for name in names):
            try:
                modified = os.stat(path).st_mtime_ns
                if path not in due:
                    if modified != written.get(path):
                        due[path] = time.monotonic() + ages.uniform(*DIRTY_SECONDS)
                elif due[path] <= time.monotonic():
                    del due[path]
                    written[path] = modified
                    write_back(path)
            except FileNotFoundError:
                pass  # The node has deleted or renamed it.


def write_back(path):
    """Unlike fsync, this does not commit the journal."""
    with open(path, "rb") as file:
        if libc.sync_file_range(file.fileno(), ctypes.c_int64(0), ctypes.c_int64(0), SYNC_FILE_RANGE_WRITE):
            raise OSError(ctypes.get_errno(), "sync_file_range failed", path)


def append_canary():
    token = os.urandom(16)
    with open(canary, "ab") as file:
        file.write(bytes(8192) + token)  # In a block of its own.
    return token


def shut_down(flag):
    """On any other file system, this ioctl can take the machine down."""
    descriptor = os.open(directory, os.O_RDONLY | os.O_DIRECTORY)
    require_on_image(descriptor, image)
    fcntl.ioctl(descriptor, SHUTDOWN, struct.pack("I", flag))
    os.close(descriptor)


def segments():
    return {path: path.read_bytes() for path in data.glob("*/*.log")}


def cut(flag, synced):
    before = segments()
    unsynced = append_canary()
    shut_down(flag)
    run("umount", directory)
    run("mount", "-o", "loop", image, directory)
    if synced not in canary.read_bytes():
        sys.exit("The cut has lost the synced canary")
    if unsynced in canary.read_bytes():
        sys.exit("The cut has kept the unsynced canary")
    # Recovery changes the files, and the analysis of a failure needs them as the cut left them.
    copy = f"{directory}-after-last-cut"
    run("rm", "-rf", copy)
    run("cp", "-a", "--sparse=always", data, copy)
    after = segments()
    changed = [(old, after.get(path, b"")) for path, old in before.items() if old != after.get(path)]
    lost = [len(old) - len(os.path.commonprefix([old, new])) for old, new in changed]
    return f"{sum(count > 0 for count in lost)} {sum(lost)}"


def main():
    directory.mkdir()
    with open(image, "xb") as file:
        file.truncate(IMAGE_BYTES)
    run("mkfs." + sys.argv[2], "-q", image)
    run("mount", "-o", "loop", image, directory)
    data.mkdir()
    response = "mounted"
    while True:
        synced = append_canary()
        run("sync", "--file-system", canary)
        print(response, flush=True)
        write_back_until_input()
        request = sys.stdin.readline().strip()
        if not request:
            break
        response = cut(SHUTDOWN_FLAGS[request], synced)
    run("umount", directory)


if __name__ == "__main__":
    main()
