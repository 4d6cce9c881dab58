/*
 * Fuzz the parser for STUN binding responses.  An accepted response must yield
 * an IPv4 or IPv6 address.  The transaction id is that of the seeds, from RFC
 * 5769.
 */
#include <errno.h>
#include <stdlib.h>

#include "cluster/stun.h"
#include "fuzz.h"

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	static const unsigned char id[STUN_ID_BYTES] = { 0xb7, 0xe7, 0xa7,
		0x01, 0xbc, 0x34, 0xd6, 0x86, 0xfa, 0x87, 0xdf, 0xae };
	struct sockaddr_storage outer;
	int code, error;

	error = stun_response_read(data, size, id, &outer, &code);
	if (error == 0 && outer.ss_family != AF_INET &&
	    outer.ss_family != AF_INET6)
		abort();
	if ((error != 0 && error != -EBADMSG && error != -EPROTO) ||
	    code < 0 || code > 799)
		abort();
	return 0;
}
