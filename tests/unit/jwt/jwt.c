/*
 * Check JWT validation, including the attacks described in RFC 8725.
 */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <openssl/bn.h>
#include <openssl/core_names.h>
#include <openssl/ecdsa.h>
#include <openssl/evp.h>
#include <openssl/pem.h>

#include "router/jwt/jwt.h"
#include "tests/unit/jwt/sign.h"
#include "tests/unit/suite.h"
#include "tls/base64url.h"

#define NOW		1800000000
#define SECRET		"0123456789abcdef0123456789abcdef"
#define CLAIMS		"{\"sub\":\"ann\",\"aud\":\"drover\"," \
    "\"iss\":\"here\",\"exp\":1800000060}"
#define TOKEN_BYTES	4096

static EVP_PKEY *rsa, *curve;
static struct jwt_keys *keys;
static struct jwt_claims claims;
static char token[TOKEN_BYTES];

static const struct jwt_wanted wanted = { .issuer = "here",
	.audience = "drover", .now_s = NOW, .leeway_s = 30 };

static void
add_text(char *to, const char *text)
{
	base64url_write((const unsigned char *)text, strlen(text),
	    to + strlen(to));
}

static char *
number_of(const EVP_PKEY *key, const char *name, int bytes, char *text)
{
	unsigned char number[512];
	BIGNUM *value = NULL;

	CU_ASSERT_EQUAL_FATAL(EVP_PKEY_get_bn_param(key, name, &value), 1);
	if (bytes == 0)
		bytes = BN_num_bytes(value);
	CU_ASSERT_EQUAL_FATAL(BN_bn2binpad(value, number, bytes), bytes);
	BN_free(value);
	base64url_write(number, (size_t)bytes, text);
	return text;
}

/* Build a key set with RSA, EC and HMAC keys, and two that must be ignored. */
static char *
key_set(void)
{
	char n[1024], e[16], x[64], y[64], secret[64] = "", *text;

	add_text(secret, SECRET);
	CU_ASSERT_TRUE_FATAL(asprintf(&text, "{\"keys\":["
	    "{\"kty\":\"RSA\",\"kid\":\"r\",\"n\":\"%s\",\"e\":\"%s\"},"
	    "{\"kty\":\"RSA\",\"use\":\"enc\",\"n\":\"AA\",\"e\":\"AA\"},"
	    "{\"kty\":\"OKP\",\"crv\":\"Ed25519\",\"x\":\"AA\"},"
	    "{\"kty\":\"EC\",\"crv\":\"P-256\",\"alg\":\"ES256\","
	    "\"kid\":\"c\",\"x\":\"%s\",\"y\":\"%s\"},"
	    "{\"kty\":\"oct\",\"kid\":\"s\",\"k\":\"%s\"}]}",
	    number_of(rsa, OSSL_PKEY_PARAM_RSA_N, 0, n),
	    number_of(rsa, OSSL_PKEY_PARAM_RSA_E, 0, e),
	    number_of(curve, OSSL_PKEY_PARAM_EC_PUB_X, 32, x),
	    number_of(curve, OSSL_PKEY_PARAM_EC_PUB_Y, 32, y), secret) > 0);
	return text;
}

static void
begin(void)
{
	char detail[JWT_DETAIL_BYTES] = "", *text;

	if (keys != NULL)
		return;
	rsa = EVP_RSA_gen(2048);
	curve = EVP_EC_gen("P-256");
	CU_ASSERT_PTR_NOT_NULL_FATAL(rsa);
	CU_ASSERT_PTR_NOT_NULL_FATAL(curve);
	text = key_set();
	CU_ASSERT_EQUAL_FATAL(jwt_keys_read(text, strlen(text), &keys,
	    detail), 0);
	free(text);
}

static size_t
sign(EVP_PKEY *key, unsigned char signature[512])
{
	EVP_MD_CTX *context = EVP_MD_CTX_new();
	size_t length = 512;

	CU_ASSERT_EQUAL(EVP_DigestSignInit(context, NULL, EVP_sha256(), NULL,
	    key), 1);
	CU_ASSERT_EQUAL(EVP_DigestSign(context, signature, &length,
	    (const unsigned char *)token, strlen(token)), 1);
	EVP_MD_CTX_free(context);
	return length;
}

/* Convert a DER signature to r and s of 32 bytes each.  Returns the length. */
static size_t
flatten(unsigned char signature[512], size_t length)
{
	const unsigned char *at = signature;
	ECDSA_SIG *pair = d2i_ECDSA_SIG(NULL, &at, (long)length);

	CU_ASSERT_PTR_NOT_NULL_FATAL(pair);
	BN_bn2binpad(ECDSA_SIG_get0_r(pair), signature, 32);
	BN_bn2binpad(ECDSA_SIG_get0_s(pair), signature + 32, 32);
	ECDSA_SIG_free(pair);
	return 64;
}

/* Build a token signed with this key and store it in "token". */
static void
make(const char *head, const char *body, EVP_PKEY *key)
{
	unsigned char signature[512];
	size_t length;

	token[0] = '\0';
	add_text(token, head);
	strcat(token, ".");
	add_text(token, body);
	length = sign(key, signature);
	if (key == curve)
		length = flatten(signature, length);
	strcat(token, ".");
	base64url_write(signature, length, token + strlen(token));
}

/* Like make(), but sign with an HMAC secret. */
static void
make_secret(const char *head, const char *body, const char *secret,
    size_t length)
{
	EVP_PKEY *key = EVP_PKEY_new_raw_private_key(EVP_PKEY_HMAC, NULL,
	    (const unsigned char *)secret, length);

	CU_ASSERT_PTR_NOT_NULL_FATAL(key);
	make(head, body, key);
	EVP_PKEY_free(key);
}

static int
check(void)
{
	return jwt_check(keys, token, strlen(token), &wanted, &claims);
}

static void
each_algorithm_signs(void)
{
	begin();
	make("{\"alg\":\"RS256\",\"kid\":\"r\"}", CLAIMS, rsa);
	CU_ASSERT_EQUAL(check(), 0);
	CU_ASSERT_STRING_EQUAL(claims.subject, "ann");
	CU_ASSERT_EQUAL(claims.expires_s, NOW + 60);
	make("{\"alg\":\"ES256\"}", CLAIMS, curve);
	CU_ASSERT_EQUAL(check(), 0);
	make_secret("{\"alg\":\"HS256\",\"kid\":\"s\"}", CLAIMS, SECRET, 32);
	CU_ASSERT_EQUAL(check(), 0);
}

/* Algorithm confusion: an attacker uses the public key as an HMAC secret. */
static void
public_key_not_accepted_as_hmac_secret(void)
{
	char n[1024], *pem = NULL;
	BIO *bio = BIO_new(BIO_s_mem());
	long length;

	begin();
	CU_ASSERT_EQUAL(PEM_write_bio_PUBKEY(bio, rsa), 1);
	length = BIO_get_mem_data(bio, &pem);
	make_secret("{\"alg\":\"HS256\"}", CLAIMS, pem, (size_t)length);
	CU_ASSERT_EQUAL(check(), -EKEYREJECTED);
	make_secret("{\"alg\":\"HS256\",\"kid\":\"r\"}", CLAIMS, pem,
	    (size_t)length);
	CU_ASSERT_EQUAL(check(), -EKEYREJECTED);
	number_of(rsa, OSSL_PKEY_PARAM_RSA_N, 0, n);
	make_secret("{\"alg\":\"HS256\"}", CLAIMS, n, strlen(n));
	CU_ASSERT_EQUAL(check(), -EKEYREJECTED);
	CU_ASSERT_STRING_EQUAL(claims.subject, "");
	BIO_free(bio);
}

static void
header_cannot_choose_algorithm(void)
{
	static const char *const heads[] = { "{\"alg\":\"none\"}",
		"{\"alg\":\"None\"}", "{\"alg\":\"RS384\"}", "{}",
		"{\"alg\":\"HS256\"}", "{\"alg\":\"ES256\"}",
		"{\"alg\":\"RS256\",\"kid\":\"c\"}",
		"{\"alg\":\"RS256\",\"kid\":\"other\"}",
		"{\"alg\":\"RS256\",\"kid\":7}", "{\"alg\":[\"RS256\"]}" };
	size_t i;

	begin();
	for (i = 0; i < sizeof(heads) / sizeof(heads[0]); i++) {
		make(heads[i], CLAIMS, rsa);
		CU_ASSERT_EQUAL(check(), -EKEYREJECTED);
	}
	make("{\"alg\":\"none\"}", CLAIMS, rsa);
	strrchr(token, '.')[1] = '\0';
	CU_ASSERT_EQUAL(check(), -EKEYREJECTED);
}

static void
modified_or_truncated_tokens_rejected(void)
{
	size_t length, i, good = 0;
	char kept;

	begin();
	make("{\"alg\":\"ES256\"}", CLAIMS, curve);
	length = strlen(token);
	for (i = 0; i < length; i++) {
		good += jwt_check(keys, token, i, &wanted, &claims) == 0;
		kept = token[i];
		token[i] = kept == 'A' ? 'B' : 'A';
		good += check() == 0;
		token[i] = kept;
	}
	CU_ASSERT_EQUAL(good, 0);
	CU_ASSERT_EQUAL(check(), 0);
	strcat(token, ".");
	CU_ASSERT_EQUAL(check(), -EINVAL);
}

static int
check_body(const char *body)
{
	make("{\"alg\":\"ES256\"}", body, curve);
	return check();
}

static void
claims_must_be_present_and_valid(void)
{
	begin();
	CU_ASSERT_EQUAL(check_body("{\"aud\":\"drover\",\"iss\":\"here\"}"),
	    -EINVAL);
	CU_ASSERT_EQUAL(check_body("{\"aud\":\"drover\",\"iss\":\"here\","
	    "\"exp\":\"1800000060\"}"), -EINVAL);
	CU_ASSERT_EQUAL(check_body("{\"aud\":\"drover\",\"iss\":\"here\","
	    "\"exp\":1799999970}"), -EKEYEXPIRED);
	CU_ASSERT_EQUAL(check_body("{\"aud\":\"drover\",\"iss\":\"here\","
	    "\"exp\":1799999971}"), 0);
	CU_ASSERT_EQUAL(check_body("{\"aud\":\"drover\",\"iss\":\"here\","
	    "\"exp\":1800000060,\"nbf\":1800000031}"), -EACCES);
	CU_ASSERT_EQUAL(check_body("{\"aud\":\"other\",\"iss\":\"here\","
	    "\"exp\":1800000060}"), -EACCES);
	CU_ASSERT_EQUAL(check_body("{\"iss\":\"here\",\"exp\":1800000060}"),
	    -EACCES);
	CU_ASSERT_EQUAL(check_body("{\"aud\":[\"a\",\"drover\"],"
	    "\"iss\":\"here\",\"exp\":1800000060}"), 0);
	CU_ASSERT_EQUAL(check_body("{\"aud\":\"drover\",\"iss\":\"there\","
	    "\"exp\":1800000060}"), -EACCES);
	CU_ASSERT_EQUAL(check_body("{\"aud\":\"drover\","
	    "\"exp\":1800000060}"), -EACCES);
	/* This subject would inject a header when the request is forwarded. */
	CU_ASSERT_EQUAL(check_body("{\"sub\":\"ann\\r\\nDrover-Class: a\","
	    "\"aud\":\"drover\",\"iss\":\"here\",\"exp\":1800000060}"),
	    -EINVAL);
}

static void
duplicate_members_rejected(void)
{
	begin();
	CU_ASSERT_EQUAL(check_body("{\"sub\":\"ann\",\"sub\":\"root\","
	    "\"aud\":\"drover\",\"iss\":\"here\",\"exp\":1800000060}"),
	    -EINVAL);
	make("{\"alg\":\"ES256\",\"alg\":\"ES256\"}", CLAIMS, curve);
	CU_ASSERT_EQUAL(check(), -EINVAL);
	make("{\"alg\":\"ES256\",\"crit\":[\"exp\"]}", CLAIMS, curve);
	CU_ASSERT_EQUAL(check(), -EINVAL);
	CU_ASSERT_EQUAL(check_body("[1]"), -EINVAL);
	CU_ASSERT_EQUAL(check_body("{"), -EINVAL);
}

static int
read_keys(const char *text)
{
	char detail[JWT_DETAIL_BYTES] = "";
	struct jwt_keys *read;
	int error = jwt_keys_read(text, strlen(text), &read, detail);

	CU_ASSERT_TRUE((error == 0) == (detail[0] == '\0'));
	CU_ASSERT_TRUE((error == 0) == (read != NULL));
	jwt_keys_free(read);
	return error;
}

static void
weak_and_broken_keys_are_refused(void)
{
	EVP_PKEY *small = EVP_RSA_gen(1024);
	char n[512], text[1024];

	CU_ASSERT_EQUAL(read_keys("{}"), -EINVAL);
	CU_ASSERT_EQUAL(read_keys("{\"keys\":[]}"), -EINVAL);
	CU_ASSERT_EQUAL(read_keys("{\"keys\":[{\"kty\":\"oct\","
	    "\"k\":\"c2hvcnQ\"}]}"), -EINVAL);
	CU_ASSERT_EQUAL(read_keys("{\"keys\":[{\"kty\":\"EC\","
	    "\"crv\":\"P-256\",\"x\":\"AA\",\"y\":\"AA\"}]}"), -EINVAL);
	snprintf(text, sizeof(text), "{\"keys\":[{\"kty\":\"RSA\","
	    "\"e\":\"AQAB\",\"n\":\"%s\"}]}", number_of(small,
	    OSSL_PKEY_PARAM_RSA_N, 0, n));
	CU_ASSERT_EQUAL(read_keys(text), -EINVAL);
	EVP_PKEY_free(small);
}

static int
load_keys(const char *mark, char detail[JWT_DETAIL_BYTES])
{
	char path[64], *text = key_set();
	struct jwt_keys *read;
	FILE *file = tmpfile();
	int error;

	CU_ASSERT_PTR_NOT_NULL_FATAL(file);
	dprintf(fileno(file), "%s%s", mark, text);
	snprintf(path, sizeof(path), "/proc/self/fd/%d", fileno(file));
	error = jwt_keys_load(path, &read, detail);
	jwt_keys_free(read);
	fclose(file);
	free(text);
	return error;
}

static void
key_file_is_utf8(void)
{
	char detail[JWT_DETAIL_BYTES] = "";

	begin();
	CU_ASSERT_EQUAL(load_keys("\xef\xbb\xbf", detail), 0);
	CU_ASSERT_EQUAL(load_keys("\xff\xfe", detail), -EILSEQ);
	CU_ASSERT_PTR_NOT_NULL(strstr(detail, "UTF-8"));
}

static void
signing_requires_right_secret(void)
{
	unsigned char secret[SIGN_SECRET_BYTES];

	memcpy(secret, SECRET, sizeof(secret));
	CU_ASSERT_EQUAL(sign_claims(secret, CLAIMS, token, 100), -EMSGSIZE);
	CU_ASSERT_EQUAL(sign_claims(secret, CLAIMS, token, sizeof(token)), 0);
	CU_ASSERT_EQUAL(jwt_check(keys, token, strlen(token), &wanted,
	    &claims), 0);
	secret[31]++;
	CU_ASSERT_EQUAL(sign_claims(secret, CLAIMS, token, sizeof(token)), 0);
	CU_ASSERT_EQUAL(jwt_check(keys, token, strlen(token), &wanted,
	    &claims), -EKEYREJECTED);
	jwt_keys_free(keys);
	keys = NULL;
	EVP_PKEY_free(rsa);
	EVP_PKEY_free(curve);
}

static const struct suite_test tests[] = {
	{ "each algorithm signs", each_algorithm_signs },
	{ "a public key is not accepted as an HMAC secret",
	    public_key_not_accepted_as_hmac_secret },
	{ "the header cannot choose the algorithm",
	    header_cannot_choose_algorithm },
	{ "modified or truncated tokens are rejected",
	    modified_or_truncated_tokens_rejected },
	{ "claims must be present and valid",
	    claims_must_be_present_and_valid },
	{ "duplicate members are rejected", duplicate_members_rejected },
	{ "weak and broken keys are refused",
	    weak_and_broken_keys_are_refused },
	{ "the key file is UTF-8, with an optional mark", key_file_is_utf8 },
	{ "signing requires the right secret", signing_requires_right_secret },
};

SUITE_MAIN("jwt", tests)
