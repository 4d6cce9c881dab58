/* Verify a token of the form HEADER.CLAIMS.SIGNATURE, all in base64url. */
#include <errno.h>
#include <string.h>

#include <jansson.h>

#include "lib/json_get.h"
#include "lib/str.h"
#include "router/jwt/keys.h"
#include "tls/base64url.h"

#define SIGNATURE_BYTES_MAX	1024

struct token_parts {
	const char	*head;
	size_t		 head_length;
	const char	*claims;
	size_t		 claims_length;
	const char	*signature;
	size_t		 signature_length;
};

static int
split_token(const char *token, size_t length, struct token_parts *parts)
{
	const char *end = token + length, *first, *second;

	if (length > JWT_BYTES_MAX)
		return -EINVAL;
	first = memchr(token, '.', length);
	second = first == NULL ? NULL :
	    memchr(first + 1, '.', (size_t)(end - first - 1));
	if (second == NULL ||
	    memchr(second + 1, '.', (size_t)(end - second - 1)) != NULL)
		return -EINVAL;
	*parts = (struct token_parts){
		.head = token, .head_length = (size_t)(first - token),
		.claims = first + 1,
		.claims_length = (size_t)(second - first - 1),
		.signature = second + 1,
		.signature_length = (size_t)(end - second - 1),
	};
	return 0;
}

/*
 * Decode a JSON object, or return NULL.  Duplicate members are rejected,
 * because another parser might pick a different one.
 */
static json_t *
decode_object(const char *text, size_t length)
{
	unsigned char bytes[JWT_BYTES_MAX];
	ssize_t count = base64url_read(text, length, bytes, sizeof(bytes));
	json_t *object = count <= 0 ? NULL : json_loadb((const char *)bytes,
	    (size_t)count, JSON_REJECT_DUPLICATES, NULL);

	if (json_is_object(object))
		return object;
	json_decref(object);
	return NULL;
}

/* Check that the key matches the token's algorithm and key ID, if any. */
static bool
key_matches(const struct jwt_key *key, int algorithm, const json_t *id)
{
	return (int)key->algorithm == algorithm && (id == NULL ||
	    (json_is_string(id) &&
	    strcmp(json_string_value(id), key->id) == 0));
}

static int
check_signature(const struct jwt_keys *keys, const struct token_parts *parts)
{
	unsigned char signature[SIGNATURE_BYTES_MAX];
	ssize_t bytes = base64url_read(parts->signature,
	    parts->signature_length, signature, sizeof(signature));
	size_t signed_length = parts->head_length + 1 + parts->claims_length;
	json_t *head = decode_object(parts->head, parts->head_length);
	const json_t *id = json_object_get(head, "kid");
	int algorithm, error = -EKEYREJECTED;
	size_t i;

	/* We support no critical extensions (RFC 7515, 4.1.11). */
	if (head == NULL || bytes < 0 ||
	    json_object_get(head, "crit") != NULL) {
		json_decref(head);
		return -EINVAL;
	}
	algorithm = algorithm_find(json_get_string(head, "alg"));
	for (i = 0; algorithm >= 0 && error != 0 && i < keys->count; i++)
		if (key_matches(&keys->list[i], algorithm, id) &&
		    signature_is_good(&keys->list[i], parts->head,
		    signed_length, signature, (size_t)bytes))
			error = 0;
	json_decref(head);
	return error;
}

static bool
has_audience(const json_t *audience, const char *wanted)
{
	const json_t *one;
	size_t i;

	json_array_foreach(audience, i, one)
		if (json_is_string(one) &&
		    strcmp(json_string_value(one), wanted) == 0)
			return true;
	return json_is_string(audience) &&
	    strcmp(json_string_value(audience), wanted) == 0;
}

/* Claims are copied into logs and into requests to other nodes. */
static bool
is_one_line(const char *text)
{
	for (; *text != '\0'; text++)
		if ((unsigned char)*text < ' ' || *text == 0x7f)
			return false;
	return true;
}

/*
 * Copy an optional string claim.  Returns -EINVAL if it is not a string, is
 * too long or contains control characters.
 */
static int
copy_claim(const json_t *object, const char *member, char text[JWT_TEXT_BYTES])
{
	const json_t *value = json_object_get(object, member);

	text[0] = '\0';
	if (value == NULL)
		return 0;
	if (!json_is_string(value) ||
	    json_string_length(value) >= JWT_TEXT_BYTES ||
	    !is_one_line(json_string_value(value)))
		return -EINVAL;
	str_set(text, JWT_TEXT_BYTES, json_string_value(value));
	return 0;
}

/* Return a time claim in seconds, or -1 if it is missing or out of range. */
static int64_t
time_of(const json_t *object, const char *member)
{
	double seconds = json_get_number(object, member);

	return seconds >= 0 && seconds < 1e15 ? (int64_t)seconds : -1;
}

static int
check_claims(const json_t *object, const struct jwt_wanted *wanted,
    struct jwt_claims *claims)
{
	const json_t *begin = json_object_get(object, "nbf");
	int64_t begins_s = time_of(object, "nbf");

	claims->expires_s = time_of(object, "exp");
	if (claims->expires_s < 0 || (begin != NULL && begins_s < 0) ||
	    copy_claim(object, "sub", claims->subject) != 0 ||
	    copy_claim(object, "jti", claims->id) != 0)
		return -EINVAL;
	if (claims->expires_s + wanted->leeway_s <= wanted->now_s)
		return -EKEYEXPIRED;
	if (begin != NULL && begins_s - wanted->leeway_s > wanted->now_s)
		return -EACCES;
	if (wanted->issuer[0] != '\0' &&
	    strcmp(json_get_text(object, "iss"), wanted->issuer) != 0)
		return -EACCES;
	return has_audience(json_object_get(object, "aud"), wanted->audience) ?
	    0 : -EACCES;
}

/* The claims are not parsed until the signature has been verified. */
int
jwt_check(const struct jwt_keys *keys, const char *token, size_t length,
    const struct jwt_wanted *wanted, struct jwt_claims *claims)
{
	struct token_parts parts;
	json_t *object;
	int error = split_token(token, length, &parts);

	memset(claims, 0, sizeof(*claims));
	if (error == 0)
		error = check_signature(keys, &parts);
	if (error != 0)
		return error;
	object = decode_object(parts.claims, parts.claims_length);
	error = object == NULL ? -EINVAL : check_claims(object, wanted, claims);
	json_decref(object);
	if (error != 0)
		memset(claims, 0, sizeof(*claims));
	return error;
}
