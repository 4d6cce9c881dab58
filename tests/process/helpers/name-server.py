#!/usr/bin/env python3
"""name-server.py ADDRESS NAME: a DNS server in which NAME is 127.0.0.1."""
import socket
import struct
import sys

HEADER_BYTES = 12
TYPE_A = b"\0\1"
RESPONSE, NO_SUCH_NAME = 0x8180, 3
# The record points to the name in the question, and is valid for one second.
RECORD = b"\xc0\x0c" + struct.pack("!HHIH4B", 1, 1, 1, 4, 127, 0, 0, 1)


def respond(query, known):
    end = query.index(b"\0", HEADER_BYTES)
    exists = query[HEADER_BYTES:end].lower() == known
    found = exists and query[end + 1:end + 3] == TYPE_A
    flags = RESPONSE if exists else RESPONSE | NO_SUCH_NAME
    return (query[:2] + struct.pack("!5H", flags, 1, found, 0, 0)
            + query[HEADER_BYTES:end + 5] + (RECORD if found else b""))


def main(address, name):
    known = b"".join(bytes([len(label)]) + label
                     for label in name.encode().split(b"."))
    server = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
    server.bind((address, 53))
    print("ready", flush=True)
    while True:
        query, client = server.recvfrom(512)
        server.sendto(respond(query, known), client)


main(*sys.argv[1:])
