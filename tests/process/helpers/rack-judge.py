"""rack-judge.py DIRECTORY

Judge a run of rack-soak.sh.  Print the details of each event, and then a line
"met NAME: FIGURES" or "missed NAME: FIGURES" for each part of the standard.

DIRECTORY has the clients' ledgers, and for each event the notifications, faults
and plans in events/NAME.  Each line of its journal has a UNIX time in ms, and:

begin NAME        The event starts.  It lasts until the next one.
incident NODE...  One alert is due, about these nodes.
break NODE        The node's server is killed or frozen.
crash NODE ID...  The server exits while it has these requests.
spoil NODE ID     A bad version fails the request, or it gets garbage.
stop              The test has seen that the bad rollout has stopped.
"""
import collections
import itertools
import json
import math
import re
import sys
import time
from pathlib import Path

import ledger

SHARE_APART_FROM_SPOILED = 0.999
SHARE_WITH_SPOILED = 0.99
FATAL_CRASHES = 2
# The clients complete ten requests a second.
OUTAGE_S = 3
RESTART_S = 30
# The length of a plan that only watches a fault.
WATCH_S = 15
# The hosts share the machine's memory and disks with other programs.
SHARED = re.compile(r"(predicted\.)?(node\.mem|disk\.full)$")
CLOCK_OFFSET_MS = (time.time() - time.monotonic()) * 1000


class Event:
    def __init__(self, directory, name, start_ms):
        self.name, self.start_ms, self.end_ms = name, start_ms, math.inf
        self.lines = collections.defaultdict(list)
        folder = directory / "events" / name
        self.notices = [json.loads(line.partition(" ")[2]) for line in
                        (folder / "notices").read_text().splitlines()]
        self.faults = {
            fault["id"]: fault for fault in
            json.loads((folder / "faults").read_text())["faults"]
            if fault["open_ms"] != 0 and not SHARED.match(fault["class"])}
        self.plans = [plan for plan in
                      json.loads((folder / "plans").read_text())["plans"]
                      if plan["proposed_wall_ms"] >= start_ms]

    def words(self, kind):
        return [words for _, words in self.lines[kind]]

    def find_notice_ms(self):
        """Return when drover first noticed a bad version or garbage."""
        nodes = {node for node, *_ in self.words("spoil")}
        times = [find_detection_ms(fault) for fault in self.faults.values()
                 if fault["node"] in nodes]
        times += [at_ms for at_ms, _ in self.lines["stop"]]
        # If it never did, no request is excused.
        return min((at_ms for at_ms in times if at_ms >= self.start_ms),
                   default=0)

    def find_spoiled(self):
        notice_ms = self.find_notice_ms()
        return {name for at_ms, (_, *names) in self.lines["spoil"]
                for name in names if at_ms < notice_ms}

    def find_sharers(self):
        """Return the requests that were in every crash of the fatal one."""
        crashes = [set(names) for _, *names in self.words("crash")]
        return set.intersection(*crashes) if len(crashes) > 1 else set()

    def time_restarts(self):
        """Yield each node with the seconds from detection to the plan's end."""
        due = {node for node, *_ in self.words("break") + self.words("crash")}
        for plan in self.plans:
            fault = self.faults.get(plan["fault"])
            if fault and "restart" in plan["strategy"] and \
                    plan["state"] == "succeeded":
                due.discard(plan["node"])
                yield plan["node"], (plan["end_wall_ms"] -
                                     find_detection_ms(fault)) / 1000
        yield from ((node, math.inf) for node in sorted(due))


def find_detection_ms(fault):
    """Return the UNIX time of the first symptom of the latest occurrence."""
    if fault["end_ms"] == 0:
        return fault["first_wall_ms"]
    return fault["end_wall_ms"] - (fault["end_ms"] - fault["since_ms"])


def read_events(directory):
    events = []
    for line in (directory / "journal").read_text().splitlines():
        at_ms, kind, *words = line.split()
        if kind == "begin":
            if events:
                events[-1].end_ms = int(at_ms)
            events.append(Event(directory, words[0], int(at_ms)))
        else:
            events[-1].lines[kind].append((int(at_ms), words))
    return events


def select_alerts(notices, firing):
    """Omit the notifications that only end an alert, and update firing.

    A quick repair is reported only by its end, which then is the alert.
    """
    for notice in notices:
        members = notice.get("group", {}).get("members", [])
        ids = {item["fault"] for item in (notice, *members)}
        ids.add(notice.get("incident", notice["fault"]))
        is_over = notice["what"] == "over"
        if not (is_over and ids & firing or SHARED.match(notice["class"])):
            yield notice
        if is_over:
            firing -= ids
        else:
            firing |= ids


def count_alerts(event, alerts):
    """Return a count for each incident.  A stray alert counts for them all."""
    incidents = list(map(set, event.words("incident")))
    counts = [0] * len(incidents)
    for alert in alerts:
        members = alert.get("group", {}).get("members", [])
        nodes = {item["target"].split("/")[0] for item in (alert, *members)}
        named = [i for i, victims in enumerate(incidents) if victims & nodes]
        for i in named or range(len(incidents)):
            counts[i] += 1
    return counts


def print_verdict(holds, name, figures):
    print(f"{'met' if holds else 'missed'} {name}: {figures}")


def judge_alerts(events):
    firing, predictions = set(), []
    for event in events:
        alerts = []
        for alert in select_alerts(event.notices, firing):
            is_predicted = alert["class"].startswith("predicted.")
            (predictions if is_predicted else alerts).append(alert)
        counts = count_alerts(event, alerts)
        print_verdict(set(counts) == {1} if counts else not alerts,
                      f"alerts-{event.name}", f"{len(alerts)} alerts for "
                      f"{len(counts)} incidents {counts}")
    # Every event is sudden, so a prediction can only be a false alert.
    print_verdict(not predictions, "predictions", f"{len(predictions)} alerts "
                  f"{[alert['class'] for alert in predictions]}")


def judge_share(name, entries, share):
    served = sum(entry.served for entry in entries)
    print_verdict(served >= share * len(entries), name,
                  f"{len(entries) - served} of {len(entries)} failed, "
                  f"{served / len(entries):.3%} succeeded, goal {share:.1%}")


def judge_requests(events, entries):
    failed = {str(entry.id) for entry in entries if not entry.served}
    sharers = failed & set().union(*map(Event.find_sharers, events))
    spoiled = failed & set().union(*map(Event.find_spoiled, events))
    print("clients:", ledger.to_json(ledger.summarize(entries)))
    print(f"{len(sharers)} failed in both crashes of the fatal request, and "
          f"{len(spoiled)} were spoiled before drover noticed")
    counted = [entry for entry in entries if str(entry.id) not in sharers]
    judge_share("requests", [entry for entry in counted
                             if str(entry.id) not in spoiled],
                SHARE_APART_FROM_SPOILED)
    judge_share("requests-with-spoiled", counted, SHARE_WITH_SPOILED)


def judge_outage(entries):
    first_us, last_us = entries[0].start_us, entries[-1].start_us
    times = sorted(entry.end_us for entry in entries
                   if entry.served and entry.end_us < last_us)
    gap_s = max(b - a for a, b in
                itertools.pairwise([first_us, *times, last_us])) / 1e6
    print_verdict(gap_s < OUTAGE_S, "outage", f"at most {gap_s:.1f} s without "
                  f"a successful request, limit {OUTAGE_S} s")


def judge_repairs(event):
    if restarts := list(event.time_restarts()):
        late = [item for item in restarts if item[1] > RESTART_S]
        watched = {plan["node"] for plan in event.plans if
                   (plan["strategy"], plan["class"]) ==
                   ("watch", "backend.stuck")}
        is_explained = bool(late) and all(
            node in watched and seconds <= RESTART_S + WATCH_S
            for node, seconds in late)
        print_verdict(not late, f"restarts-{event.name}",
                      "a hang was watched first; " * is_explained + ", ".join(
                          f"{node} after {seconds:.1f} s"
                          for node, seconds in restarts) +
                      f", limit {RESTART_S} s")
    if crashes := event.words("crash"):
        print_verdict(len(crashes) <= FATAL_CRASHES, f"crashes-{event.name}",
                      f"{len(crashes)} crashes, limit {FATAL_CRASHES}")


def print_event(event, entries):
    def since(at_ms):
        return f"{(at_ms - event.start_ms) / 1000:6.1f} s"

    def start_ms(entry):
        return entry.start_us / 1000 + CLOCK_OFFSET_MS

    # Select by the end, to include the requests that the event interrupted.
    own = [entry for entry in entries if event.start_ms <=
           entry.end_us / 1000 + CLOCK_OFFSET_MS < event.end_ms]
    excused = event.find_spoiled() | event.find_sharers()
    slowest_s = max((entry.latency for entry in own if entry.served), default=0)
    print(f"{event.name}: {len(own)} requests, the slowest served in "
          f"{slowest_s:.1f} s; servers spoiled {len(event.lines['spoil'])}")
    for entry in own:
        if not entry.served:
            print(f"  {since(start_ms(entry))} request {entry.id} "
                  f"{entry.outcome} {entry.status} {entry.backend}" +
                  " (excused)" * (str(entry.id) in excused))
    for fault in event.faults.values():
        if fault["end_ms"] == 0 or fault["end_wall_ms"] >= event.start_ms:
            print(f"  {since(find_detection_ms(fault))} fault {fault['id']} "
                  f"{fault['class']} {fault['target']}: {fault['text']}")
    for plan in event.plans:
        print(f"  {since(plan['proposed_wall_ms'])} plan {plan['id']} "
              f"{plan['strategy']} {plan['target']} {plan['state']}: "
              f"{plan['end_reason']}")
    for notice in event.notices:
        print(f"  notification {notice['what']} {notice['fault']} "
              f"{notice['class']}: {notice['title']}")


def main(directory):
    events = read_events(directory)
    entries = sorted((entry for path in directory.glob("n?/ledger")
                      for entry in ledger.read(path)),
                     key=lambda entry: entry.start_us)
    for event in events:
        print_event(event, entries)
    judge_requests(events, entries)
    judge_outage(entries)
    for event in events:
        judge_repairs(event)
    judge_alerts(events)


main(Path(sys.argv[1]))
