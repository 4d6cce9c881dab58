/* This has its own file because it needs the kernel's newer struct tcp_info. */
#include "wire.h"

#include <linux/tcp.h>
#include <netinet/in.h>
#include <sys/socket.h>

uint64_t
wire_bytes(int descriptor)
{
	struct tcp_info info = { 0 };
	socklen_t length = sizeof(info);

	if (getsockopt(descriptor, IPPROTO_TCP, TCP_INFO, &info,
	    &length) != 0)
		return 0;
	return info.tcpi_bytes_sent + info.tcpi_bytes_received;
}
