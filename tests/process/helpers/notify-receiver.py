#!/usr/bin/env python3
"""A webhook receiver.  Usage: notify-receiver.py PORT_FILE SEEN [ADDRESS]

The path and body of each request are appended to SEEN as one line.  While
SEEN.closed exists, requests are rejected with a page that quotes the path.
"""
import http.server
import os
import sys


class Handler(http.server.BaseHTTPRequestHandler):
    def log_message(self, *arguments):
        pass

    def do_POST(self):
        body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        body = body.decode()
        closed = os.path.exists(sys.argv[2] + ".closed")
        if not closed:
            with open(sys.argv[2], "a", encoding="utf-8") as seen:
                seen.write(self.path + " " + body.replace("\n", " ") + "\n")
        self.send_response(503 if closed else 200)
        page = f"Cannot serve {self.path}".encode() if closed else b""
        self.send_header("Content-Length", str(len(page)))
        self.end_headers()
        self.wfile.write(page)

    do_GET = do_POST


address = sys.argv[3] if len(sys.argv) > 3 else "127.0.0.1"
server = http.server.ThreadingHTTPServer((address, 0), Handler)
with open(sys.argv[1] + ".new", "w", encoding="ascii") as port:
    port.write(str(server.server_port))
os.rename(sys.argv[1] + ".new", sys.argv[1])
server.serve_forever()
