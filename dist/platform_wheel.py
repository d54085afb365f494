"""Usage: platform_wheel.py WHEEL BUNDLE PLATFORM. Replaces a wheel with one for this platform that has the bundle.

flit builds only wheels for any platform.
"""

import base64
import csv
import hashlib
import io
import sys
import zipfile
from pathlib import Path

pure, bundle, platform = Path(sys.argv[1]), Path(sys.argv[2]), sys.argv[3]
target = pure.with_name(pure.name.replace("-any.whl", f"-{platform}.whl"))
record = io.StringIO()

with zipfile.ZipFile(pure) as source, zipfile.ZipFile(target, "w") as wheel:

    def add(name: str, data: bytes, mode: int = 0o100644) -> None:
        entry = zipfile.ZipInfo(name, source.infolist()[0].date_time)
        entry.external_attr = mode << 16  # pip restores the executable bit from it.
        wheel.writestr(entry, data, zipfile.ZIP_DEFLATED)
        digest = base64.urlsafe_b64encode(hashlib.sha256(data).digest()).rstrip(b"=").decode()
        csv.writer(record).writerow([name, f"sha256={digest}", len(data)])

    for file in sorted(bundle.rglob("*")):
        if file.is_file():
            add(f"pytest_tidelog/bundle/{file.relative_to(bundle)}", file.read_bytes(), file.stat().st_mode)
    [record_name] = [name for name in source.namelist() if name.endswith(".dist-info/RECORD")]
    for name in source.namelist():
        data = source.read(name)
        if name.endswith(".dist-info/WHEEL"):
            data = data.replace(b"-none-any", f"-none-{platform}".encode())
            data = data.replace(b"Purelib: true", b"Purelib: false")
        if name != record_name:
            add(name, data)
    add(record_name, f"{record.getvalue()}{record_name},,\r\n".encode())
pure.unlink()
