#!/usr/bin/python3
"""Mail servers based on aiosmtpd.  Usage: mail-server.py DIRECTORY PORT

PORT is plain, PORT + 1 requires STARTTLS and a login, and PORT + 2 uses TLS
from the start.  DIRECTORY holds mail.pem and mail.key.  Each message is
appended to the file "mail" there, after a line with its envelope.
"""
import signal
import ssl
import sys

from aiosmtpd.controller import Controller
from aiosmtpd.smtp import AuthResult

directory, port = sys.argv[1], int(sys.argv[2])


class Handler:
    async def handle_RCPT(self, server, session, envelope, address, options):
        if address.startswith("nobody@"):
            return "550 no such user"
        envelope.rcpt_tos.append(address)
        return "250 OK"

    async def handle_DATA(self, server, session, envelope):
        if b"\n" in envelope.content.replace(b"\r\n", b""):
            return "550 bare line feed"
        with open(directory + "/mail", "ab") as mail:
            mail.write(f"{envelope.mail_from} to "
                       f"{' '.join(envelope.rcpt_tos)}\n".encode())
            mail.write(envelope.content)
        return "250 OK"


def authenticate(server, session, envelope, mechanism, data):
    valid = (data.login, data.password) == (b"ann", b"open sesame")
    return AuthResult(success=valid, handled=False)


tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
tls.load_cert_chain(directory + "/mail.pem", directory + "/mail.key")
for offset, options in enumerate([
        {},
        {"tls_context": tls, "require_starttls": True, "auth_required": True,
         "authenticator": authenticate},
        {"ssl_context": tls}]):
    Controller(Handler(), "127.0.0.1", port + offset, server_hostname="mail",
               **options).start()
print("ready", flush=True)
signal.pause()
