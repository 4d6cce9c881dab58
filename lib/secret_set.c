/* Collects the known secrets from a server's arguments and variables. */
#include "lib/secret.h"

#include <ctype.h>
#include <stdlib.h>

#include "lib/hash.h"
#include "lib/str.h"
#include "lib/util.h"
#include "lib/words.h"

#define BLANKS		" \t\r\n"
#define LIST_SEPARATORS	BLANKS ",;:\"'[]{}"
#define VALUE_BYTES_MIN	4
/* A shorter value of a variable with an unknown purpose is not suspected. */
#define SUSPECT_BYTES_MIN 10
/* Variables can hold commands, which in turn can set variables. */
#define DEPTH_MAX	3

static void	add_command(struct secret_set *set, const char *command,
		    int depth);

static bool
has_value(const struct buf *values, const char *value, size_t length)
{
	for (size_t at = 0; at < values->length;
	    at += strlen(values->text + at) + 1)
		if (strncmp(values->text + at, value, length) == 0 &&
		    values->text[at + length] == '\0')
			return true;
	return false;
}

static void
add_unique(struct buf *values, const char *value, size_t length)
{
	if (values->length + length >= SECRET_SET_BYTES ||
	    has_value(values, value, length) || vec_reserve(&values->text,
	    &values->capacity, values->length + length + 1) != 0)
		return;
	buf_add(values, value, length);
	buf_add(values, "", 1);
}

void
secret_set_add_value(struct secret_set *set, const char *value, size_t length)
{
	if (length >= VALUE_BYTES_MIN && !secret_is_placeholder(value, length))
		add_unique(&set->values, value, length);
}

void
secret_set_add_file(struct secret_set *set, const char *path)
{
	if (path[0] != '\0')
		add_unique(&set->files, path, strlen(path));
}

/* Match an option or variable such as --api-key-file or HF_TOKEN_FILE. */
static bool
names_secret_file(const char *name, size_t length)
{
	size_t stem = length - MIN(length, strlen("file"));

	return strncasecmp(name + stem, "file", strlen("file")) == 0 &&
	    secret_is_name(name, stem);
}

/* Return the length of the text before the first of the given bytes. */
static size_t
span_until(const char *text, size_t length, const char *ends)
{
	size_t span = 0;

	while (span < length && strchr(ends, text[span]) == NULL)
		span++;
	return span;
}

void
secret_set_add(struct secret_set *set, const char *value, size_t length)
{
	size_t part;

	length = strnlen(value, length);
	secret_set_add_value(set, value, length);
	for (size_t i = 0; i < length; i += part + 1) {
		part = span_until(value + i, length - i, LIST_SEPARATORS);
		/* The short words of a passphrase also occur in messages. */
		if (part >= SECRET_BYTES_MIN && strncasecmp(value + i,
		    "bearer", part) != 0)
			secret_set_add_value(set, value + i, part);
	}
}

/* Return true for the name of a file, as opposed to a key in base64. */
static bool
is_path(const char *value)
{
	return value[0] == '/' && strpbrk(value, "+=") == NULL &&
	    !secret_is_random(value + 1, strcspn(value + 1, "/"));
}

static void
add_secret(struct secret_set *set, const char *value)
{
	if (!is_path(value))
		secret_set_add(set, value, strlen(value));
}

/* Add the password of a URL, and the secrets in its query. */
static void
add_url(struct secret_set *set, const char *url)
{
	const char *host = strstr(url, "://") + strlen("://"), *colon;
	const char *end = host + strcspn(host, BLANKS), *at = host;
	const char *user_end = secret_find_user_end(host, (size_t)(end - host));
	size_t name;

	if (user_end != NULL) {
		colon = memchr(host, ':', (size_t)(user_end - host));
		at = colon != NULL ? colon + 1 : host;
		secret_set_add_value(set, at, (size_t)(user_end - at));
	}
	while ((at += strcspn(at, "?&")) < end) {
		name = strcspn(++at, "=&");
		if (at[name] == '=' && secret_is_name(at, name))
			secret_set_add_value(set, at + name + 1,
			    strcspn(at + name + 1, "&#" BLANKS));
	}
}

/*
 * A script can pass any variable on as a key, so suspect each word that is no
 * option, number, file, address or model.
 */
static void
add_suspects(struct secret_set *set, const char *value)
{
	size_t length;

	for (; *(value += strspn(value, BLANKS ",")) != '\0'; value += length) {
		length = strcspn(value, BLANKS ",");
		if (length >= SUSPECT_BYTES_MIN && value[0] != '-' &&
		    strspn(value, "0123456789") < length &&
		    (strcspn(value, "/.:") >= length ||
		    (value[0] != '/' && secret_is_random(value, length))))
			secret_set_add_value(set, value, length);
	}
}

static void
add_variable(struct secret_set *set, const char *assignment, int depth)
{
	size_t name = strcspn(assignment, "=");
	const char *value = assignment + name + (assignment[name] != '\0');

	if (secret_is_name(assignment, name)) {
		add_secret(set, value);
		return;
	}
	if (names_secret_file(assignment, name))
		secret_set_add_file(set, value);
	add_command(set, value, depth + 1);
	if (assignment[0] != '-' &&
	    !secret_is_public_variable(assignment, name))
		add_suspects(set, value);
}

static void
add_arguments(struct secret_set *set, const char *const *words, size_t count,
    int depth)
{
	bool is_value = false, is_list = false;
	const char *word;
	size_t name;

	for (size_t i = 0; i < count; i++) {
		word = words[i];
		name = strcspn(word, "=:/" BLANKS);
		if ((is_value && !str_has_prefix(word, "--")) ||
		    (is_list && word[0] != '-' && strcmp(word, ";") != 0)) {
			add_secret(set, word);
			is_value = false;
			continue;
		}
		is_value = word[0] == '-' && word[name] == '\0' &&
		    secret_is_name(word, name);
		is_list = word[0] == '-' && secret_is_name(word, name) &&
		    secret_takes_list(word, name);
		if (word[0] == '-' && word[name] == '\0' && i + 1 < count &&
		    names_secret_file(word, name))
			secret_set_add_file(set, words[i + 1]);
		if (word[name] == '=')
			add_variable(set, word, depth);
		else if (strpbrk(word, BLANKS) != NULL)
			add_command(set, word, depth + 1);
		else if (strstr(word, "://") != NULL)
			add_url(set, word);
	}
}

static void
add_command(struct secret_set *set, const char *command, int depth)
{
	size_t size = strlen(command) + 1, count = 0;
	const char **words;
	char *copy, *rest;

	if (depth > DEPTH_MAX)
		return;
	words = calloc(size, sizeof(*words));
	rest = copy = strdup(command);
	if (words != NULL && copy != NULL) {
		while ((words[count] = words_unquote(&rest)) != NULL)
			count++;
		add_arguments(set, words, count, depth);
		explicit_bzero(copy, size);
	}
	free(copy);
	free(words);
}

void
secret_set_add_variable(struct secret_set *set, const char *assignment)
{
	add_variable(set, assignment, 0);
}

void
secret_set_add_arguments(struct secret_set *set, const char *const *words,
    size_t count)
{
	add_arguments(set, words, count, 0);
}

void
secret_set_add_command(struct secret_set *set, const char *command)
{
	add_command(set, command, 0);
}

struct secret_digest
secret_digest_of(const char *value, size_t length)
{
	struct secret_digest digest = { length, HASH_START };

	for (size_t i = 0; i < length; i++)
		digest.hash = hash_add(digest.hash, (unsigned char)value[i]);
	return digest;
}

void
secret_set_add_digest(struct secret_set *set, struct secret_digest digest)
{
	size_t at = 0;

	while (at < set->digest_count && (set->digests[at].hash !=
	    digest.hash || set->digests[at].length != digest.length))
		at++;
	if (at == SECRET_DIGESTS_MAX)
		at--;
	else if (at == set->digest_count)
		set->digest_count++;
	memmove(set->digests + 1, set->digests, at * sizeof(digest));
	set->digests[0] = digest;
}

void
secret_set_free(struct secret_set *set)
{
	if (set->values.text != NULL)
		explicit_bzero(set->values.text, set->values.length);
	free(set->values.text);
	free(set->files.text);
	*set = (struct secret_set){ .digest_count = 0 };
}
