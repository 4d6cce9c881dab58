#!/usr/bin/env python3
"""A STUN server that maps every client to 203.0.113.7 (RFC 8489, 14.2).

Usage: stun-server.py FILE.  It listens on 127.0.0.1 and writes its port to
FILE.
"""
import socket
import struct
import sys

COOKIE = 0x2112A442
SEEN = struct.unpack("!I", socket.inet_aton("203.0.113.7"))[0]

server = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
server.bind(("127.0.0.1", 0))
with open(sys.argv[1], "w") as file:
    print(server.getsockname()[1], file=file)
while True:
    request, client = server.recvfrom(1500)
    if len(request) < 20 or request[:2] != b"\0\1":
        continue
    address = struct.pack("!HHBBHI", 0x20, 8, 0, 1,
                          client[1] ^ (COOKIE >> 16), SEEN ^ COOKIE)
    server.sendto(struct.pack("!HH", 0x101, len(address)) + request[4:20] +
                  address, client)
