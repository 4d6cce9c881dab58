/* Check which host names and addresses go into a machine's certificate. */
#include <stdio.h>
#include <string.h>

#include <openssl/pem.h>
#include <openssl/x509v3.h>

#include "../scratch.h"
#include "../suite.h"
#include "tls/alt_names.h"
#include "tls/certificate.h"

static void
save(const char *directory, const char *name, const char *text)
{
	char path[SCRATCH_BYTES + 16];
	FILE *file;

	snprintf(path, sizeof(path), "%s/%s", directory, name);
	file = fopen(path, "w");
	CU_ASSERT_PTR_NOT_NULL_FATAL(file);
	fputs(text, file);
	fclose(file);
}

static void
expect_host(const char *host, const char *hosts, const char *resolver,
    const char *wanted)
{
	char directory[SCRATCH_BYTES], names[NAMES_BYTES] = "";
	char hosts_path[SCRATCH_BYTES + 16], resolver_path[SCRATCH_BYTES + 16];

	scratch_make(directory, "names");
	save(directory, "hosts", hosts);
	save(directory, "resolv.conf", resolver);
	snprintf(hosts_path, sizeof(hosts_path), "%s/hosts", directory);
	snprintf(resolver_path, sizeof(resolver_path), "%s/resolv.conf",
	    directory);
	names_add_host(names, host, hosts_path, resolver_path);
	CU_ASSERT_STRING_EQUAL(names, wanted);
	scratch_remove(directory);
}

static void
host_full_name_included(void)
{
	expect_host("n1", "127.0.0.1 localhost\n# 10.0.0.1 n1.wrong\n\n"
	    "127.0.1.1\tn1.example.org n1\n10.0.0.2 n12.example.org\n",
	    "search example.com\n", "n1 n1.example.org");
	expect_host("n1", "127.0.1.1 n1\n", "nameserver 192.0.2.1\n"
	    "search example.com. example.net\n", "n1 n1.example.com");
	expect_host("n1", "", "search .\n", "n1");
	expect_host("n1.example.org", "", "search example.com\n",
	    "n1.example.org n1");
	expect_host("", "", "search example.com\n", "");
}

static void
address_included_without_port(void)
{
	char names[NAMES_BYTES] = "";

	names_add_place(names, "192.0.2.7:8443");
	names_add_place(names, "[2001:db8::7%eth0]:8443");
	names_add_place(names, "2001:db8::8");
	names_add_place(names, "192.0.2.7");
	names_add_place(names, "0.0.0.0:8443");
	names_add_place(names, "[::]:8443");
	names_add_place(names, "");
	CU_ASSERT_STRING_EQUAL(names, "192.0.2.7 2001:db8::7 2001:db8::8");
}

static void
invalid_names_omitted(void)
{
	char names[NAMES_BYTES] = "n1", full[NAMES_BYTES], long_name[600];

	names_add(names, "N1");
	names_add(names, "n2,IP:192.0.2.1");
	CU_ASSERT_STRING_EQUAL(names, "n1");
	memset(long_name, 'a', sizeof(long_name) - 1);
	long_name[sizeof(long_name) - 1] = '\0';
	names_add(names, long_name);
	strcpy(full, names);
	long_name[0] = 'b';
	names_add(names, long_name);
	CU_ASSERT_STRING_EQUAL(names, full);
}

static void
certificate_contains_all_names(void)
{
	char directory[SCRATCH_BYTES], path[CERTIFICATE_PATH_BYTES];
	char key[CERTIFICATE_PATH_BYTES], detail[TLS_DETAIL_BYTES];
	X509 *certificate;
	FILE *file;

	scratch_make(directory, "names");
	CU_ASSERT_EQUAL(certificate_own(directory, "n1 n1.example.org "
	    "192.0.2.7 2001:db8::7", path, key, detail), 0);
	file = fopen(path, "r");
	CU_ASSERT_PTR_NOT_NULL_FATAL(file);
	certificate = PEM_read_X509(file, NULL, NULL, NULL);
	fclose(file);
	CU_ASSERT_EQUAL(X509_check_host(certificate, "n1.example.org", 0, 0,
	    NULL), 1);
	CU_ASSERT_EQUAL(X509_check_ip_asc(certificate, "192.0.2.7", 0), 1);
	CU_ASSERT_EQUAL(X509_check_ip_asc(certificate, "2001:db8::7", 0), 1);
	CU_ASSERT_EQUAL(X509_check_host(certificate, "n2", 0, 0, NULL), 0);
	X509_free(certificate);
	scratch_remove(directory);
}

static const struct suite_test tests[] = {
	{ "a host's full name is included", host_full_name_included },
	{ "an address is included without its port",
	    address_included_without_port },
	{ "invalid names are omitted", invalid_names_omitted },
	{ "the certificate contains all names",
	    certificate_contains_all_names },
};

SUITE_MAIN("names", tests)
