#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/random.h>
#include <time.h>
#include <unistd.h>

#include <openssl/err.h>
#include <openssl/evp.h>
#include <openssl/x509.h>
#include <openssl/x509v3.h>

#include "lib/str.h"
#include "tls/authority.h"
#include "tls/base64url.h"
#include "tls/certificate.h"
#include "tls/pem.h"

#define CURVE		"prime256v1"	/* OpenSSL's name for P-256 */
#define LIFE_S		(INT64_C(20) * 365 * 86400)
/* Tolerated clock skew between nodes. */
#define PAST_S		3600
/*
 * Maximum random offset for a CA made by a node whose clock is behind.  Keep
 * it small: a renewal that is requested within this time is never retried if
 * its first attempt fails.
 */
#define BEHIND_S	60
/*
 * Backdate node certificates, so that one issued while the clock was fast
 * stays valid after the clock is corrected.
 */
#define NODE_PAST_S	(INT64_C(60) * 86400)

static int
extend_authority(X509 *authority)
{
	return issue_extend(authority, authority, NID_basic_constraints,
	    "critical,CA:TRUE,pathlen:0") == 1 &&
	    issue_extend(authority, authority, NID_key_usage,
	    "critical,keyCertSign,cRLSign") == 1 &&
	    issue_extend(authority, authority, NID_subject_key_identifier,
	    "hash") == 1;
}

/* Create a CA certificate valid from past_s ago.  Returns NULL on failure. */
static X509 *
create_authority(const char *cluster, EVP_PKEY *key, int64_t past_s)
{
	X509 *authority = X509_new();

	if (authority != NULL &&
	    issue_begin(authority, key, past_s, LIFE_S) == 1 &&
	    identity_write_cluster(authority, cluster) == 0 &&
	    X509_set_issuer_name(authority,
	    X509_get_subject_name(authority)) == 1 &&
	    extend_authority(authority) &&
	    X509_sign(authority, key, EVP_sha256()) > 0)
		return authority;
	X509_free(authority);
	return NULL;
}

static int
check_cluster(const char *directory, const X509 *authority,
    const char *cluster, char detail[TLS_DETAIL_BYTES])
{
	char found[IDENTITY_NAME_BYTES], why[96];

	if (identity_read_cluster(authority, found) != 0)
		str_set(found, sizeof(found), "?");
	if (strcmp(found, cluster) == 0)
		return 0;
	str_fmt(why, sizeof(why), "belongs to cluster %s", found);
	return files_complain(directory, CA_CRT, -EEXIST, why, detail);
}

int
authority_make(const char *directory, const char *cluster,
    char detail[TLS_DETAIL_BYTES])
{
	EVP_PKEY *key = NULL;
	X509 *authority;
	int error;

	if (!identity_name_is_valid(cluster)) {
		str_fmt(detail, TLS_DETAIL_BYTES,
		    "invalid cluster name \"%s\"", CLIP(cluster, 80));
		return -EINVAL;
	}
	error = files_certificate(directory, CA_CRT, &authority, detail);
	if (error == 0) {
		error = check_cluster(directory, authority, cluster, detail);
	} else if (error == -ENOENT) {
		/* Save the key first, so the certificate never lacks one. */
		error = files_have_key(directory, CA_KEY, &key, detail);
		if (error == 0)
			authority = create_authority(cluster, key, PAST_S);
		if (error == 0)
			error = authority == NULL ? files_complain(directory,
			    CA_CRT, -ENOMEM, NULL, detail) : files_save(
			    directory, CA_CRT, NULL, authority, detail);
	}
	ERR_clear_error();
	EVP_PKEY_free(key);
	X509_free(authority);
	return error;
}

static int64_t
valid_since(const X509 *authority)
{
	struct tm begin;

	return authority != NULL && ASN1_TIME_to_tm(
	    X509_get0_notBefore(authority), &begin) == 1 ? timegm(&begin) : -1;
}

int64_t
authority_since(const char *directory)
{
	char detail[TLS_DETAIL_BYTES];
	X509 *authority;
	int64_t since_s;

	(void)files_certificate(directory, CA_CRT, &authority, detail);
	since_s = valid_since(authority);
	X509_free(authority);
	return since_s;
}

bool
authority_has_signed(const char *directory)
{
	char detail[TLS_DETAIL_BYTES];
	X509 *authority, *node = NULL;
	bool holds = files_certificate(directory, CA_CRT, &authority,
	    detail) != 0 || files_certificate(directory, NODE_PEM, &node,
	    detail) != 0 ||
	    X509_verify(node, X509_get0_pubkey(authority)) == 1;

	/* This call initializes libcrypto, which a standalone node avoids. */
	if (authority != NULL)
		ERR_clear_error();
	X509_free(node);
	X509_free(authority);
	return holds;
}

/* Read the CA's certificate and key, and check that they match. */
static int
read_authority(const char *directory, X509 **authority, EVP_PKEY **key,
    char detail[TLS_DETAIL_BYTES])
{
	int error = files_certificate(directory, CA_CRT, authority, detail);

	*key = NULL;
	if (error == 0)
		error = files_key(directory, CA_KEY, key, detail);
	if (error == 0 && X509_check_private_key(*authority, *key) != 1)
		error = files_complain(directory, CA_KEY, -EKEYREJECTED,
		    "key does not match " CA_CRT, detail);
	return error;
}

static int
remove_file(const char *directory, const char *name,
    char detail[TLS_DETAIL_BYTES])
{
	char path[PATH_MAX];

	str_setf(path, sizeof(path), "%s/%s", directory, name);
	return unlink(path) == 0 || errno == ENOENT ? 0 :
	    files_complain(directory, name, -errno, NULL, detail);
}

/* Install the key and certificate in ca.next, unless ca.crt is newer. */
static int
install_next(const char *directory, X509 *next, char detail[TLS_DETAIL_BYTES])
{
	EVP_PKEY *key = NULL;
	int error = 0;

	if (valid_since(next) > authority_since(directory)) {
		error = files_key(directory, CA_NEXT, &key, detail);
		if (error == 0)
			error = files_save(directory, CA_KEY, key, NULL,
			    detail);
		if (error == 0)
			error = files_save(directory, CA_CRT, NULL, next,
			    detail);
	}
	EVP_PKEY_free(key);
	return error == 0 ? remove_file(directory, CA_NEXT, detail) : error;
}

int
authority_settle(const char *directory, char detail[TLS_DETAIL_BYTES])
{
	EVP_PKEY *key = NULL;
	X509 *authority;
	int error = files_certificate(directory, CA_NEXT, &authority, detail);

	if (error == 0)
		error = install_next(directory, authority, detail);
	X509_free(authority);
	if (error != 0 && error != -ENOENT)
		return error;
	/* Remove the key of a previous CA, which is no longer usable. */
	error = read_authority(directory, &authority, &key, detail);
	if (error == -EKEYREJECTED)
		error = remove_file(directory, CA_KEY, detail);
	/* See authority_has_signed(). */
	if (authority != NULL)
		ERR_clear_error();
	EVP_PKEY_free(key);
	X509_free(authority);
	return error == -ENOENT ? 0 : error;
}

bool
authority_is_before(int64_t since_s, int64_t asked_s)
{
	return since_s < asked_s - PAST_S;
}

int
authority_renew(const char *directory, const char *cluster, int64_t asked_s,
    char detail[TLS_DETAIL_BYTES])
{
	int64_t now_s = time(NULL);
	int64_t since_s = (now_s > asked_s ? now_s : asked_s) - PAST_S;
	int64_t former_s = authority_since(directory);
	uint16_t part;
	EVP_PKEY *key = EVP_EC_gen(CURVE);
	X509 *authority;
	int error;

	/*
	 * The new CA must be later than the previous one, even if our clock
	 * used to be fast or is behind that of the leader that took the
	 * request.  That leader may have created a CA too, so add a random
	 * offset to avoid a tie.
	 */
	if ((since_s <= former_s || asked_s > now_s) &&
	    getrandom(&part, sizeof(part), 0) == (ssize_t)sizeof(part))
		since_s = since_s <= former_s ? former_s + 1 + part % PAST_S :
		    since_s + 1 + part % BEHIND_S;
	authority = key == NULL ? NULL :
	    create_authority(cluster, key, now_s - since_s);
	error = authority == NULL ? files_complain(directory, CA_NEXT,
	    -ENOMEM, NULL, detail) : files_save(directory, CA_NEXT, key,
	    authority, detail);
	EVP_PKEY_free(key);
	X509_free(authority);
	ERR_clear_error();
	return error == 0 ? authority_settle(directory, detail) : error;
}

/*
 * Parse a request and verify that the peer holds its private key.  Accept only
 * P-256, because some keys take seconds of CPU time to verify.
 */
static int
read_request(const char *text, X509_REQ **request, EVP_PKEY **key,
    char detail[TLS_DETAIL_BYTES])
{
	char curve[32] = "";

	*key = NULL;
	if (pem_request(text, request) == 0)
		*key = X509_REQ_get0_pubkey(*request);
	if (*key != NULL && EVP_PKEY_get_group_name(*key, curve,
	    sizeof(curve), NULL) == 1 && strcmp(curve, CURVE) == 0 &&
	    X509_REQ_verify(*request, *key) == 1)
		return 0;
	str_fmt(detail, TLS_DETAIL_BYTES, "invalid node certificate request");
	return -EBADMSG;
}

static int
extend_node(X509 *certificate, X509 *authority)
{
	return issue_extend(certificate, authority, NID_basic_constraints,
	    "critical,CA:FALSE") == 1 &&
	    issue_extend(certificate, authority, NID_key_usage,
	    "critical,digitalSignature") == 1 &&
	    issue_extend(certificate, authority, NID_ext_key_usage,
	    "serverAuth,clientAuth") == 1 &&
	    issue_extend(certificate, authority, NID_authority_key_identifier,
	    "keyid:always") == 1;
}

/* Create a node certificate.  Returns NULL on failure. */
static X509 *
sign_certificate(EVP_PKEY *node, const struct identity *identity,
    int64_t life_s, X509 *authority, EVP_PKEY *key)
{
	X509 *certificate = X509_new();

	if (certificate != NULL &&
	    issue_begin(certificate, node, NODE_PAST_S, life_s) == 1 &&
	    identity_write(certificate, identity) == 0 &&
	    X509_set_issuer_name(certificate,
	    X509_get_subject_name(authority)) == 1 &&
	    extend_node(certificate, authority) &&
	    X509_sign(certificate, key, EVP_sha256()) > 0)
		return certificate;
	X509_free(certificate);
	return NULL;
}

static int
check_identity(const struct identity *identity, const X509 *authority,
    char detail[TLS_DETAIL_BYTES])
{
	char cluster[IDENTITY_NAME_BYTES];

	if (identity_is_valid(identity) &&
	    identity_read_cluster(authority, cluster) == 0 &&
	    strcmp(cluster, identity->cluster) == 0)
		return 0;
	str_fmt(detail, TLS_DETAIL_BYTES,
	    "%s/%s is not a valid node of this cluster",
	    identity->cluster, identity->node);
	return -EINVAL;
}

int
authority_sign(const char *directory, const char *request,
    const struct identity *identity, int64_t life_s,
    char certificate[PEM_BYTES], char detail[TLS_DETAIL_BYTES])
{
	X509 *authority = NULL, *made = NULL;
	EVP_PKEY *key = NULL, *node;
	X509_REQ *asked;
	int error = read_request(request, &asked, &node, detail);

	if (error == 0)
		error = read_authority(directory, &authority, &key, detail);
	if (error == 0)
		error = check_identity(identity, authority, detail);
	if (error == 0) {
		made = sign_certificate(node, identity, life_s, authority, key);
		error = made == NULL ? -ENOMEM :
		    pem_certificate_text(made, certificate);
		if (error != 0)
			str_clip(detail, TLS_DETAIL_BYTES, strerror(-error));
	}
	ERR_clear_error();
	X509_free(made);
	EVP_PKEY_free(key);
	X509_free(authority);
	X509_REQ_free(asked);
	return error;
}

int
authority_fingerprint(const char *directory,
    char fingerprint[IDENTITY_FINGERPRINT_BYTES],
    char detail[TLS_DETAIL_BYTES])
{
	X509 *authority;
	int error = files_certificate(directory, CA_CRT, &authority, detail);

	if (error == 0)
		identity_fingerprint(authority, fingerprint);
	X509_free(authority);
	return error;
}

int
authority_certificate(const char *directory, char certificate[PEM_BYTES],
    char detail[TLS_DETAIL_BYTES])
{
	return files_text(directory, CA_CRT, certificate, detail);
}

int
authority_key(const char *directory, char key[PEM_BYTES],
    char detail[TLS_DETAIL_BYTES])
{
	return files_text(directory, CA_KEY, key, detail);
}

int
authority_install_key(const char *directory, const char *key,
    char detail[TLS_DETAIL_BYTES])
{
	EVP_PKEY *sent = NULL;
	X509 *authority;
	int error = files_certificate(directory, CA_CRT, &authority, detail);

	if (error == 0 && (pem_key(key, &sent) != 0 ||
	    X509_check_private_key(authority, sent) != 1))
		error = files_complain(directory, CA_KEY, -EKEYREJECTED,
		    "received key does not match " CA_CRT, detail);
	if (error == 0)
		error = files_save(directory, CA_KEY, sent, NULL, detail);
	ERR_clear_error();
	EVP_PKEY_free(sent);
	X509_free(authority);
	return error;
}

/* Signatures that prove that a node holds the CA's key. */

#define SIGNATURE_BYTES	80	/* P-256 signature in DER format */

_Static_assert(BASE64URL_TEXT(SIGNATURE_BYTES) == AUTHORITY_PROOF_BYTES,
    "AUTHORITY_PROOF_BYTES must fit a signature");

int
authority_prove(const char *directory, const char *text,
    char proof[AUTHORITY_PROOF_BYTES], char detail[TLS_DETAIL_BYTES])
{
	unsigned char signature[SIGNATURE_BYTES];
	size_t length = sizeof(signature);
	EVP_MD_CTX *context = EVP_MD_CTX_new();
	EVP_PKEY *key;
	int error = files_key(directory, CA_KEY, &key, detail);

	proof[0] = '\0';
	if (error == 0 && (context == NULL || EVP_DigestSignInit(context,
	    NULL, EVP_sha256(), NULL, key) != 1 ||
	    EVP_DigestSign(context, signature, &length,
	    (const unsigned char *)text, strlen(text)) != 1))
		error = files_complain(directory, CA_KEY, -ENOMEM, NULL,
		    detail);
	if (error == 0)
		base64url_write(signature, length, proof);
	ERR_clear_error();
	EVP_MD_CTX_free(context);
	EVP_PKEY_free(key);
	return error;
}

bool
authority_proves(const char *directory, const char *text, const char *proof)
{
	unsigned char signature[SIGNATURE_BYTES];
	ssize_t length = base64url_read(proof, strlen(proof), signature,
	    sizeof(signature));
	char detail[TLS_DETAIL_BYTES];
	X509 *authority = NULL;
	EVP_MD_CTX *context;
	bool holds;

	if (length <= 0 ||
	    files_certificate(directory, CA_CRT, &authority, detail) != 0)
		return false;
	context = EVP_MD_CTX_new();
	holds = context != NULL && EVP_DigestVerifyInit(context, NULL,
	    EVP_sha256(), NULL, X509_get0_pubkey(authority)) == 1 &&
	    EVP_DigestVerify(context, signature, (size_t)length,
	    (const unsigned char *)text, strlen(text)) == 1;
	ERR_clear_error();
	EVP_MD_CTX_free(context);
	X509_free(authority);
	return holds;
}
