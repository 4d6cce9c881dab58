/*
 * Finds the secrets in a text.  Every rule reads the original text and flags
 * the bytes to hide, so that no rule can conceal a secret from another.
 */
#include "lib/secret.h"

#include <ctype.h>
#include <stdlib.h>

#include "lib/str.h"
#include "lib/utf8.h"
#include "lib/util.h"

#define BLANKS		" \t\r\n"
#define QUOTES		"\"'`"
#define DIGITS		"0123456789"
#define SMALL_LETTERS	"abcdefghijklmnopqrstuvwxyz"
#define CAPITALS	"ABCDEFGHIJKLMNOPQRSTUVWXYZ"
#define NAME_BYTES	SMALL_LETTERS CAPITALS DIGITS "_-"
#define SHA1_DIGITS	40
#define SHA256_DIGITS	64

/* These words continue a sentence about a secret, and are not its value. */
static const char sentence_words[] = "a an and are argument as at auth "
    "authentication but by can cannot expected failed flag for from has header "
    "if in incorrect instead invalid is missing must no not now of on option "
    "or required requires set should that the to token too was when will with "
    "wrong";

struct secret_scan {
	const char		*text;
	size_t			 length;
	bool			*hidden;	/* one flag for each byte */
	const struct secret_set	*known;
};

static void
hide(const struct secret_scan *scan, const char *from, size_t length)
{
	memset(scan->hidden + (from - scan->text), true, length);
}

static bool
lists_nocase(const char *list, const char *word, size_t length)
{
	char lower[32];

	if (length > sizeof(lower))
		return false;
	for (size_t i = 0; i < length; i++)
		lower[i] = (char)tolower((unsigned char)word[i]);
	return str_lists_word(list, lower, length);
}

static bool
is_one_of(char byte, const char *set)
{
	return byte != '\0' && strchr(set, byte) != NULL;
}

/* Return how many bytes at the start of a text belong to a secret, or 0. */
static size_t
match_value(const char *text, size_t length, const char *value, size_t size)
{
	size_t piece = MIN(size, SECRET_PIECE_BYTES);

	if (length >= piece)
		return memmem(value, size, text, piece) != NULL ? piece : 0;
	return length >= SECRET_BYTES_MIN && memcmp(text, value, length) == 0 ?
	    length : 0;
}

void
secret_mask(char *text, size_t length, const char *secret)
{
	size_t size = strlen(secret), until = 0, match;

	for (size_t i = 0; size >= SECRET_BYTES_MIN && i < length; i++) {
		match = match_value(text + i, length - i, secret, size);
		until = MAX(until, i + match);
		if (i < until)
			text[i] = '*';
	}
}

static bool
is_whole_word(const struct secret_scan *scan, size_t at, size_t length)
{
	return (at == 0 || !isalnum((unsigned char)scan->text[at - 1])) &&
	    !isalnum((unsigned char)scan->text[at + length]);
}

static void
find_value(const struct secret_scan *scan, const char *value)
{
	size_t size = strlen(value), match;

	for (size_t i = 0; i < scan->length; i++) {
		match = match_value(scan->text + i, scan->length - i, value,
		    size);
		if (match >= SECRET_BYTES_MIN || is_whole_word(scan, i, match))
			hide(scan, scan->text + i, match);
	}
}

static void
find_digest(const struct secret_scan *scan, struct secret_digest digest)
{
	for (size_t i = 0; digest.length <= scan->length - i &&
	    i < scan->length; i++)
		if (is_whole_word(scan, i, digest.length) && digest.hash ==
		    secret_digest_of(scan->text + i, digest.length).hash)
			hide(scan, scan->text + i, digest.length);
}

static void
find_known(const struct secret_scan *scan)
{
	const struct buf *values = &scan->known->values;

	for (size_t at = 0; at < values->length;
	    at += strlen(values->text + at) + 1)
		find_value(scan, values->text + at);
	for (size_t i = 0; i < scan->known->digest_count; i++)
		find_digest(scan, scan->known->digests[i]);
}

/* Return the length of a quotation mark, which a log may have escaped, or 0. */
static size_t
quote_length(const char *at)
{
	if (at[0] == '\\')
		return is_one_of(at[1], QUOTES) ? 2 : 0;
	return is_one_of(at[0], QUOTES);
}

/* A value as it appears in the text. */
struct secret_value {
	const char	*start;
	size_t		 length;
	const char	*end;		/* after its closing quotation mark */
	bool		 is_quoted;
};

static struct secret_value
parse_value(const char *at)
{
	size_t quote = quote_length(at), length;
	const char *end = at + quote;

	if (quote > 0) {
		while (*end != '\0' && strncmp(end, at, quote) != 0)
			end += end[0] == '\\' && end[1] != '\0' ? 2 : 1;
		return (struct secret_value){ at + quote, (size_t)(end - at) -
		    quote, *end != '\0' ? end + quote : end, true };
	}
	length = strcspn(at, *at == '[' ? "]" : BLANKS);
	if (*at == '[')
		length += at[length] != '\0';
	else
		while (length > 0 &&
		    is_one_of(at[length - 1], QUOTES "\\,;:.)]}"))
			length--;
	return (struct secret_value){ at, length, at + length, false };
}

static bool
is_sentence_word(struct secret_value value)
{
	return !value.is_quoted &&
	    lists_nocase(sentence_words, value.start, value.length);
}

/* Return true for a name such as "general.architecture", or a file. */
static bool
is_dotted_name(struct secret_value value)
{
	return memchr(value.start, '.', value.length) != NULL &&
	    strspn(value.start, SMALL_LETTERS DIGITS "._-/") >= value.length &&
	    !secret_is_random(value.start, value.length);
}

static void
hide_value(const struct secret_scan *scan, struct secret_value value)
{
	if (!secret_is_placeholder(value.start, value.length))
		hide(scan, value.start, value.length);
}

/* Hide the values of an option, in a command or in a list of quoted words. */
static void
find_option_values(const struct secret_scan *scan, const char *at, bool is_list)
{
	bool in_list = quote_length(at) > 0;
	struct secret_value value;
	size_t gap;

	at += quote_length(at);
	for (bool is_first = true; is_first || is_list; is_first = false) {
		gap = strspn(at, in_list || !is_first ? ", \t" : " \t");
		value = parse_value(at + gap);
		if (gap == 0 || (in_list && !value.is_quoted) ||
		    value.length == 0 || is_sentence_word(value) ||
		    str_has_prefix(value.start, is_first ? "--" : "-") ||
		    (!is_first && is_one_of(value.start[0], "|&<>(")))
			return;
		hide_value(scan, value);
		at = value.end;
	}
}

/* Hide the value in "NAME=VALUE", "NAME: VALUE" or a member of an object. */
static void
find_labelled_value(const struct secret_scan *scan, const char *name,
    size_t length, const char *at)
{
	struct secret_value value = parse_value(at + strspn(at, " \t"));

	/* "NAME= OTHER" has an empty value, unlike "NAME = VALUE". */
	if (at == name + length + 1 && at[-1] == '=' && value.start > at &&
	    !value.is_quoted)
		return;
	if (lists_nocase("basic bearer token", value.start, value.length) &&
	    *value.end == ' ')
		value = parse_value(value.end + strspn(value.end, " "));
	if (at[-1] == ':' && is_sentence_word(value))
		return;
	/* Servers also use these words for metadata and for parts of a text. */
	if (lists_nocase("key keys token", name, length) &&
	    (is_dotted_name(value) || (value.length < SECRET_BYTES_MIN &&
	    strspn(value.start, DIGITS) >= value.length)))
		return;
	hide_value(scan, value);
	if (!value.is_quoted && name[0] == '-' &&
	    secret_takes_list(name, length))
		find_option_values(scan, value.end, true);
}

/* Hide the value in a sentence such as "invalid API key provided: VALUE". */
static void
find_mentioned_value(const struct secret_scan *scan, const char *name,
    size_t length)
{
	bool is_certain = lists_nocase("bearer passphrase password", name,
	    length);
	struct secret_value value = parse_value(name + length + 1);

	if (lists_nocase("given is provided used was", value.start,
	    value.length)) {
		is_certain |= *value.end == ':';
		value = parse_value(value.end + strspn(value.end, ": "));
	}
	if (is_sentence_word(value) || is_dotted_name(value) ||
	    value.start[0] == '/' || value.start[0] == '-')
		return;
	if (is_certain || (value.length >= SECRET_BYTES_MIN &&
	    lists_nocase("apikey key secret token", name, length) &&
	    (value.is_quoted || strcspn(value.start, DIGITS) < value.length) &&
	    strspn(value.start, DIGITS) < value.length))
		hide_value(scan, value);
}

/* Any variable may hold a secret, unless its name or value shows otherwise. */
static void
find_variable_value(const struct secret_scan *scan, const char *name,
    size_t length)
{
	struct secret_value value = parse_value(name + length + 1);

	if (value.length >= SECRET_BYTES_MIN && value.start[0] != '/' &&
	    value.start[0] != '-' &&
	    strspn(value.start, DIGITS ".,") < value.length &&
	    !secret_is_public_variable(name, length))
		hide_value(scan, value);
}

static void
find_named_value(const struct secret_scan *scan, const char *name,
    size_t length)
{
	const char *after = name + length, *sign = after + quote_length(after);
	bool in_path = name > scan->text && name[-1] == '/';

	sign += sign[0] == ' ' && sign[1] == '=';
	if (!secret_is_name(name, length)) {
		if (*after == '=' && isupper((unsigned char)name[0]) &&
		    strspn(name, CAPITALS DIGITS "_") == length)
			find_variable_value(scan, name, length);
	} else if (sign[0] == '=' && sign[1] != '=')
		find_labelled_value(scan, name, length, sign + 1);
	else if (name[0] == '-')
		find_option_values(scan, after,
		    secret_takes_list(name, length));
	else if (sign[0] == ':' && sign[1] != ':' && !in_path)
		find_labelled_value(scan, name, length, sign + 1);
	else if (*after == ' ' && !in_path)
		find_mentioned_value(scan, name, length);
}

/* Return true for a digest, symbol or ID that the word or its label names. */
static bool
is_public_id(const struct secret_scan *scan, const char *word)
{
	static const char labels[] = "blob build chatcmpl cmpl commit "
	    "container digest gpu hash id mig req request revision sha256 uuid";
	const char *end = word;
	size_t length = 0;

	if (str_has_prefix(word, "_Z") || str_has_prefix(word, "0x") ||
	    lists_nocase(labels, word, strcspn(word, "-")))
		return true;
	while (end > scan->text && word - end < 4 &&
	    is_one_of(end[-1], QUOTES " :="))
		end--;
	while (end - length > scan->text &&
	    isalnum((unsigned char)*(end - length - 1)))
		length++;
	return lists_nocase(labels, end - length, length);
}

/* The names of files are often digests, or the UUIDs of disks. */
static bool
is_public_file(const struct secret_scan *scan, const char *word, size_t length)
{
	size_t digits = strspn(word, DIGITS "abcdef");

	return digits == SHA1_DIGITS || digits == SHA256_DIGITS ||
	    (digits < 2 * SECRET_PIECE_BYTES &&
	    strspn(word, DIGITS "abcdef-") >= length) ||
	    str_has_prefix(word, "models--") ||
	    memmem(scan->text, (size_t)(word - scan->text), "/nix/store/",
	    strlen("/nix/store/")) != NULL;
}

static void
find_token(const struct secret_scan *scan, const char *word, size_t length,
    bool in_path)
{
	if (!secret_has_prefix(word, length) &&
	    (!secret_is_random(word, length) || is_public_id(scan, word) ||
	    (in_path && is_public_file(scan, word, length))))
		return;
	if (scan->known->is_public != NULL &&
	    scan->known->is_public(word, length))
		return;
	/* A JSON Web Token has three parts, and base64 may be padded. */
	if (str_has_prefix(word, "eyJ"))
		length = strspn(word, NAME_BYTES ".");
	hide(scan, word, length + strspn(word + length, "="));
}

/* Find the words that look like keys.  A slash can be a digit of base64. */
static void
find_tokens(const struct secret_scan *scan)
{
	size_t length, part;
	bool is_path;

	for (const char *at = scan->text; *at != '\0'; at += MAX(length, 1)) {
		length = strspn(at, NAME_BYTES "+/");
		is_path = (*at == '/' || (at > scan->text && at[-1] == '.' &&
		    memchr(at, '/', length) != NULL)) && at[length] != '=' &&
		    memchr(at, '+', length) == NULL;
		if (!is_path)
			find_token(scan, at, length, false);
		for (size_t i = 0; i < length; i += part + 1) {
			part = strspn(at + i, NAME_BYTES "+");
			if (is_path ||
			    (i > 0 && secret_has_prefix(at + i, part)))
				find_token(scan, at + i, part, is_path);
		}
	}
}

/* The path of any other URL may be a secret, as that of a webhook is. */
static bool
has_public_paths(const char *host)
{
	static const char hosts[] = "0.0.0.0 127.0.0.1 docs.vllm.ai github.com "
	    "hf.co huggingface.co localhost ollama.com pytorch.org "
	    "registry.ollama.ai";

	return lists_nocase(hosts, host, strcspn(host, ":/?#"));
}

/* Check the URL whose authority starts at "host".  Returns its end. */
static const char *
find_in_url(const struct secret_scan *scan, const char *host)
{
	size_t length = strcspn(host, BLANKS "\"<>");
	const char *user_end = memrchr(host, '@', length), *end, *rest;

	while (length > 0 && is_one_of(host[length - 1], QUOTES "\\,;:.)"))
		length--;
	end = host + length;
	if (user_end != NULL && user_end < end) {
		hide(scan, host, (size_t)(user_end - host));
		host = user_end + 1;
	}
	rest = host + strcspn(host, has_public_paths(host) ? "?#" : "/?#");
	if (rest < end)
		hide(scan, rest + 1, (size_t)(end - rest) - 1);
	return end;
}

/* Hide the password in "USER:PASSWORD@HOST", which has no scheme. */
static void
find_password(const struct secret_scan *scan, const char *colon)
{
	size_t length = strcspn(colon + 1, BLANKS QUOTES "@:/");

	if (colon[1 + length] == '@' &&
	    !str_has_prefix(colon + 1 + length, "@sha256:"))
		hide(scan, colon + 1, length);
}

static void
find_likely(const struct secret_scan *scan)
{
	const char *at;
	size_t length;

	for (at = scan->text; *at != '\0'; at += MAX(length, 1)) {
		length = strspn(at, NAME_BYTES);
		if (length > 0)
			find_named_value(scan, at, length);
		if (length > 0 && at[length] == ':')
			find_password(scan, at + length);
	}
	for (at = scan->text; (at = strstr(at, "://")) != NULL;)
		at = find_in_url(scan, at + strlen("://"));
	find_tokens(scan);
}

static void
append(struct buf *out, const char *bytes, size_t length)
{
	size_t space = out->capacity - out->length;

	if (out->failed)
		return;
	buf_add(out, bytes, length <= space ? length :
	    utf8_boundary(bytes, space));
	out->failed = length > space;
}

/* A piece of a secret can start or end within a character. */
static void
hide_whole_characters(const struct secret_scan *scan)
{
	for (size_t i = scan->length; i-- > 1;)
		if (((unsigned char)scan->text[i] & 0xc0) == 0x80)
			scan->hidden[i - 1] |= scan->hidden[i];
	for (size_t i = 1; i < scan->length; i++)
		if (((unsigned char)scan->text[i] & 0xc0) == 0x80)
			scan->hidden[i] |= scan->hidden[i - 1];
}

void
secret_remove(char *text, size_t size, const struct secret_set *known,
    const char *mark)
{
	static const struct secret_set none;
	char *copy = strdup(text);
	size_t length = strlen(text), run;
	struct secret_scan scan = { copy, length, calloc(length + 1,
	    sizeof(bool)), known != NULL ? known : &none };
	struct buf out = { .text = text, .capacity = size - 1 };

	if (copy == NULL || scan.hidden == NULL) {
		append(&out, mark, strlen(mark));
		length = 0;
	} else {
		find_known(&scan);
		find_likely(&scan);
		hide_whole_characters(&scan);
	}
	for (size_t i = 0; i < length; i += run) {
		for (run = 1; i + run < length &&
		    scan.hidden[i + run] == scan.hidden[i];)
			run++;
		append(&out, scan.hidden[i] ? mark : copy + i,
		    scan.hidden[i] ? strlen(mark) : run);
	}
	text[out.length] = '\0';
	free(scan.hidden);
	free(copy);
}

void
secret_remove_key(char *text, size_t size, const char *key)
{
	struct secret_set known = { .digest_count = 0 };

	secret_set_add(&known, key, strlen(key));
	secret_remove(text, size, &known, SECRET_MARK);
	secret_set_free(&known);
}
