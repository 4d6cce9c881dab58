"""A mock Ollama registry.  Usage: registry-server.py PORT-FILE MODELS [PEM]

It serves the model tiny from the Ollama model directory MODELS.  The model
"broken" and all pushes fail with a long error page, and "unknown" is not found.
With PEM, a certificate and its key, it uses TLS.  Blob downloads are printed.
"""
import http.server
import os
import re
import ssl
import sys

SCHEME = "https" if len(sys.argv) > 3 else "http"
PAGE = "<html>\n" + "the registry is out of order \u00e4 " * 300 + "</html>\n"


class Registry(http.server.BaseHTTPRequestHandler):
    """Serve manifests, and redirect to a second host name for blobs."""

    def log_message(self, format, *args):
        del format, args

    def answer(self, status, body=b"", length=None, **headers):
        self.send_response(status)
        for name, value in headers.items():
            self.send_header(name.replace("_", "-"), value)
        self.send_header("Content-Length", str(length or len(body)))
        self.end_headers()
        if self.command != "HEAD":
            self.wfile.write(body)

    def do_GET(self):
        blob = re.search(r"/blobs/(sha256:[0-9a-f]{64})$", self.path)
        if "/broken/" in self.path:
            self.answer(500, PAGE.encode())
        elif "/unknown/" in self.path:
            self.answer(404)
        elif blob is None:
            with open(os.path.join(sys.argv[2], "manifests",
                                   "registry.ollama.ai", "library", "tiny",
                                   "latest"), "rb") as file:
                self.answer(200, file.read())
        elif self.command == "GET" and self.path.startswith("/v2/"):
            port = self.server.server_port
            self.answer(307, Location=f"{SCHEME}://localhost:{port}"
                        f"/blobs/{blob[1]}")
        else:
            self.send_blob(blob[1])

    do_HEAD = do_GET

    def send_blob(self, digest):
        path = os.path.join(sys.argv[2], "blobs", digest.replace(":", "-"))
        span = re.match(r"bytes=(\d+)-(\d+)", self.headers.get("Range", ""))
        with open(path, "rb") as file:
            body = file.read()
        if self.command == "GET":
            print(digest, flush=True)
        if span:
            self.answer(206, body[int(span[1]):int(span[2]) + 1])
        else:
            self.answer(200, body)

    def do_PUT(self):
        self.rfile.read(int(self.headers.get("Content-Length", "0")))
        self.answer(500, PAGE.encode())


server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Registry)
if SCHEME == "https":
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(sys.argv[3])
    server.socket = context.wrap_socket(server.socket, server_side=True)
with open(sys.argv[1] + ".new", "w", encoding="ascii") as ports:
    print(server.server_port, file=ports)
os.rename(sys.argv[1] + ".new", sys.argv[1])
server.serve_forever()
