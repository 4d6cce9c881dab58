"""Compare the replicated state of the nodes of one cluster."""
import collections
import pathlib
import re
import sqlite3
import time

DONE = 3000			# reply codes from here on are refusals
# Only the leader proposes these entries, under its own name.
DUTIES = "('node.register', 'node.state')"


class Replica:
    def __init__(self, directory):
        self.name = pathlib.Path(directory).parent.name
        self.base = sqlite3.connect(f"file:{directory}/state.db?mode=ro",
                                    uri=True)
        # Read everything from one snapshot.
        self.base.execute("BEGIN")
        self.index = self.value("SELECT applied_index FROM meta")

    def value(self, query):
        return self.base.execute(query).fetchone()[0]


def open_at_one_index(directories, seconds):
    """Open the replicas, waiting for the last entry to reach all of them."""
    until = time.monotonic() + seconds
    while True:
        replicas = [Replica(one) for one in directories]
        if len({one.index for one in replicas}) == 1 or \
                time.monotonic() > until:
            return replicas
        for one in replicas:
            one.base.close()
        time.sleep(0.05)


def leaders(base):
    """Return the names of the leaders of each term."""
    found = collections.defaultdict(set)
    for term, actor in base.execute(
            f"SELECT term, actor FROM audit WHERE verb IN {DUTIES}"):
        found[term].add(re.sub("^drover/", "", actor))
    return found


def i4_one_leader(replica):
    for term, names in leaders(replica.base).items():
        if len(names) > 1:
            yield f"I4: {' and '.join(sorted(names))} led in term {term}"


def i5_equal(replicas):
    """Check that all replicas are intact and have identical contents."""
    first = replicas[0]
    lines = set(first.base.iterdump())
    for one in replicas:
        answer = one.value("PRAGMA integrity_check")
        if answer != "ok":
            yield f"I5: {one.name}: {answer}"
        if one.index != first.index:
            yield (f"I5: {one.name} is at entry {one.index}, {first.name} "
                   f"at {first.index}")
            continue
        for line in sorted(lines ^ set(one.base.iterdump()))[:4]:
            yield f"I5: {one.name} and {first.name} differ: {line[:200]}"


def i6_acked(replica, acked):
    """Check that each acknowledged command appears once, at its index."""
    at = collections.defaultdict(list)
    for request, index in replica.base.execute(
            "SELECT DISTINCT request, id FROM audit WHERE request <> '' "
            f"AND reply < {DONE}"):
        at[request].append(index)
    for line in open(acked):
        request, index = line.split()
        if at[request] != [int(index)]:
            yield (f"I6: {request} was acknowledged at {index}, and stands "
                   f"at {at[request]}")


def check(directories, acked, seconds=5):
    """Return the list of violations and a summary of what was checked."""
    replicas = open_at_one_index(directories, seconds)
    breaches = list(i5_equal(replicas)) + list(i4_one_leader(replicas[0]))
    if acked is not None:
        breaches += i6_acked(replicas[0], acked)
    return breaches, (f"{len(replicas)} nodes at entry {replicas[0].index}, "
                      f"{len(leaders(replicas[0].base))} terms")
