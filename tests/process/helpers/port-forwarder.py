"""Forward a TCP port, with the options of docker-proxy.

usage: port-forwarder.py -host-port PORT -container-ip IP -container-port PORT
"""
import select
import socket
import socketserver
import sys


class Forwarder(socketserver.BaseRequestHandler):
    def handle(self):
        target = option("-container-ip"), int(option("-container-port"))
        with socket.create_connection(target) as server:
            peers = {server: self.request, self.request: server}
            while True:
                for ready in select.select(peers, [], [])[0]:
                    data = ready.recv(65536)
                    if not data:
                        return
                    peers[ready].sendall(data)


def option(name):
    return sys.argv[sys.argv.index(name) + 1]


socketserver.ThreadingTCPServer.allow_reuse_address = True
socketserver.ThreadingTCPServer(("127.0.0.1", int(option("-host-port"))),
                                Forwarder).serve_forever()
