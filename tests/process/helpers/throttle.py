"""Run a command and its children for only a small share of the time."""
import os
import signal
import subprocess
import sys
import time

child = subprocess.Popen(sys.argv[1:], preexec_fn=os.setpgrp)
signal.signal(signal.SIGTERM, lambda *_: os.killpg(child.pid, signal.SIGKILL))
while child.poll() is None:
    os.killpg(child.pid, signal.SIGSTOP)
    time.sleep(0.04)
    os.killpg(child.pid, signal.SIGCONT)
    time.sleep(0.004)
