/* Test the rules for resolving a host and for trying its addresses. */
#include <errno.h>
#include <netdb.h>
#include <unistd.h>

#include "lib/str.h"
#include "names.h"
#include "net/address.h"
#include "net/dial.h"
#include "net/listener_address.h"
#include "net/resolve.h"
#include "tests/unit/suite.h"

#define SET_NAMES(...)	memcpy(names_addresses,				\
			    (const char *[8]){ __VA_ARGS__ },		\
			    sizeof(names_addresses))

static struct resolved found;
static int outcome, calls;

static const char *
list_found(void)
{
	static char list[512];
	char text[ADDRESS_BYTES];

	list[0] = '\0';
	for (size_t i = 0; i < found.count; i++) {
		address_write((struct sockaddr *)&found.addresses[i], text);
		str_add(list, sizeof(list), "%s%s", i > 0 ? " " : "", text);
	}
	return list;
}

static void
on_done(void *context, int error, const struct resolved *addresses)
{
	(void)context;
	found = *addresses;
	outcome = error;
	calls++;
}

static int
resolve_on_loop(bool cancels)
{
	struct resolve_request *request;
	uv_loop_t loop;

	found.count = 0;
	calls = 0;
	uv_loop_init(&loop);
	CU_ASSERT_EQUAL_FATAL(resolve_start(&request, &loop, "a.test", "80",
	    on_done, NULL), 0);
	if (cancels)
		resolve_cancel(request);
	uv_run(&loop, UV_RUN_DEFAULT);
	CU_ASSERT_EQUAL(uv_loop_close(&loop), 0);
	CU_ASSERT_EQUAL(calls, !cancels);
	return outcome;
}

static void
families_alternate(void)
{
	static const char order[] = "127.0.0.3:80 [::1]:80 127.0.0.2:80 "
	    "[2001:db8::1]:80 127.0.0.1:80";

	SET_NAMES("::1", "2001:db8::1", "127.0.0.3", "127.0.0.2", "127.0.0.3",
	    "127.0.0.1");
	CU_ASSERT_EQUAL(resolve_host(&found, "a.test", "80"), 0);
	CU_ASSERT_STRING_EQUAL(list_found(), order);
	CU_ASSERT_EQUAL(resolve_on_loop(false), 0);
	CU_ASSERT_STRING_EQUAL(list_found(), order);
	(void)resolve_on_loop(true);
}

static void
unknown_name_has_one_error(void)
{
	SET_NAMES(NULL);
	CU_ASSERT_EQUAL(resolve_host(&found, "a.test", "80"), UV_EAI_NONAME);
	CU_ASSERT_EQUAL(found.count, 0);
	CU_ASSERT_EQUAL(resolve_on_loop(false), UV_EAI_NONAME);
	CU_ASSERT_STRING_EQUAL(resolve_strerror(UV_EAI_NONAME),
	    gai_strerror(EAI_NONAME));
}

static void
literals_need_no_lookup(void)
{
	static const char *const cases[][2] = {
		{ "192.0.2.7", "192.0.2.7:80" }, { "0.0.0.0", "127.0.0.1:80" },
		{ "::", "[::1]:80" }, { "fe80::1%lo", "[fe80::1%lo]:80" },
		{ "fe80::1%1", "[fe80::1%lo]:80" }, { "a.test", "" },
		{ "[::1]", "" }, { "192.0.2.7%lo", "" }, { "", "" },
	};

	SET_NAMES("127.0.0.9");
	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		CU_ASSERT_EQUAL(resolve_literal(&found, cases[i][0], "80") == 0,
		    cases[i][1][0] != '\0');
		CU_ASSERT_STRING_EQUAL(list_found(), cases[i][1]);
	}
	CU_ASSERT_EQUAL(resolve_host(&found, "::1", "80"), 0);
	CU_ASSERT_STRING_EQUAL(list_found(), "[::1]:80");
}

static void
only_ipv6_has_brackets(void)
{
	static const char *const invalid[] = { "[127.0.0.1]:80", "::1:80",
		"[::1:80", "[:80", "[]:80", "a.test:80" };
	struct sockaddr_storage address;

	for (size_t i = 0; i < sizeof(invalid) / sizeof(invalid[0]); i++) {
		CU_ASSERT_EQUAL(listener_address(invalid[i], &address),
		    -EINVAL);
		CU_ASSERT_FALSE(address_is_valid(invalid[i]));
	}
	CU_ASSERT_EQUAL(listener_address("[fe80::1%lo]:80", &address), 0);
	CU_ASSERT_TRUE(address_is_wildcard("0::0"));
	CU_ASSERT_FALSE(address_is_wildcard("::1"));
}

static void
every_address_is_dialled(void)
{
	char port[6];
	int fd, listener = names_bind(port);

	SET_NAMES("127.0.0.2", "127.0.0.1");
	CU_ASSERT_EQUAL(resolve_host(&found, "a.test", port), 0);
	CU_ASSERT_EQUAL(dial_any(found.addresses, 2, 60000), -ECONNREFUSED);
	CU_ASSERT_EQUAL(listen(listener, 0), 0);
	fd = dial_any(found.addresses, 2, 60000);
	CU_ASSERT(fd >= 0);
	/* The listener's queue is now full, so it drops further attempts. */
	CU_ASSERT_EQUAL(dial_any(&found.addresses[1], 1, 20), -ETIMEDOUT);
	CU_ASSERT_EQUAL(dial_any(found.addresses, 2, 20), -ECONNREFUSED);
	close(fd);
	close(listener);
}

static const struct suite_test tests[] = {
	{ "families alternate, starting with IPv4", families_alternate },
	{ "an unknown name has one error", unknown_name_has_one_error },
	{ "literals need no lookup", literals_need_no_lookup },
	{ "only IPv6 has brackets", only_ipv6_has_brackets },
	{ "every address is dialled", every_address_is_dialled },
};

SUITE_MAIN("net-resolve", tests)
