"""Mounts ext4 on a new loop device over image.c, and removes all that when the standard input ends.

Arguments: the mount point, and the KiB of the largest request. The working directory has image.c and its control file.
"""

import contextlib
import ctypes
import fcntl
import os
import pathlib
import select
import subprocess
import sys
import threading
import time

LOOP_CTL_ADD = 0x4C80
LOOP_CTL_REMOVE = 0x4C81
SYNC_FILE_RANGE_WRITE = 2


def run(*command):
    subprocess.run(command, check=True, stdin=subprocess.DEVNULL, stdout=sys.stderr)


def serve_image(undo):
    run("gcc", "-O2", "-o", "server", "image.c")
    image = pathlib.Path("image").absolute()
    image.touch()
    server = undo.enter_context(subprocess.Popen(["./server", image, "control"], stdout=subprocess.PIPE))
    undo.callback(server.kill)
    server.stdout.read()
    undo.callback(run, "umount", "--lazy", image)
    return image


def add_loop(undo, image, request_kib):
    """The device is new, so that its settings affect nobody else."""
    control = os.open("/dev/loop-control", os.O_RDWR)
    index = fcntl.ioctl(control, LOOP_CTL_ADD, 100_000 + os.getpid() % 900_000)
    undo.callback(remove_loop, control, index)
    loop = f"/dev/loop{index}"
    run("losetup", loop, image)
    undo.callback(run, "losetup", "--detach", loop)
    for name, value in ("scheduler", "none"), ("max_sectors_kb", request_kib), ("nr_requests", "32"):
        pathlib.Path(f"/sys/block/loop{index}/queue/{name}").write_text(value)
    return loop


def remove_loop(control, index):
    """A broker that was just killed may still have files open."""
    for _ in range(300):
        with contextlib.suppress(OSError):
            fcntl.ioctl(control, LOOP_CTL_REMOVE, index)
            return
        time.sleep(0.1)
    raise TimeoutError(f"/dev/loop{index} is still in use")


def unmount(directory):
    """Another test's mount namespace may have copied the mount. Removing the mount point detaches that copy too."""
    run("umount", "--lazy", directory)
    os.rmdir(directory)
    os.mkdir(directory)


def write_back(directory, loop):
    """Every 30 s, as Linux does by default, whatever vm.dirty_expire_centisecs is on this machine."""
    begin = ctypes.CDLL(None).sync_file_range
    while not select.select([sys.stdin], [], [], 30)[0]:
        files = [os.path.join(parent, name) for parent, _, names in os.walk(directory) for name in names]
        for name in [*files, loop]:
            with contextlib.suppress(FileNotFoundError), open(name, "rb") as file:
                begin(file.fileno(), ctypes.c_long(0), ctypes.c_long(0), SYNC_FILE_RANGE_WRITE)


def main(directory, request_kib):
    with contextlib.ExitStack() as undo, open("control", "r+b", buffering=0) as control:
        loop = add_loop(undo, serve_image(undo), request_kib)
        run("mkfs.ext4", "-q", "-N", "50000", "-E", "nodiscard,lazy_itable_init=0,lazy_journal_init=1", loop)
        run("mount", loop, directory)
        undo.callback(unmount, directory)
        os.rmdir(f"{directory}/lost+found")  # Kafka would take it for a partition.
        writer = threading.Thread(target=write_back, args=(directory, loop))
        writer.start()
        undo.callback(writer.join)
        print("mounted", flush=True)
        sys.stdin.read()
        control.write(bytes(40))  # Ends a hang and all delays.
        # The caller may have ended during a freeze.
        subprocess.run(["fsfreeze", "--unfreeze", directory], check=False, stderr=subprocess.DEVNULL)


# The child cleans up also after Ctrl-C, or after the caller has killed its children.
if os.fork():
    sys.exit(os.waitstatus_to_exitcode(os.wait()[1]))
os.setsid()
os.environ["PATH"] += ":/usr/sbin:/sbin"
main(*sys.argv[1:])
