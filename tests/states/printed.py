"""Save what a release prints about its state, or compare it with this tree.

usage: printed.py save BIN WORK START END NODE...
       printed.py compare BIN WORK SOURCE...
       printed.py search BIN WORK TEXT...

BIN has the programs, and WORK has printed.json and the running nodes.  A
SOURCE is "records", "flight" or "rrd".  "search" fails if the state contains
one of the texts.
"""
import csv
import glob
import json
import os
import subprocess
import sys

API_CLIENT = os.environ["DROVER_BUILD"] + "/tests/api-request"
HOUR = 3600
RECORDS = """notes holds accounts keys settings aliases placements arms
    cluster/invitations faults?closed=yes plans?ended=yes audit?limit=1000
    usage?by=key,model""".split()
METRICS = ["cpu_busy", "memory_used", "backend/good:tokens",
           "model/n1-good:tokens"]

# These members are computed for each response, and are not stored.
COMPUTED = {
    "reply", "age_ms", "missing", "ready", "moves", "priority", "impact",
    "until",  # A hold is extended by the time for which the cluster was down.
}
# droverd goes on working on a fault or plan that has not ended.
LASTING = """id class target device node first_ms first_wall_ms
    fault strategy hash""".split()
# The migration may drop the cluster settings that no longer exist.
REMOVED_SETTINGS = {"fault_tolerance.max_retries"}


def query(node, command):
    """Return the parsed output of a command, or raise CalledProcessError."""
    run = f"{WORK}/{node}/run"
    if command[0] == "GET":
        words = [API_CLIENT, run + "/core.sock", "30"] + command
    else:
        words = [f"{BIN}/{command[0]}", "-d", run] + command[1:]
    text = subprocess.run(words, check=True, capture_output=True,
                          encoding="utf-8").stdout
    if "--csv" in command:
        names, *rows = csv.reader(text.splitlines())
        return {f"{row[0]} {name}": value for row in rows
                for name, value in zip(names[1:], row[1:]) if value}
    output = json.loads(text)
    if command[0] == "GET" and output["reply"]["number"] != 1000:
        raise subprocess.CalledProcessError(1, words, stderr=text)
    return output


def save(start, end, *nodes):
    saved = []

    def keep(node, *command):
        try:
            output = query(node, list(command))
        except subprocess.CalledProcessError as error:
            print("not saved:", node, *command, error.stderr.strip())
        else:
            saved.append({"node": node, "command": command, "output": output})

    for path in RECORDS:
        keep("n1", "GET", path)
    for plan in query("n1", ["GET", "plans?ended=yes"])["plans"]:
        keep("n1", "GET", f"plans/{plan['id']}")
    # Earlier releases list the requests that the running router remembers.
    if b"--since" in subprocess.check_output(
            [BIN + "/droverctl", "help", "requests"]):
        keep("n1", "GET", "requests?since=2020-01-01")
    for node in nodes:
        for moment in int(start) + 8, end:
            keep(node, "droverstat", "-j", "--at", f"@{moment}")
        for metric in METRICS:
            # A short period is read from the flight log.
            for first in start, str(int(end) - HOUR):
                keep(node, "drovergraph", "--csv", "--step", "10",
                     "-s", first, "-e", end, metric)
    with open("printed.json", "w") as file:
        json.dump(saved, file)


def search(*texts):
    paths = glob.glob("n?/state/**", recursive=True)
    for path in paths + ["printed.json", "backup.db", "saved.incident"]:
        if not os.path.isfile(path):
            continue
        with open(path, "rb") as file:
            forms = [file.read()]
        if path.endswith((".flight", ".incident")):
            # Its strings can start at any bit.
            bits = int.from_bytes(forms[0], "little")
            forms += [(bits >> shift).to_bytes(len(forms[0]), "little")
                      for shift in range(1, 8)]
        for text in texts:
            if any(text.encode() in form for form in forms):
                sys.exit(f"{path} contains {text}")


def differences(old, new, path):
    """Yield a line for each value of old that new lacks.

    Objects may have gained members, and lists may have gained rows.
    """
    if isinstance(old, dict) and isinstance(new, dict):
        for name, value in old.items():
            yield from differences(value, new.get(name), f"{path}.{name}")
    elif isinstance(old, list) and isinstance(new, list):
        unused = list(new)
        for row in old:
            best = None
            for index, other in enumerate(unused):
                lines = list(differences(row, other, path))
                if best is None or len(lines) < len(best[0]):
                    best = lines, index
                if not lines:
                    break
            if best is None:
                yield f"{path}: {row!r} is missing"
            else:
                yield from best[0]
                del unused[best[1]]
    elif old is not None and old != new:
        yield f"{path}: {old!r} has become {new!r}"


def select_stored(command, output):
    """Return the part of a release's output that must not change."""
    if command[0] == "droverstat":
        return {"tables": output["tables"]}
    if command[0] == "drovergraph":
        # A model's peak is more precise while the flight log has that time.
        return {name: value for name, value in output.items()
                if " model/" not in name or not name.endswith(" max")}
    if command[1].startswith("requests"):
        return {"requests": output["requests"]}
    if command[1] == "keys":
        # These are the counters of the running routers.
        del output["usage"]
    return select_records(output)


def select_records(value):
    if isinstance(value, list):
        return [select_records(row) for row in value if not (
            isinstance(row, dict) and row.get("name") in REMOVED_SETTINGS)]
    if not isinstance(value, dict):
        return value
    is_open = value.get("end_ms") == 0 and "target" in value
    return {name: select_records(member) for name, member in value.items()
            if name not in COMPUTED and (not is_open or name in LASTING)}


def source_of(command):
    if command[0] != "drovergraph":
        return "records" if command[0] == "GET" else "flight"
    start, end = (int(command[command.index(flag) + 1])
                  for flag in ("-s", "-e"))
    return "flight" if end - start < HOUR else "rrd"


def is_approximate(command, release):
    """Return whether the release computed a graph differently from its files.

    Before 0.10.0, other samples of the flight log made up each row, and a
    model's traffic was an estimate.
    """
    return command[0] == "drovergraph" and release < [0, 10] and (
        source_of(command) == "flight" or command[-1].startswith("model/"))


def total_differences(old, new):
    before, after = (sum(float(value) for name, value in graph.items()
                         if not name.endswith((" min", " max")))
                     for graph in (old, new))
    if not before / 1.5 <= after <= before * 1.5:
        yield f"the total {before} has become {after}"


def compare(*sources):
    with open("printed.json") as file:
        saved = json.load(file)
    version = next(item["output"]["droverstat"] for item in saved
                   if item["command"][0] == "droverstat")
    release = [int(part) for part in version.split(".")]
    failed = False
    for item in saved:
        command = item["command"]
        if source_of(command) not in sources:
            continue
        old = select_stored(command, item["output"])
        try:
            new = query(item["node"], command)
        except subprocess.CalledProcessError as error:
            lines = [error.stderr]
        else:
            lines = total_differences(old, new) if is_approximate(
                command, release) else differences(old, new, "")
        for line in lines:
            print(item["node"], *command, line)
            failed = True
    sys.exit(1 if failed else 0)


action, BIN, WORK = sys.argv[1:4]
os.chdir(WORK)
{"save": save, "compare": compare, "search": search}[action](*sys.argv[4:])
