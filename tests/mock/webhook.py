"""A webhook receiver.  Usage: serve webhook PORT_FILE SEEN [ADDRESS]

The path and body of each request are appended to SEEN as one line.  While
SEEN.closed exists, requests are rejected with a page that quotes the path.
"""
import os

from .service import Service


class Server(Service):
    def __init__(self, port_file, seen, host="127.0.0.1"):
        self.port_file, self.seen, self.address = port_file, seen, (host, 0)

    def handle(self, request):
        if os.path.exists(self.seen + ".closed"):
            request.reply(f"Cannot serve {request.path}", 503)
            return
        body = request.text.replace("\n", " ")
        with open(self.seen, "a", encoding="utf-8") as seen:
            seen.write(f"{request.path} {body}\n")
        request.reply()
