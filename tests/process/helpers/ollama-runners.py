#!/usr/bin/env python3
"""Mock the processes of Ollama 0.30, or a port forwarder in front of it.

The name of the symbolic link through which it is run selects the role:

    PREFIX/bin/ollama serve
        Listen on OLLAMA_HOST, with the models a and b loaded.  Like an Ollama
        whose runners hang, it ignores requests to unload them.  With
        DROP_FIRST_REQUEST set, it does not respond to its first GET, as if it
        had started to listen just after that request.
    PREFIX/lib/ollama/llama-server ARGUMENT...
        A runner.  Its arguments follow Ollama's llm/llama_server.go.
    ANY-OTHER-NAME -host-port PORT -container-ip IP -container-port PORT
        Forward a port, with the options of docker-proxy.
"""
import http.server
import json
import os
import select
import signal
import socket
import socketserver
import subprocess
import sys

PREFIX = os.path.dirname(os.path.dirname(sys.argv[0]))
runners = {}


def blob(model):
    return f"{PREFIX}/models/blobs/sha256-{model[0] * 64}"


class Ollama(http.server.BaseHTTPRequestHandler):
    def log_message(self, *arguments):
        pass

    def reply(self, **fields):
        body = json.dumps(fields).encode()
        self.send_response(200)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def do_GET(self):
        if os.environ.pop("DROP_FIRST_REQUEST", None):
            return
        if self.path == "/api/version":
            self.reply(version="0.30.0")
        else:
            self.reply(models=[{"name": name, "size": 1 << 20}
                               for name, runner in runners.items()
                               if runner.poll() is None])

    def do_POST(self):
        length = int(self.headers["Content-Length"])
        model = json.loads(self.rfile.read(length))["model"]
        if self.path == "/api/show":
            self.reply(modelfile=f"# Modelfile\n\nFROM {blob(model)}\n")
        else:
            self.reply(model=model, response="a", done=True, eval_count=1)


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


def serve():
    # Model a uses b as its draft model, so both runners name b's file.
    for port, model, extra in ((40001, "a:latest", ["-md", blob("b")]),
                               (40002, "b:latest", [])):
        runners[model] = subprocess.Popen([
            sys.executable, f"{PREFIX}/lib/ollama/llama-server",
            "--model", blob(model), "--port", str(port), "--host",
            "127.0.0.1", "--no-webui", "--offline", "-c", "4096", *extra])
    host, port = os.environ["OLLAMA_HOST"].split(":")
    listen((host, int(port)), Ollama)


def listen(address, handler):
    socketserver.ThreadingTCPServer.allow_reuse_address = True
    socketserver.ThreadingTCPServer(address, handler).serve_forever()


if os.path.basename(sys.argv[0]) == "ollama":
    serve()
elif os.path.basename(sys.argv[0]) == "llama-server":
    signal.pause()
else:
    listen(("127.0.0.1", int(option("-host-port"))), Forwarder)
