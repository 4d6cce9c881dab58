"""The responses and the clients of router-slow-reader.sh.

slow-reader.py replies
slow-reader.py read PORT ROUTER_PID plain|tls
"""
import http.client
import json
import socket
import ssl
import struct
import sys
import time
from pathlib import Path

# The router's periodic work can allocate 90 KB, which distorts a smaller mean.
READERS = 26
TOKENS = 20000
TOKEN = "token, "
# A large response passes through buffers that are then freed.  With TLS, they
# leave holes of up to 30 KB per client in the heap.  Later responses reuse the
# holes, but this test cannot tell them from memory that a client holds.
FRAGMENTED_BYTES_MAX = 64 << 10
# The kernel may exceed the router's limit of 64 KiB by one segment.
KERNEL_BYTES_MAX = 160 << 10
NETLINK_SOCK_DIAG, SOCK_DIAG_BY_FAMILY, NLM_F_REQUEST, NO_COOKIE = 4, 20, 1, -1
CHAT = {"messages": [{"role": "user", "content": "hi"}], "stream": True}
WHOLE = {"prompt": "hi", "stream": False}
# Each case has a path, a request, and the number of tokens in the response.
CASES = {
    "resumable": ("/api/generate", {"prompt": "hi"}, TOKENS),
    "filtered": ("/v1/chat/completions", CHAT, TOKENS),
    "translated": ("/v1/messages", {**CHAT, "max_tokens": TOKENS}, TOKENS),
    "non-streaming": ("/api/generate", WHOLE, 10 * TOKENS),
    "cached": ("/api/generate", {**WHOLE, "options": {"temperature": 0}},
               10 * TOKENS),
}


def line(text, done):
    return json.dumps({"model": "mock", "created_at": "2026-01-01T00:00:00Z",
                       "response": text, "done": done}) + "\n"


def event(delta, reason):
    return "data: %s\n\n" % json.dumps({"id": "1", "choices": [
        {"index": 0, "delta": delta, "finish_reason": reason}]})


def replies():
    """Return the mock's responses.  Ollama's stream has one token in each
    chunk, and the OpenAI stream has 500."""
    return [
        {"match": '/api/generate .*"stream": ?false',
         "media": "application/json",
         "chunks": [(line(TOKEN * 10 * TOKENS, True), 1)]},
        {"match": "/api/generate", "media": "application/x-ndjson",
         "chunks": [(line(TOKEN, False), TOKENS), (line("", True), 1)]},
        {"match": "/v1/chat/completions",
         "chunks": [(event({"content": TOKEN}, None) * 500, TOKENS // 500),
                    (event({}, "stop") + "data: [DONE]\n\n", 1)]}]


class Reader(http.client.HTTPConnection):
    heap_bytes_max = 32 << 10

    def __init__(self, port, secure):
        super().__init__("127.0.0.1", port)
        self.sock = socket.socket()
        self.sock.settimeout(60)
        self.sock.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 16 << 10)
        self.sock.connect((self.host, port))
        if secure:
            context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
            context.check_hostname = False
            context.verify_mode = ssl.CERT_NONE
            self.sock = context.wrap_socket(self.sock)

    def start(self, path, body):
        """Send a request, and read only the head of the response."""
        self.request("POST", path, json.dumps({"model": "mock", **body}))
        self.response = self.getresponse()
        assert self.response.status == 200, self.response.read()

    def queued_bytes(self):
        """Return the size of the kernel's send queue at the router; see
        sock_diag(7).  Polling /proc/net/tcp on a busy host is too slow for the
        60 s after which the router disconnects a stalled client."""
        host = socket.inet_aton(self.host)
        query = struct.pack(">BB6xHH16s16s4xq", socket.AF_INET,
                            socket.IPPROTO_TCP, self.port,
                            self.sock.getsockname()[1], host, host, NO_COOKIE)
        with socket.socket(socket.AF_NETLINK, socket.SOCK_RAW,
                           NETLINK_SOCK_DIAG) as kernel:
            kernel.send(struct.pack("=IHH8x", 16 + len(query),
                                    SOCK_DIAG_BY_FAMILY, NLM_F_REQUEST) + query)
            kind, queued = struct.unpack_from("=4xH70xI", kernel.recv(4096))
        assert kind == SOCK_DIAG_BY_FAMILY, "cannot find the router's socket"
        return queued

    def await_full(self, pid):
        """The queue also stops growing while the router waits for a CPU."""
        for _ in range(6000):
            before = self.queued_bytes()
            time.sleep(0.01)
            if before >= 32 << 10 and is_asleep(pid) and \
                    self.queued_bytes() == before:
                return
        sys.exit("the router's socket did not fill up")


class Http2Reader(Reader):
    """A client that, like curl, grants a large flow control window."""

    # The connection queues frames in addition to the stream's own output.
    heap_bytes_max = 48 << 10

    def __init__(self, port, secure):
        super().__init__(port, secure)
        self.sock.sendall(b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n")
        self.send_frame(4, 0, 0, struct.pack(">HI", 4, 32 << 20))
        self.send_frame(8, 0, 0, struct.pack(">I", 32 << 20))
        self.sock.recv(1)

    def send_frame(self, kind, flags, stream, payload):
        self.sock.sendall(len(payload).to_bytes(3, "big") + struct.pack(
            ">BBI", kind, flags, stream) + payload)

    def start(self, path, body):
        # In HPACK: POST, http, and literal values for :path and :authority.
        self.send_frame(1, 4, 1, b"\x83\x86\x04%c%b\x01\x09localhost" %
                        (len(path), path.encode()))
        self.send_frame(0, 1, 1, json.dumps({"model": "mock",
                                             **body}).encode())


def is_asleep(pid: int) -> bool:
    return all(") S " in path.read_text()
               for path in Path(f"/proc/{pid}/task").glob("*/stat"))


def heap_bytes(pid):
    with open(f"/proc/{pid}/smaps_rollup") as rows:
        return next(int(row.split()[1]) << 10 for row in rows
                    if row.startswith("Anonymous:"))


def stall(readers, pid, name, path, body):
    """Stall the readers.  Return the measurements if they exceed a limit.
    The first two readers warm up the buffers that all connections share."""
    for i, reader in enumerate(readers):
        if i == 2:
            before = heap_bytes(pid)
        reader.start(path, body)
        reader.await_full(pid)
    heap = (heap_bytes(pid) - before) // (len(readers) - 2)
    kernel = max(reader.queued_bytes() for reader in readers)
    report = f"{name}: {heap} bytes in the router, {kernel} in its socket"
    print(report, flush=True)
    limit = readers[0].heap_bytes_max
    if body is WHOLE and isinstance(readers[0].sock, ssl.SSLSocket):
        limit = FRAGMENTED_BYTES_MAX
    return report if heap > limit or kernel > KERNEL_BYTES_MAX else None


def fill_cache(reader, path, body):
    """The router caches nothing until it knows that the backend is up."""
    for _ in range(100):
        reader.start(path, body)
        reader.response.read()
        if reader.response.getheader("Drover-Cache") == "hit":
            return
    sys.exit("the response was not cached")


def read(port, pid, secure):
    # All readers stay connected, so that none can reuse another's memory.
    readers = {name: [Reader(port, secure) for _ in range(READERS)]
               for name in CASES}
    results = []
    for name, (path, body, _) in CASES.items():
        if name == "cached":
            fill_cache(Reader(port, secure), path, body)
        results.append(stall(readers[name], pid, name, path, body))
    assert readers["cached"][-1].response.getheader("Drover-Cache") == "hit"
    for name in ("resumable", "non-streaming"):
        group = readers["HTTP/2 " + name] = [
            Http2Reader(port, secure) for _ in range(READERS)]
        results.append(stall(group, pid, "HTTP/2 " + name, *CASES[name][:2]))
    # These readers have stalled for longer than router.silence_time.
    time.sleep(3.5)
    for name, (_, _, tokens) in CASES.items():
        count = readers[name][0].response.read().count(TOKEN.encode())
        assert count == tokens, f"{name}: {count} of {tokens} tokens"
    if excesses := "; ".join(filter(None, results)):
        sys.exit(f"the router holds too much: {excesses}")


if sys.argv[1] == "replies":
    print(json.dumps({"replies": replies()}))
else:
    read(int(sys.argv[2]), int(sys.argv[3]), sys.argv[4] == "tls")
