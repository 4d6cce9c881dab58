"""Keep the result of each nightly test, so that a run can be resumed.

ctest writes its results only when all tests have ended.  Each test therefore
stores its own output and exit status, and a resumed run replays them.
"""

import hashlib
import os
import shutil
import subprocess
import time
from pathlib import Path

import report
import speed
from catalog import SOURCE, Test

KEPT_S = 7 * 24 * 3600

# Both scripts get the common prefix of the test's two files in $0.
RECORD = ('"$@" 2>&1 | tee -i "$0.output"; status=${PIPESTATUS[0]}; '
          'echo $status >"$0.status"; exit $status')
REPLAY = 'cat "$0.output"; exit "$(<"$0.status")"'


def locate(seed: str, source: Path = SOURCE) -> Path:
    """Return the journal of these sources, this seed and these settings."""
    settings = sorted(item for item in os.environ.items()
                      if item[0].startswith("DROVER_"))
    digest = hashlib.sha256(repr((seed, settings)).encode())
    names = subprocess.run(
        [source / "tests" / "lint" / "files"], cwd=source, check=True,
        stdout=subprocess.PIPE, text=True).stdout.splitlines()
    for name in sorted(names):
        # --record rewrites this file, which affects only the schedule.
        if name != "tests/timings" and (source / name).is_file():
            digest.update(f"\0{name}\0".encode())
            digest.update((source / name).read_bytes())
    return speed.cache_file().parent / "nightly" / digest.hexdigest()[:16]


def is_complete(prefix: Path) -> bool:
    """Return whether a strict run would accept the stored result."""
    try:
        status = Path(f"{prefix}.status").read_text().strip()
        output = Path(f"{prefix}.output").read_text(errors="replace")
    except FileNotFoundError:
        return False
    notes = report.NOTE.findall(output)
    if any(note.startswith("SKIP") for note in notes):
        return False
    return status == "0" or status == "77" and bool(notes)


def attach(tests: list[Test], directory: Path, resume: bool) -> int:
    """Make the tests use a journal, and return how many will be replayed."""
    directory.mkdir(parents=True, exist_ok=True)
    directory.touch()
    for other in directory.parent.iterdir():
        if other.stat().st_mtime < time.time() - KEPT_S:
            shutil.rmtree(other, ignore_errors=True)
    replayed = 0
    for test in tests:
        prefix = directory / test.name
        if resume and is_complete(prefix):
            test.wrapper = ["bash", "-c", REPLAY, str(prefix)]
            replayed += 1
        else:
            Path(f"{prefix}.status").unlink(missing_ok=True)
            test.wrapper = ["bash", "-c", RECORD, str(prefix)]
    return replayed
