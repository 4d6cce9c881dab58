"""Check that a member stores a command before it acknowledges it.

Usage: acts-in-a-row.py NODE-DIRECTORY...

Other clients send commands continuously during the check.
"""
import http.client
import json
import socket
import sqlite3
import sys
import threading


def dial(node):
    connection = http.client.HTTPConnection("drover")
    connection.sock = socket.socket(socket.AF_UNIX)
    connection.sock.connect(node + "/run/core.sock")
    return connection


def ask(connection, method, path, body=None):
    connection.request(method, "/api/v1/" + path, body and json.dumps(body),
                       {"Content-Type": "application/json"})
    return json.load(connection.getresponse())


def act(connection, name, turn):
    return ask(connection, "PUT", "accounts/" + name,
               {"role": ("viewer", "operator")[turn % 2]})["index"]


def act_until(over, node, name):
    connection = dial(node)
    turn = 0
    while not over.is_set():
        turn += 1
        act(connection, name, turn)


over = threading.Event()
others = [threading.Thread(target=act_until, args=(over, node, f"other{i}"))
          for i, node in enumerate(sys.argv[1:])]
for thread in others:
    thread.start()
try:
    for node in sys.argv[1:]:
        connection = dial(node)
        store = sqlite3.connect(f"file:{node}/state/state.db?mode=ro", uri=True)
        for turn in range(20):
            index = act(connection, "mine", turn)
            (stored,), = store.execute("SELECT applied_index FROM meta")
            if stored < index:
                sys.exit(f"{node} answered {index} with {stored} stored")
finally:
    over.set()
