"""A mock Ollama registry.  Usage: serve registry PORT-FILE MODELS [PEM]

It serves the model tiny from the Ollama model directory MODELS.  The model
"broken" fails with a long error page, and so does a push of any model but
"pushed".  The model "unknown" is not found, and "newest" needs a later Ollama.
With PEM, a certificate and its key, it uses TLS.
Blob downloads and requests for manifests are printed.
"""
import pathlib
import re

from .service import Service, load_certificate

MANIFEST = "manifests/registry.ollama.ai/library/tiny/latest"
PAGE = "<html>\n" + "the registry is out of order \u00e4 " * 300 + "</html>\n"


class Server(Service):
    """Serve manifests, and redirect to a second host name for blobs."""

    def __init__(self, port_file, models, pem=None):
        self.port_file, self.models = port_file, pathlib.Path(models)
        self.tls = load_certificate(pem) if pem else None

    def handle(self, request):
        blob = re.search(r"/blobs/(sha256:[0-9a-f]{64})$", request.path)
        reads = request.command in ("GET", "HEAD")
        if "/manifests/" in request.path:
            print(request.path, flush=True)
        if "/pushed/" in request.path and request.command == "PUT":
            request.reply(status=201)
        elif "/broken/" in request.path or not reads:
            request.reply(PAGE, 500)
        elif "/unknown/" in request.path:
            request.reply(status=404)
        elif "/newest/" in request.path:
            request.reply("this model needs a later version\n", 412)
        elif blob is None:
            request.reply((self.models / MANIFEST).read_bytes())
        elif request.command == "GET" and request.path.startswith("/v2/"):
            scheme = "https" if self.tls else "http"
            port = request.server.server_port
            request.reply(status=307, headers={
                "Location": f"{scheme}://localhost:{port}/blobs/{blob[1]}"})
        else:
            self.send_blob(request, blob[1])

    def send_blob(self, request, digest):
        body = (self.models / "blobs" / digest.replace(":", "-")).read_bytes()
        span = re.match(r"bytes=(\d+)-(\d+)", request.headers.get("Range", ""))
        if request.command == "GET":
            print(digest, flush=True)
        if span:
            body = body[int(span[1]):int(span[2]) + 1]
        request.reply(body, 206 if span else 200, "application/octet-stream")
