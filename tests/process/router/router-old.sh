#!/bin/bash
# An HTTP/1.0 response ends when the connection closes.  A truncated response
# must therefore end with a reset, so that it does not look complete.
. "$(dirname "$0")/../lib/library.sh"
. "$tests/lib/load-library.sh"
launch_router 1

ask() {
	python3 - "$router_port" <<-'END'
	import socket, sys
	body = b'{"model": "mock:latest", "prompt": "a"}'
	client = socket.create_connection(("127.0.0.1", int(sys.argv[1])))
	client.settimeout(20)
	client.sendall(b"POST /api/generate HTTP/1.0\r\nContent-Length: %d"
	    b"\r\n\r\n%s" % (len(body), body))
	answer = b""
	try:
	    while part := client.recv(65536):
	        answer += part
	    print("whole" if b" 200 OK" in answer else answer)
	except ConnectionResetError:
	    print("reset")
	END
}
[ "$(ask)" = whole ] || fail "no complete response"
behave $((port_base + 1)) broken
[ "$(ask)" = reset ] || fail "a truncated response looks complete"
