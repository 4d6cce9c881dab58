"""The base of the mocks that have their own arguments and no settings."""
import os
import ssl
import types

from .transport import Listener


def load_certificate(certificate, key=None):
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(certificate, key)
    return context


class Service:
    """A subclass defines handle(request), and may change these attributes."""

    protocol = "HTTP/1.1"
    separators = None
    settings = types.SimpleNamespace(headers={})
    address = ("127.0.0.1", 0)
    tls = None        # an SSLContext
    port_file = None  # receives the port, which is otherwise printed

    def announce(self, port):
        if self.port_file is None:
            print(port, flush=True)
            return
        with open(self.port_file + ".new", "w", encoding="ascii") as file:
            print(port, file=file)
        os.rename(self.port_file + ".new", self.port_file)

    def run(self):
        Listener(self.address, self).serve(self.announce, self.tls)
