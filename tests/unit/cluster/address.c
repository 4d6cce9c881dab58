/* Check the parsing and formatting of HOST:PORT addresses. */
#include <arpa/inet.h>
#include <netinet/in.h>

#include <errno.h>
#include <string.h>

#include "net/address.h"
#include "tests/unit/suite.h"

static void
hosts_parsed_with_and_without_port(void)
{
	static const struct {
		const char	*text;
		const char	*name;
		const char	*port;
	} sound[] = {
		{ "n1.example.org:9000", "n1.example.org", "9000" },
		{ "n1", "n1", "8440" },
		{ "192.0.2.1", "192.0.2.1", "8440" },
		{ "[2001:db8::1]:9000", "2001:db8::1", "9000" },
		{ "[fe80::1%eth0]", "fe80::1%eth0", "8440" },
		{ "2001:db8::1", "2001:db8::1", "8440" },
	};
	static const char *const wrong[] = { "", ":9000", "n1:", "n1:0",
		"n1:65536", "n1:http", "n1:123456", "[::1", "[]:1", "[::1]x",
		"[::1]:", "[n1]:1", "a b:1", "[::1%]:1", "n1:+1", "::g" };
	struct address_host host;
	size_t i;

	for (i = 0; i < sizeof(sound) / sizeof(sound[0]); i++) {
		CU_ASSERT_EQUAL(address_host_read(&host, sound[i].text,
		    "8440"), 0);
		CU_ASSERT_STRING_EQUAL(host.name, sound[i].name);
		CU_ASSERT_STRING_EQUAL(host.port, sound[i].port);
	}
	for (i = 0; i < sizeof(wrong) / sizeof(wrong[0]); i++)
		CU_ASSERT_EQUAL(address_host_read(&host, wrong[i], "8440"),
		    -EINVAL);
	CU_ASSERT_EQUAL(address_host_read(&host, "n1", ""), -EINVAL);
}

static void
addresses_formatted_for_links(void)
{
	struct sockaddr_in four = { .sin_family = AF_INET,
	    .sin_port = htons(8440) };
	struct sockaddr_in6 six = { .sin6_family = AF_INET6,
	    .sin6_port = htons(65535), .sin6_scope_id = 1 };
	struct sockaddr none = { .sa_family = AF_UNIX };
	char text[ADDRESS_BYTES];

	inet_pton(AF_INET, "192.0.2.1", &four.sin_addr);
	inet_pton(AF_INET6, "fe80::1", &six.sin6_addr);
	address_write((struct sockaddr *)&four, text);
	CU_ASSERT_STRING_EQUAL(text, "192.0.2.1:8440");
	address_write_bare((struct sockaddr *)&four, text);
	CU_ASSERT_STRING_EQUAL(text, "192.0.2.1");
	/* Interface 1 is always the loopback interface. */
	address_write((struct sockaddr *)&six, text);
	CU_ASSERT_STRING_EQUAL(text, "[fe80::1%lo]:65535");
	CU_ASSERT_TRUE(address_is_valid(text));
	address_write(&none, text);
	CU_ASSERT_STRING_EQUAL(text, "");
	CU_ASSERT_FALSE(address_is_valid(text));
	CU_ASSERT_TRUE(address_is_valid("192.0.2.1:8440"));
	CU_ASSERT_FALSE(address_is_valid("192.0.2.1"));
	CU_ASSERT_FALSE(address_is_valid("n1:8440"));
	CU_ASSERT_FALSE(address_is_valid("::1:8440"));
}

static const struct suite_test tests[] = {
	{ "hosts are parsed with and without a port",
	    hosts_parsed_with_and_without_port },
	{ "addresses are formatted for links", addresses_formatted_for_links },
};

SUITE_MAIN("address", tests)
