/* Check how a node's identity is written to and read from a certificate. */
#include <errno.h>
#include <string.h>

#include <openssl/err.h>
#include <openssl/x509v3.h>

#include "../suite.h"
#include "tls/certificate.h"
#include "tls/identity.h"

#define ADDRESS	"URI:drover://prod/n1"

/*
 * Read the identity from a certificate with these fields.  NULL omits a field.
 */
static int
read_made(const char *names, const char *number, struct identity *identity)
{
	X509 *certificate = X509_new();
	int error;

	CU_ASSERT_PTR_NOT_NULL_FATAL(certificate);
	if (names != NULL)
		CU_ASSERT_EQUAL(issue_extend(certificate, certificate,
		    NID_subject_alt_name, names), 1);
	if (number != NULL)
		CU_ASSERT_EQUAL(X509_NAME_add_entry_by_txt(
		    X509_get_subject_name(certificate), "serialNumber",
		    MBSTRING_UTF8, (const unsigned char *)number, -1, -1, 0),
		    1);
	error = identity_read(certificate, identity);
	X509_free(certificate);
	return error;
}

static void
identity_round_trip(void)
{
	const struct identity written = { "prod-2", "n1.rack_7",
		UINT64_MAX, "", "", false };
	X509 *certificate = X509_new();
	struct identity read;

	CU_ASSERT_EQUAL(identity_write(certificate, &written), 0);
	CU_ASSERT_EQUAL(identity_read(certificate, &read), 0);
	CU_ASSERT_STRING_EQUAL(read.cluster, "prod-2");
	CU_ASSERT_STRING_EQUAL(read.node, "n1.rack_7");
	CU_ASSERT_EQUAL(read.number, UINT64_MAX);
	X509_free(certificate);
}

static void
ambiguous_name_not_written(void)
{
	static const struct identity identities[] = {
		{ "prod", "", 1, "", "", false },
		{ "", "n1", 1, "", "", false },
		{ "prod", "n1", 0, "", "", false },
		{ "prod", "n1,URI:drover://prod/n2", 1, "", "", false },
		{ "prod/n2", "n1", 1, "", "", false },
		{ "..", "n1", 1, "", "", false },
	};
	X509 *certificate = X509_new();
	size_t i;

	for (i = 0; i < sizeof(identities) / sizeof(identities[0]); i++)
		CU_ASSERT_EQUAL(identity_write(certificate, &identities[i]),
		    -EINVAL);
	CU_ASSERT_EQUAL(X509_get_ext_count(certificate), 0);
	X509_free(certificate);
}

static void
address_has_one_canonical_form(void)
{
	static const char *const others[] = {
		NULL, "DNS:n1", "URI:drover://prod/n1,URI:drover://prod/n2",
		"URI:drover://prod/n1,URI:https://example.org/",
		"URI:https://prod/n1", "URI:drover://prod", "URI:drover:///n1",
		"URI:drover://prod/", "URI:drover://prod/n1/n2",
		"URI:drover://prod/n1?x", "URI:drover://prod/-n1",
		("URI:drover://prod/0123456789012345678901234567890123456789"
		    "0123456789012345678901234"),
	};
	struct identity identity;
	size_t i;

	CU_ASSERT_EQUAL(read_made(ADDRESS ",DNS:n1", "7", &identity), 0);
	for (i = 0; i < sizeof(others) / sizeof(others[0]); i++)
		CU_ASSERT_EQUAL(read_made(others[i], "7", &identity),
		    -EINVAL);
}

static void
number_has_one_canonical_form(void)
{
	static const char *const others[] = { NULL, "0", "07", "-7", "+7",
		" 7", "7 ", "0x7", "seven", "18446744073709551616",
		"70000000000000000000000000000000" };
	struct identity identity;
	size_t i;

	CU_ASSERT_EQUAL(read_made(ADDRESS, "7", &identity), 0);
	CU_ASSERT_EQUAL(identity.number, 7);
	for (i = 0; i < sizeof(others) / sizeof(others[0]); i++)
		CU_ASSERT_EQUAL(read_made(ADDRESS, others[i], &identity),
		    -EINVAL);
}

/* A parser that stops at the NUL would see "drover://prod/n1". */
static void
nul_does_not_terminate_name(void)
{
	static const char text[] = "drover://prod/n1\0.example.org";
	GENERAL_NAMES *names = GENERAL_NAMES_new();
	GENERAL_NAME *name = GENERAL_NAME_new();
	ASN1_IA5STRING *address = ASN1_IA5STRING_new();
	X509 *certificate = X509_new();
	struct identity identity;

	ASN1_STRING_set(address, text, sizeof(text) - 1);
	GENERAL_NAME_set0_value(name, GEN_URI, address);
	sk_GENERAL_NAME_push(names, name);
	CU_ASSERT_EQUAL(X509_add1_ext_i2d(certificate, NID_subject_alt_name,
	    names, 0, 0), 1);
	X509_NAME_add_entry_by_txt(X509_get_subject_name(certificate),
	    "serialNumber", MBSTRING_ASC, (const unsigned char *)"7", -1, -1,
	    0);
	CU_ASSERT_EQUAL(identity_read(certificate, &identity), -EINVAL);
	GENERAL_NAMES_free(names);
	X509_free(certificate);
}

static const struct suite_test tests[] = {
	{ "an identity survives a round trip", identity_round_trip },
	{ "an ambiguous name is not written", ambiguous_name_not_written },
	{ "an address has one canonical form", address_has_one_canonical_form },
	{ "a number has one canonical form", number_has_one_canonical_form },
	{ "a NUL does not terminate a name", nul_does_not_terminate_name },
};

SUITE_MAIN("tls-identity", tests)
