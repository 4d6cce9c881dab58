#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <openssl/err.h>
#include <openssl/x509v3.h>

#include "lib/str.h"
#include "tls/certificate.h"
#include "tls/identity.h"

#define SCHEME		"drover://"
#define ROUTER		"_router"
#define NAME_CHARACTERS	"0123456789._-"					\
    "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz"
#define NUMBER_BYTES	24

bool
identity_name_is_valid(const char *name)
{
	size_t length = strlen(name);

	return length > 0 && length < IDENTITY_NAME_BYTES &&
	    name[0] != '.' && name[0] != '-' &&
	    strspn(name, NAME_CHARACTERS) == length;
}

bool
identity_is_valid(const struct identity *identity)
{
	return identity_name_is_valid(identity->cluster) &&
	    identity_name_is_valid(identity->node) && identity->number != 0;
}

bool
identity_is_same_node(const struct identity *one, const struct identity *other)
{
	return strcmp(one->cluster, other->cluster) == 0 &&
	    strcmp(one->node, other->node) == 0 && one->number == other->number;
}

bool
identity_has_key(const struct identity *core, const char *pinned)
{
	return pinned[0] != '\0' && (strcmp(core->key, pinned) == 0 ||
	    strcmp(core->router_key, pinned) == 0);
}

/* Copy an ASN.1 string.  Fails if it is empty, too long or contains a NUL. */
static bool
text_of(const ASN1_STRING *string, char *text, size_t size)
{
	const unsigned char *bytes = ASN1_STRING_get0_data(string);
	int length = ASN1_STRING_length(string);

	if (length <= 0 || (size_t)length >= size ||
	    memchr(bytes, '\0', (size_t)length) != NULL)
		return false;
	memcpy(text, bytes, (size_t)length);
	text[length] = '\0';
	return true;
}

/* Parse CLUSTER/NODE. */
static bool
read_names(char *path, struct identity *identity)
{
	char *slash = strchr(path, '/');

	if (slash == NULL)
		return false;
	*slash = '\0';
	if (!identity_name_is_valid(path) || !identity_name_is_valid(slash + 1))
		return false;
	str_set(identity->cluster, sizeof(identity->cluster), path);
	str_set(identity->node, sizeof(identity->node), slash + 1);
	return true;
}

static bool
read_address(const X509 *certificate, struct identity *identity)
{
	char text[sizeof(SCHEME) + 2 * IDENTITY_NAME_BYTES];
	const GENERAL_NAME *name, *found = NULL;
	GENERAL_NAMES *names = X509_get_ext_d2i(certificate,
	    NID_subject_alt_name, NULL, NULL);
	int i, count = 0;
	bool valid;

	/* If the extension is missing or repeated, names is NULL. */
	for (i = 0; i < sk_GENERAL_NAME_num(names); i++) {
		name = sk_GENERAL_NAME_value(names, i);
		if (name->type != GEN_URI)
			continue;
		found = name;
		count++;
	}
	valid = count == 1 && text_of(found->d.uniformResourceIdentifier, text,
	    sizeof(text)) && str_has_prefix(text, SCHEME) &&
	    read_names(text + strlen(SCHEME), identity);
	GENERAL_NAMES_free(names);
	return valid;
}

/* Read a subject field, which must occur exactly once. */
static bool
read_subject(const X509 *certificate, int field, char *text, size_t size)
{
	const X509_NAME *subject = X509_get_subject_name(certificate);
	int at = X509_NAME_get_index_by_NID(subject, field, -1);

	return at >= 0 &&
	    X509_NAME_get_index_by_NID(subject, field, at) < 0 &&
	    text_of(X509_NAME_ENTRY_get_data(X509_NAME_get_entry(subject,
	    at)), text, size);
}

/* Read serialNumber, which must be decimal without leading zeros. */
static bool
read_number(const X509 *certificate, uint64_t *number)
{
	char text[NUMBER_BYTES];

	if (!read_subject(certificate, NID_serialNumber, text,
	    sizeof(text)) || text[0] == '0' ||
	    strspn(text, "0123456789") != strlen(text))
		return false;
	errno = 0;
	*number = strtoull(text, NULL, 10);
	return errno == 0;
}

/* A cluster may itself be named like ROUTER, so the subject decides. */
static bool
read_router(const X509 *certificate, struct identity *identity)
{
	identity->is_router = X509_NAME_get_index_by_NID(
	    X509_get_subject_name(certificate), NID_organizationName, -1) >= 0;
	return !identity->is_router ||
	    (strcmp(identity->cluster, ROUTER) == 0 &&
	    read_subject(certificate, NID_organizationName, identity->cluster,
	    sizeof(identity->cluster)) &&
	    identity_name_is_valid(identity->cluster));
}

int
identity_read(const X509 *certificate, struct identity *identity)
{
	bool valid;

	memset(identity, 0, sizeof(*identity));
	valid = read_address(certificate, identity) &&
	    read_number(certificate, &identity->number) &&
	    read_router(certificate, identity);
	identity_key(X509_get_X509_PUBKEY(certificate), identity->key);
	ERR_clear_error();
	return valid ? 0 : -EINVAL;
}

static int
add_name(X509 *certificate, const char *field, const char *value)
{
	return X509_NAME_add_entry_by_txt(X509_get_subject_name(certificate),
	    field, MBSTRING_UTF8, (const unsigned char *)value, -1, -1, 0);
}

int
identity_write(X509 *certificate, const struct identity *identity)
{
	char address[sizeof("URI:" SCHEME) + 2 * IDENTITY_NAME_BYTES];
	char number[NUMBER_BYTES];
	int written;

	if (!identity_is_valid(identity))
		return -EINVAL;
	str_setf(address, sizeof(address), "URI:" SCHEME "%s/%s",
	    identity->is_router ? ROUTER : identity->cluster, identity->node);
	str_setf(number, sizeof(number), "%" PRIu64, identity->number);
	written = add_name(certificate, "CN", identity->node) == 1 &&
	    add_name(certificate, "serialNumber", number) == 1 &&
	    (!identity->is_router ||
	    add_name(certificate, "O", identity->cluster) == 1) &&
	    issue_extend(certificate, certificate,
	    NID_subject_alt_name, address) == 1;
	ERR_clear_error();
	return written ? 0 : -ENOMEM;
}

int
identity_read_cluster(const X509 *authority, char cluster[IDENTITY_NAME_BYTES])
{
	return read_subject(authority, NID_commonName, cluster,
	    IDENTITY_NAME_BYTES) && identity_name_is_valid(cluster) ? 0 :
	    -EINVAL;
}

int
identity_write_cluster(X509 *authority, const char *cluster)
{
	if (!identity_name_is_valid(cluster))
		return -EINVAL;
	return add_name(authority, "CN", cluster) == 1 ? 0 : -ENOMEM;
}

bool
identity_is_of(const X509 *certificate, const X509 *authority)
{
	char cluster[IDENTITY_NAME_BYTES];
	struct identity identity;

	return identity_read(certificate, &identity) == 0 &&
	    identity_read_cluster(authority, cluster) == 0 &&
	    strcmp(identity.cluster, cluster) == 0;
}

static void
write_sum(const unsigned char *sum, unsigned int length,
    char text[IDENTITY_FINGERPRINT_BYTES])
{
	unsigned int i;

	for (i = 0; i < length; i++)
		str_fmt(text + 2 * i, 3, "%02x", sum[i]);
}

void
identity_key(X509_PUBKEY *key, char hash[IDENTITY_FINGERPRINT_BYTES])
{
	unsigned char sum[EVP_MAX_MD_SIZE], *bytes = NULL;
	int count = key == NULL ? 0 : i2d_X509_PUBKEY(key, &bytes);
	unsigned int length = 0;

	hash[0] = '\0';
	if (count > 0 && EVP_Digest(bytes, (size_t)count, sum, &length,
	    EVP_sha256(), NULL) == 1)
		write_sum(sum, length, hash);
	OPENSSL_free(bytes);
}

void
identity_fingerprint(const X509 *certificate,
    char fingerprint[IDENTITY_FINGERPRINT_BYTES])
{
	unsigned char sum[EVP_MAX_MD_SIZE];
	unsigned int length = 0;

	fingerprint[0] = '\0';
	if (X509_digest(certificate, EVP_sha256(), sum, &length) == 1)
		write_sum(sum, length, fingerprint);
}
