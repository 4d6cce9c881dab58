"""A WebSocket client.  Usage: websocket.py PORT TARGET [MESSAGE...]

It sends the messages and prints each received message on one line.  The last
line is "closed CODE", or "refused STATUS" if the upgrade failed.
"""
import base64
import os
import socket
import struct
import sys


def frame(opcode, payload):
    mask = os.urandom(4)
    head = struct.pack("!BB", 0x80 | opcode, 0x80 | min(len(payload), 126))
    if len(payload) >= 126:
        head += struct.pack("!H", len(payload))
    return head + mask + bytes(
        byte ^ mask[i % 4] for i, byte in enumerate(payload))


def exactly(stream, count):
    data = stream.read(count)
    if len(data) < count:
        print("closed without a word", flush=True)
        sys.exit(0)
    return data


def read_frame(stream):
    first, length = struct.unpack("!BB", exactly(stream, 2))
    if length == 126:
        length = struct.unpack("!H", exactly(stream, 2))[0]
    elif length == 127:
        length = struct.unpack("!Q", exactly(stream, 8))[0]
    return first & 15, exactly(stream, length)


def main():
    port, target, *messages = sys.argv[1:]
    connection = socket.create_connection(("127.0.0.1", int(port)))
    stream = connection.makefile("rb")
    connection.sendall((
        f"GET {target} HTTP/1.1\r\nHost: localhost\r\n"
        "Connection: Upgrade\r\nUpgrade: websocket\r\n"
        "Sec-WebSocket-Version: 13\r\nSec-WebSocket-Key: "
        f"{base64.b64encode(os.urandom(16)).decode()}\r\n\r\n").encode())
    status = stream.readline().split()[1].decode()
    while stream.readline() not in (b"\r\n", b""):
        pass
    if status != "101":
        print("refused", status)
        return
    for message in messages:
        connection.sendall(frame(1, message.encode()))
    while True:
        opcode, payload = read_frame(stream)
        if opcode == 8:
            code = struct.unpack("!H", payload[:2])[0] if payload else 0
            print("closed", code, flush=True)
            connection.sendall(frame(8, payload[:2]))
            return
        if opcode == 9:
            connection.sendall(frame(10, payload))
        if opcode == 1:
            print(payload.decode(), flush=True)


main()
