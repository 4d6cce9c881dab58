"""An HTTP/2 client that behaves unusually and prints the server's reaction.

Usage: http2-client.py http|https PORT WHAT [ARGUMENT...]

It sends headers as literals (RFC 7541, section 6.2.2), and decodes only the
status of a response.
"""
import socket
import ssl
import struct
import sys

DATA, HEADERS, RST_STREAM, SETTINGS, PING, GOAWAY, WINDOW, CONTINUATION = \
    0, 1, 3, 4, 6, 7, 8, 9
END_STREAM, END_HEADERS, ACK = 1, 4, 1
STATUS = {8: 200, 9: 204, 11: 304, 12: 400, 13: 404, 14: 500}


def text(value):
    """Encode an HPACK string without Huffman coding."""
    data = value.encode("latin-1")
    if len(data) < 127:
        return bytes([len(data)]) + data
    rest, head = len(data) - 127, b"\x7f"
    while rest >= 128:
        head += bytes([rest & 127 | 128])
        rest >>= 7
    return head + bytes([rest]) + data


class Client:
    def __init__(self, server, window=65535):
        scheme, port = server
        self.socket = socket.create_connection(("127.0.0.1", int(port)), 20)
        if scheme == "https":
            context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
            context.check_hostname = False
            context.verify_mode = ssl.CERT_NONE
            context.set_alpn_protocols(["h2"])
            self.socket = context.wrap_socket(self.socket)
        self.stream = self.socket.makefile("rb")
        self.next = 1
        self.batch = None  # if a list, send() collects frames in it
        self.socket.sendall(b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n")
        self.send(SETTINGS, 0, 0, struct.pack("!HI", 4, window))

    def send(self, kind, flags, stream, payload=b""):
        frame = struct.pack("!I", len(payload))[1:] + struct.pack(
            "!BBI", kind, flags, stream) + payload
        if self.batch is None:
            self.socket.sendall(frame)
        else:
            self.batch.append(frame)

    def ask(self, method, path, ends=True, **headers):
        stream, self.next = self.next, self.next + 2
        fields = [(":method", method), (":path", path), (":scheme", "http"),
                  (":authority", "localhost")] + [
                      (name.replace("_", "-"), value)
                      for name, value in headers.items()]
        block = b"".join(b"\0" + text(name) + text(value)
                         for name, value in fields)
        parts = [block[i:i + 16000] for i in range(0, len(block), 16000)]
        for i, part in enumerate(parts):
            self.send(HEADERS if i == 0 else CONTINUATION,
                      (END_STREAM if ends and i == 0 else 0) |
                      (END_HEADERS if i == len(parts) - 1 else 0),
                      stream, part)
        return stream

    def generate(self, prompt, **headers):
        stream = self.ask("POST", "/api/generate", False, **headers)
        self.send(DATA, END_STREAM, stream, (
            '{"model": "mock", "prompt": "%s"}' % prompt).encode())
        return stream

    def read(self):
        """Return the next frame, or None if the connection is closed."""
        head = self.stream.read(9)
        if len(head) < 9:
            return None
        kind, flags, stream = struct.unpack("!BBI", head[3:])
        payload = self.stream.read(int.from_bytes(head[:3], "big"))
        if kind == SETTINGS and not flags & ACK:
            self.send(SETTINGS, ACK, 0)
        return kind, flags, stream, payload

    def until(self, *kinds):
        """Return the next frame of one of the given types."""
        while True:
            frame = self.read()
            if frame is None or frame[0] in kinds:
                return frame


def digits(data):
    """Decode three Huffman-coded digits (RFC 7541, appendix B)."""
    bits = "".join(f"{byte:08b}" for byte in data)
    found = ""
    while len(found) < 3:
        length = 5 if int(bits[:5], 2) < 3 else 6
        code = int(bits[:length], 2)
        found += str(code if length == 5 else code - 0x19 + 3)
        bits = bits[length:]
    return found


def status(payload):
    """Decode :status.  Return None if it refers to the dynamic table."""
    while payload[0] >> 5 == 1:
        payload = payload[1:]
    if payload[0] & 128:
        return STATUS.get(payload[0] & 127)
    return digits(payload[2:5]) if payload[1] & 128 else payload[2:5].decode()


def number(payload, at=0):
    return struct.unpack("!I", payload[at:at + 4])[0]


def cancel(server):
    """Cancel a long response after its first frame."""
    client = Client(server)
    stream = client.generate("load 1 30000 20")
    client.until(DATA)
    client.send(RST_STREAM, 0, stream, struct.pack("!I", 8))
    client.ask("GET", "/api/version")
    print("then", status(client.until(HEADERS)[3]))


def stall(server, size):
    """Stall at the given window size until a line is read from stdin."""
    client = Client(server, int(size))
    stream = client.generate("load 1 200000 0")
    got = 0
    while got < int(size):
        got += len(client.until(DATA)[3])
    print("stalls at", got, flush=True)
    client.ask("GET", "/api/version")
    while True:
        frame = client.until(HEADERS)
        if frame[2] != stream:
            break
    print("another", status(frame[3]), flush=True)
    sys.stdin.readline()
    client.send(WINDOW, 0, 0, struct.pack("!I", 1 << 30))
    client.send(WINDOW, 0, stream, struct.pack("!I", 1 << 30))
    while True:
        frame = client.until(DATA, RST_STREAM)
        if frame is None or frame[0] == RST_STREAM:
            print("broken off")
            return
        if frame[2] == stream:
            got += len(frame[3])
            if frame[1] & END_STREAM:
                break
    print("whole", got)


def reset(server, count):
    """Open and immediately reset many streams."""
    client = Client(server)
    try:
        for _ in range(int(count)):
            stream = client.generate("load 1 10 1000")
            client.send(RST_STREAM, 0, stream, struct.pack("!I", 8))
    except OSError:
        pass
    frame = client.until(GOAWAY)
    print("goaway", number(frame[3], 4) if frame else "none")


def crowd(server, count):
    """Send many requests at once.  Print how many were refused and whether
    queued requests received their position.
    """
    client = Client(server)
    # Use one write, so that no response can end before the last request is
    # sent.
    client.batch = []
    for _ in range(int(count)):
        client.generate("load 1 2 200", drover_queue="1")
    client.socket.sendall(b"".join(client.batch))
    client.batch = None
    refused = answered = 0
    places = set()
    while refused + answered < int(count):
        frame = client.until(RST_STREAM, DATA, HEADERS)
        if frame[0] == RST_STREAM:
            refused += number(frame[3]) == 7
        elif frame[0] == HEADERS:
            places |= {frame[2]} if status(frame[3]) == "102" else set()
        else:
            answered += frame[1] & END_STREAM
    print("answered", answered, "refused", refused,
          "told" if places else "not told")


def large(server, size):
    """Send a header of the given size, and then a malformed one."""
    client = Client(server)
    client.ask("GET", "/api/version", long="x" * int(size))
    frame = client.until(HEADERS, GOAWAY, RST_STREAM)
    print("large", status(frame[3]) if frame[0] == HEADERS else frame[0])
    client.ask("GET", "/api/version HTTP/1.1\r\nx: y", True)
    frame = client.until(HEADERS, GOAWAY, RST_STREAM)
    print("split", "refused" if frame[0] == RST_STREAM else frame)
    client.ask("GET", "/api/version")
    print("then", status(client.until(HEADERS)[3]))


def idle(server):
    """Stay idle after one request."""
    client = Client(server)
    client.ask("GET", "/api/version")
    frame = client.until(GOAWAY)
    print("goaway", number(frame[3], 4), "last", number(frame[3]),
          "then" if client.read() else "closed")


def stay(server):
    """Keep a stream open while the router sends GOAWAY."""
    client = Client(server, 1 << 30)
    client.send(WINDOW, 0, 0, struct.pack("!I", 1 << 30))
    # The response takes ten minutes, unless the test switches the backend to
    # "hurry".
    client.generate("load 1 6000 100")
    client.until(DATA)
    print("runs", flush=True)
    while True:
        frame = client.until(GOAWAY, DATA, RST_STREAM)
        if frame is None:
            break
        if frame[0] == GOAWAY:
            print("goaway", number(frame[3], 4), "last",
                  "any" if number(frame[3]) == 0x7fffffff else
                  number(frame[3]), flush=True)
        elif frame[0] == RST_STREAM or frame[1] & END_STREAM:
            print("whole" if frame[0] == DATA else "broken off", flush=True)
    print("closed")


def main():
    scheme, port, what, *arguments = sys.argv[1:]
    {"cancel": cancel, "stall": stall, "reset": reset, "crowd": crowd,
     "large": large, "idle": idle, "stay": stay}[what](
        (scheme, port), *arguments)


main()
