"""Stream 100 tokens a second in Ollama's format to each client, for ever.

Usage: paced_server.py serve PORT
"""
import select
import socket
import sys
import time

HEAD = b"HTTP/1.1 200 OK\r\nContent-Type: application/x-ndjson\r\n" \
       b"Transfer-Encoding: chunked\r\n\r\n"
LINE = b'{"model":"tiny","created_at":"2027-01-01T00:00:00.000000000Z",' \
       b'"message":{"role":"assistant","content":" word"},"done":false}\n'
CHUNK = b"%x\r\n%s\r\n" % (len(LINE), LINE)
STEP_S = 0.01


def main(port: int) -> None:
    listener = socket.create_server(("127.0.0.1", port), backlog=1024)
    clients: list[socket.socket] = []
    print("listening", flush=True)
    due = time.monotonic()
    while True:
        due += STEP_S
        while select.select([listener], [], [],
                            max(due - time.monotonic(), 0))[0]:
            client = listener.accept()[0]
            client.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            client.recv(65536)
            client.sendall(HEAD)
            clients.append(client)
        for client in clients[:]:
            try:
                client.sendall(CHUNK)
            except OSError:
                clients.remove(client)
                client.close()


main(int(sys.argv[2]))
