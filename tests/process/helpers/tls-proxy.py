#!/usr/bin/env python3
"""A reverse proxy with TLS, for hosts without nginx.

usage: tls-proxy.py PORT CERTIFICATE KEY [PREFIX TARGET AUTHORIZATION]...

A request under PREFIX goes to the URL TARGET if it has that Authorization
header.  Each request is printed as "STATUS METHOD PATH SNI".
"""
import http.client
import http.server
import ssl
import sys
import urllib.parse

port, certificate, key, *words = sys.argv[1:]
routes = list(zip(words[0::3], words[1::3], words[2::3]))


class Proxy(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"

    def log_request(self, code="-", size="-"):
        print(int(code), self.command, self.path, self.connection.sni,
              flush=True)

    def forward(self):
        body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        found = [r for r in routes if self.path.startswith(r[0])]
        if not found:
            return self.send_error(404)
        prefix, target, authorization = found[0]
        if self.headers["Authorization"] != authorization:
            return self.send_error(401)
        url = urllib.parse.urlsplit(target)
        server = http.client.HTTPConnection(url.netloc)
        try:
            server.request(self.command, url.path + self.path[len(prefix):],
                           body, {"Content-Type": "application/json"})
            response = server.getresponse()
        except OSError:
            return self.send_error(502)
        self.send_response(response.status)
        self.send_header("Content-Type", response.getheader("Content-Type"))
        self.send_header("Transfer-Encoding", "chunked")
        self.end_headers()
        while part := response.read1():
            self.wfile.write(b"%x\r\n%s\r\n" % (len(part), part))
        self.wfile.write(b"0\r\n\r\n")
        server.close()

    do_GET = do_POST = do_DELETE = forward


context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
context.maximum_version = ssl.TLSVersion.TLSv1_2
context.load_cert_chain(certificate, key)
context.sni_callback = lambda client, name, _: setattr(client, "sni", name)
listener = http.server.ThreadingHTTPServer(("127.0.0.1", int(port)), Proxy)
listener.socket = context.wrap_socket(listener.socket, server_side=True)
listener.serve_forever()
