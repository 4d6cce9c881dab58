/* Parse a JSON Web Key Set. */
#include "lib/str.h"
#include "lib/util.h"
#include "router/jwt/keys.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include <jansson.h>
#include <openssl/core_names.h>
#include <openssl/crypto.h>
#include <openssl/param_build.h>

#include "lib/json_get.h"
#include "lib/text_file.h"
#include "lib/words.h"
#include "tls/base64url.h"

#define NUMBER_BYTES_MAX	1024	/* enough for 8192-bit RSA */
#define RSA_BITS_MIN		2048
#define COORDINATE_BYTES	32	/* for P-256 */
#define FILE_BYTES_MAX		(1024 * 1024)

static const char *const algorithms[] = {
	[JWT_HS256] = "HS256", [JWT_RS256] = "RS256", [JWT_ES256] = "ES256"
};
#define ALGORITHMS	ARRAY_SIZE(algorithms)

int
algorithm_find(const char *name)
{
	return name == NULL ? -1 :
	    words_find(algorithms, ALGORITHMS, name, strcmp);
}

/* Decode a base64url member.  Returns -EINVAL if it is missing or invalid. */
static ssize_t
decode_member(const json_t *object, const char *member, unsigned char *bytes,
    size_t capacity)
{
	const char *text = json_get_text(object, member);
	ssize_t count = base64url_read(text, strlen(text), bytes, capacity);

	return count == 0 ? -EINVAL : count;
}

/* Build and validate a public key.  Returns NULL if OpenSSL rejects it. */
static EVP_PKEY *
make_public(const char *type, OSSL_PARAM_BLD *build)
{
	OSSL_PARAM *parameters = OSSL_PARAM_BLD_to_param(build);
	EVP_PKEY_CTX *context = EVP_PKEY_CTX_new_from_name(NULL, type, NULL),
	    *checks = NULL;
	EVP_PKEY *key = NULL;

	if (parameters != NULL && context != NULL &&
	    EVP_PKEY_fromdata_init(context) == 1)
		(void)EVP_PKEY_fromdata(context, &key, EVP_PKEY_PUBLIC_KEY,
		    parameters);
	if (key != NULL)
		checks = EVP_PKEY_CTX_new_from_pkey(NULL, key, NULL);
	if (checks == NULL || EVP_PKEY_public_check(checks) != 1) {
		EVP_PKEY_free(key);
		key = NULL;
	}
	EVP_PKEY_CTX_free(checks);
	EVP_PKEY_CTX_free(context);
	OSSL_PARAM_free(parameters);
	return key;
}

static EVP_PKEY *
read_rsa(const json_t *object)
{
	unsigned char modulus[NUMBER_BYTES_MAX], exponent[8];
	ssize_t modulus_bytes = decode_member(object, "n", modulus,
	    sizeof(modulus));
	ssize_t exponent_bytes = decode_member(object, "e", exponent,
	    sizeof(exponent));
	OSSL_PARAM_BLD *build = OSSL_PARAM_BLD_new();
	BIGNUM *n = NULL, *e = NULL;
	EVP_PKEY *key = NULL;

	if (modulus_bytes > 0 && exponent_bytes > 0) {
		n = BN_bin2bn(modulus, (int)modulus_bytes, NULL);
		e = BN_bin2bn(exponent, (int)exponent_bytes, NULL);
	}
	if (build != NULL && n != NULL && e != NULL &&
	    BN_num_bits(n) >= RSA_BITS_MIN &&
	    OSSL_PARAM_BLD_push_BN(build, OSSL_PKEY_PARAM_RSA_N, n) == 1 &&
	    OSSL_PARAM_BLD_push_BN(build, OSSL_PKEY_PARAM_RSA_E, e) == 1)
		key = make_public("RSA", build);
	OSSL_PARAM_BLD_free(build);
	BN_free(n);
	BN_free(e);
	return key;
}

static EVP_PKEY *
read_curve(const json_t *object)
{
	/* The prefix 4 marks an uncompressed point. */
	unsigned char point[1 + 2 * COORDINATE_BYTES] = { 4 };
	OSSL_PARAM_BLD *build = OSSL_PARAM_BLD_new();
	EVP_PKEY *key = NULL;

	if (build != NULL && decode_member(object, "x", point + 1,
	    COORDINATE_BYTES) == COORDINATE_BYTES && decode_member(object, "y",
	    point + 1 + COORDINATE_BYTES, COORDINATE_BYTES) ==
	    COORDINATE_BYTES &&
	    OSSL_PARAM_BLD_push_utf8_string(build, OSSL_PKEY_PARAM_GROUP_NAME,
	    "prime256v1", 0) == 1 && OSSL_PARAM_BLD_push_octet_string(build,
	    OSSL_PKEY_PARAM_PUB_KEY, point, sizeof(point)) == 1)
		key = make_public("EC", build);
	OSSL_PARAM_BLD_free(build);
	return key;
}

static int
read_secret(struct jwt_key *key, const json_t *object)
{
	unsigned char secret[NUMBER_BYTES_MAX];
	ssize_t length = decode_member(object, "k", secret, sizeof(secret));
	int error = 0;

	if (length < JWT_SECRET_BYTES)
		error = -EINVAL;
	else if ((key->secret = malloc((size_t)length)) == NULL)
		error = -ENOMEM;
	if (error == 0) {
		key->secret_bytes = (size_t)length;
		memcpy(key->secret, secret, key->secret_bytes);
	}
	OPENSSL_cleanse(secret, sizeof(secret));
	return error;
}

/* Return the algorithm for a key's type, or -EINVAL if it is unsupported. */
static int
algorithm_of(const json_t *object)
{
	const char *type = json_get_text(object, "kty");

	if (strcmp(type, "oct") == 0)
		return JWT_HS256;
	if (strcmp(type, "RSA") == 0)
		return JWT_RS256;
	return strcmp(type, "EC") == 0 && strcmp(json_get_text(object, "crv"),
	    "P-256") == 0 ? JWT_ES256 : -EINVAL;
}

static bool
is_usable(const json_t *object, int algorithm)
{
	const char *use = json_get_text(object, "use");
	const char *named = json_get_text(object, "alg");

	return algorithm >= 0 &&
	    (use[0] == '\0' || strcmp(use, "sig") == 0) &&
	    (named[0] == '\0' || algorithm_find(named) == algorithm);
}

static int
read_key(struct jwt_key *key, const json_t *object, int algorithm)
{
	const char *id = json_get_text(object, "kid");

	memset(key, 0, sizeof(*key));
	if (str_copy(key->id, sizeof(key->id), id) != 0)
		return -EINVAL;
	key->algorithm = (enum jwt_algorithm)algorithm;
	if (algorithm == JWT_HS256)
		return read_secret(key, object);
	key->public = algorithm == JWT_RS256 ? read_rsa(object) :
	    read_curve(object);
	return key->public == NULL ? -EINVAL : 0;
}

static int
read_list(struct jwt_keys *keys, const json_t *list,
    char detail[JWT_DETAIL_BYTES])
{
	const json_t *object;
	int algorithm, error;
	size_t i;

	json_array_foreach(list, i, object) {
		algorithm = algorithm_of(object);
		if (!is_usable(object, algorithm))
			continue;
		error = keys->count == JWT_KEYS_MAX ? -E2BIG :
		    read_key(&keys->list[keys->count], object, algorithm);
		if (error != 0) {
			str_fmt(detail, JWT_DETAIL_BYTES, error == -EINVAL ?
			    "key %zu is incomplete or too short" :
			    "key %zu exceeds the limit on the number of keys",
			    i + 1);
			return error;
		}
		keys->count++;
	}
	if (keys->count > 0)
		return 0;
	str_fmt(detail, JWT_DETAIL_BYTES,
	    "no usable key for HS256, RS256 or ES256");
	return -EINVAL;
}

int
jwt_keys_read(const char *text, size_t length, struct jwt_keys **keys,
    char detail[JWT_DETAIL_BYTES])
{
	json_error_t why;
	json_t *root = json_loadb(text, length, JSON_REJECT_DUPLICATES, &why);
	const json_t *list = json_object_get(root, "keys");
	int error = -EINVAL;

	*keys = calloc(1, sizeof(**keys));
	if (root == NULL)
		str_fmt(detail, JWT_DETAIL_BYTES, "line %d: %s",
		    why.line, CLIP(why.text, 100));
	else if (!json_is_array(list))
		str_fmt(detail, JWT_DETAIL_BYTES, "missing \"keys\" array");
	else if (*keys == NULL)
		error = -ENOMEM;
	else
		error = read_list(*keys, list, detail);
	json_decref(root);
	if (error == -ENOMEM)
		str_clip(detail, JWT_DETAIL_BYTES, strerror(ENOMEM));
	if (error != 0) {
		jwt_keys_free(*keys);
		*keys = NULL;
	}
	return error;
}

int
jwt_keys_load(const char *path, struct jwt_keys **keys,
    char detail[JWT_DETAIL_BYTES])
{
	struct text_file file;
	int error = text_file_load(&file, path, 0, FILE_BYTES_MAX);

	*keys = NULL;
	if (error != 0)
		str_clip(detail, JWT_DETAIL_BYTES, text_file_strerror(error));
	else
		error = jwt_keys_read(file.text, file.length, keys, detail);
	text_file_free(&file);
	return error;
}

void
jwt_keys_free(struct jwt_keys *keys)
{
	size_t i;

	for (i = 0; keys != NULL && i < keys->count; i++) {
		EVP_PKEY_free(keys->list[i].public);
		if (keys->list[i].secret != NULL)
			OPENSSL_cleanse(keys->list[i].secret,
			    keys->list[i].secret_bytes);
		free(keys->list[i].secret);
	}
	free(keys);
}
