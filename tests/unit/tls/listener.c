/* Check the parsing of numeric listen and dial addresses. */
#include <errno.h>
#include <netinet/in.h>

#include "tests/unit/suite.h"
#include "tls/stream.h"

static void
an_address_is_read(void)
{
	struct sockaddr_storage address;
	const struct sockaddr_in *four = (void *)&address;
	const struct sockaddr_in6 *six = (void *)&address;

	CU_ASSERT_EQUAL(listener_address("192.0.2.7:7000", &address), 0);
	CU_ASSERT_EQUAL(address.ss_family, AF_INET);
	CU_ASSERT_EQUAL(ntohl(four->sin_addr.s_addr), 0xc0000207);
	CU_ASSERT_EQUAL(ntohs(four->sin_port), 7000);
	CU_ASSERT_EQUAL(listener_address("[::1]:65535", &address), 0);
	CU_ASSERT_EQUAL(address.ss_family, AF_INET6);
	CU_ASSERT_TRUE(IN6_IS_ADDR_LOOPBACK(&six->sin6_addr));
	CU_ASSERT_EQUAL(ntohs(six->sin6_port), 65535);
}

static void
invalid_address_rejected(void)
{
	static const char *const texts[] = { "", ":", "192.0.2.7", ":7000",
		"192.0.2.7:", "192.0.2.7:x", "192.0.2.7:7000x",
		"192.0.2.7:65536", "192.0.2.7:-1", "192.0.2:7000",
		"n1.example.org:7000", "::1:7000", "[::1:7000", "[::1]",
		"[192.0.2.7]:7000", "[]:7000",
		"[2001:0db8:0000:0000:0000:0000:0000:0001%"
		    "a-name-that-has-no-end]:7000" };
	struct sockaddr_storage address;
	size_t i;

	for (i = 0; i < sizeof(texts) / sizeof(texts[0]); i++)
		CU_ASSERT_EQUAL(listener_address(texts[i], &address), -EINVAL);
}

static const struct suite_test tests[] = {
	{ "an address is read", an_address_is_read },
	{ "an invalid address is rejected", invalid_address_rejected },
};

SUITE_MAIN("listener", tests)
