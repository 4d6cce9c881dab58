/* Test how https_proxy and no_proxy are read. */
#include <errno.h>

#include "http/http_proxy.h"
#include "tests/unit/suite.h"

static void
proxies_are_parsed(void)
{
	struct http_proxy proxy;

	CU_ASSERT_EQUAL(http_proxy_parse(&proxy, "http://a:b%40@p:3128/"), 0);
	CU_ASSERT_STRING_EQUAL(proxy.url.authority, "p:3128");
	CU_ASSERT_STRING_EQUAL(proxy.credentials, "Basic YTpiQA==");
	CU_ASSERT_EQUAL(http_proxy_parse(&proxy, "[::1]:8080"), 0);
	CU_ASSERT_STRING_EQUAL(proxy.credentials, "");
	CU_ASSERT_EQUAL(http_proxy_parse(&proxy, "socks5://a@p:1"), -EINVAL);
}

static void
exclusions_are_matched(void)
{
	const char *list = "corp.test, .lan,*.home:443 10.8.0.0/13,fd00::1";

	CU_ASSERT_TRUE(http_proxy_excludes(list, "API.Corp.test"));
	CU_ASSERT_TRUE(http_proxy_excludes(list, "lan"));
	CU_ASSERT_TRUE(http_proxy_excludes(list, "a.home"));
	CU_ASSERT_TRUE(http_proxy_excludes(list, "10.15.2.3"));
	CU_ASSERT_TRUE(http_proxy_excludes(list, "fd00:0::1"));
	CU_ASSERT_TRUE(http_proxy_excludes("10.1.2.3:8443", "10.1.2.3"));
	CU_ASSERT_TRUE(http_proxy_excludes("[fd00::2]", "fd00::2"));
	CU_ASSERT_TRUE(http_proxy_excludes("[fd00::2]:8443", "fd00::2"));
	CU_ASSERT_FALSE(http_proxy_excludes("10.1.2.3:8", "10.1.2.4"));
	CU_ASSERT_TRUE(http_proxy_excludes("*", "api.test"));
	CU_ASSERT_FALSE(http_proxy_excludes(list, "megacorp.test"));
	CU_ASSERT_FALSE(http_proxy_excludes(list, "10.16.0.1"));
	CU_ASSERT_FALSE(http_proxy_excludes("", "api.test"));
}

static void
long_value_is_not_cut(void)
{
	char text[300], url[32];

	/* The start of this entry would be "a.test". */
	memset(text, '.', 249);
	strcpy(text + 249, "a.test.example");
	CU_ASSERT_FALSE(http_proxy_excludes(text, "a.test"));
	/* The start of this URL would have the port 11. */
	http_url_of_ollama_host("gpu-1.example.invalid", url, sizeof(url));
	CU_ASSERT_STRING_EQUAL(url, "");
}

static const struct suite_test tests[] = {
	{ "proxies are parsed", proxies_are_parsed },
	{ "exclusions are matched", exclusions_are_matched },
	{ "a long value is not cut", long_value_is_not_cut },
};

SUITE_MAIN("http-proxy", tests)
