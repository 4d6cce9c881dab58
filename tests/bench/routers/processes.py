"""Start, await and stop the programs of one run."""
import contextlib
import json
import os
import pathlib
import signal
import subprocess
import tempfile
import time
import urllib.request


def installed(name):
    """Return the directory of a dependency that run.sh has installed."""
    return pathlib.Path(os.environ["BENCH_" + name.upper().replace("-", "_")])


def fetch(port, path, body=None, key=None):
    request = urllib.request.Request(
        f"http://127.0.0.1:{port}{path}", body and json.dumps(body).encode(),
        {"Content-Type": "application/json"})
    if key:
        request.add_header("Authorization", f"Bearer {key}")
    with urllib.request.urlopen(request, timeout=120) as response:
        return response.read().decode()


def kill(process):
    with contextlib.suppress(ProcessLookupError):
        os.killpg(process.pid, signal.SIGKILL)


def stop(process):
    process.terminate()
    with contextlib.suppress(subprocess.TimeoutExpired):
        process.wait(1)
    kill(process)
    process.wait()


class Run(contextlib.ExitStack):
    """A directory and programs, which are removed at the end of the block."""

    def __init__(self):
        super().__init__()
        self.key = None         # that the router requires
        self.work = pathlib.Path(self.enter_context(
            tempfile.TemporaryDirectory(dir="/dev/shm",
                                        ignore_cleanup_errors=True)))
        # LiteLLM imports modules from "." and "../..".
        self.empty = self.work / "private/empty"
        self.empty.mkdir(parents=True)
        self.log = self.enter_context(open(self.work / "log", "a"))

    def write(self, name, text):
        (self.work / name).write_text(text)
        return self.work / name

    def start(self, *command, **environment):
        process = subprocess.Popen(
            [str(word) for word in command], env=os.environ | environment,
            cwd=self.empty, stdout=self.log, stderr=self.log,
            start_new_session=True)
        self.callback(stop, process)
        return process

    def fail(self, message):
        log = (self.work / "log").read_text(errors="replace")
        raise RuntimeError(f"{message}\n{log[-2000:]}")

    def wait_for(self, what, condition):
        """Return the first true result of condition()."""
        deadline = time.monotonic() + 60
        while time.monotonic() < deadline:
            with contextlib.suppress(OSError, subprocess.CalledProcessError):
                if result := condition():
                    return result
            time.sleep(0.1)
        self.fail(f"timed out waiting for {what}")
