/* Encode and decode entries.  The same code handles both directions. */
#include <errno.h>
#include <string.h>

#include "lib/util.h"
#include "rules/entry.h"
#include "rules/kind.h"
#include "rules/line.h"

struct entry_codec {
	unsigned char	*begin;
	unsigned char	*at;
	unsigned char	*end;
	bool		 decoding;
	int		 error;
};

enum argument_type { TEXT, NUMBER };

struct argument_row {
	enum argument_type	type;
	int64_t			limit;
};

static const struct argument_row argument_rows[] = {
#define ARGUMENT(NAME, number, TYPE, limit, name, help)	\
	[number] = { TYPE, limit },
#include <drover/tables/arguments.def>
#undef ARGUMENT
};

static const struct argument_row *
argument_row(unsigned int number)
{
	if (number >= ARRAY_SIZE(argument_rows) ||
	    argument_rows[number].limit == 0)
		return NULL;
	return &argument_rows[number];
}

static bool
is_fact(unsigned int number)
{
	switch (number) {
#define FACT(NAME, number, name, help)	case number:
#include <drover/tables/facts.def>
#undef FACT
		return true;
	default:
		return false;
	}
}

static bool
is_name_character(char c)
{
	return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') ||
	    (c >= '0' && c <= '9') || (c != '\0' && strchr("._:@/-", c));
}

static bool
is_name(const char *name, size_t limit)
{
	size_t i;

	if (name[0] == '/' || name[0] == '-')
		return false;
	for (i = 0; is_name_character(name[i]); i++)
		if (i >= limit)
			return false;
	return i > 0 && name[i] == '\0';
}

bool
entry_name_is_valid(const char *name)
{
	return is_name(name, ENTRY_NAME_MAX);
}

static size_t
target_limit(unsigned int kind)
{
	return kind == ENTRY_PLACEMENT_PUT || kind == ENTRY_PLACEMENT_REMOVE ?
	    ENTRY_MODEL_MAX : ENTRY_NAME_MAX;
}

bool
entry_target_is_valid(unsigned int kind, const char *name)
{
	return is_name(name, target_limit(kind));
}

static void
mark_invalid(struct entry_codec *codec)
{
	if (codec->error == 0)
		codec->error = codec->decoding ? -EPROTO : -EINVAL;
}

/* Advance over the next bytes and return them, or NULL if too few remain. */
static unsigned char *
consume_bytes(struct entry_codec *codec, size_t bytes)
{
	unsigned char *taken = codec->at;

	if (codec->error != 0)
		return NULL;
	if ((size_t)(codec->end - codec->at) < bytes) {
		codec->error = codec->decoding ? -EPROTO : -ENOSPC;
		return NULL;
	}
	codec->at += bytes;
	return taken;
}

static uint64_t
code_bits(struct entry_codec *codec, uint64_t value, size_t bytes)
{
	unsigned char *at = consume_bytes(codec, bytes);
	size_t i;

	if (at == NULL)
		return 0;
	if (!codec->decoding) {
		for (i = 0; i < bytes; i++)
			at[i] = (unsigned char)(value >> (8 * i));
		return value;
	}
	for (value = 0, i = 0; i < bytes; i++)
		value |= (uint64_t)at[i] << (8 * i);
	return value;
}

static void
code_8(struct entry_codec *codec, uint8_t *value)
{
	*value = (uint8_t)code_bits(codec, *value, 1);
}

static void
code_16(struct entry_codec *codec, uint16_t *value)
{
	*value = (uint16_t)code_bits(codec, *value, 2);
}

static void
code_number(struct entry_codec *codec, int64_t *value, int64_t limit)
{
	*value = (int64_t)code_bits(codec, (uint64_t)*value, 8);
	if (*value < 0 || *value > limit)
		mark_invalid(codec);
}

static void
code_text(struct entry_codec *codec, const char **text, size_t limit)
{
	const bool decoding = codec->decoding;
	const char *from = decoding || *text == NULL ? "" : *text;
	size_t length = strnlen(from, limit + 1);
	unsigned char *at;

	if (!decoding && *text == NULL)
		mark_invalid(codec);
	length = (size_t)code_bits(codec, length, 2);
	if (length > limit)
		mark_invalid(codec);
	at = consume_bytes(codec, length + 1);
	if (at == NULL)
		return;
	if (decoding)
		*text = (const char *)at;
	else
		memcpy(at, from, length + 1);
	if (at[length] != '\0' || !line_is_valid((const char *)at, length))
		mark_invalid(codec);
}

static void
code_name(struct entry_codec *codec, const char **name, size_t limit)
{
	code_text(codec, name, limit);
	if (codec->error == 0 && (*name == NULL || !is_name(*name, limit)))
		mark_invalid(codec);
}

static void
code_fact(struct entry_codec *codec, struct entry_fact *fact)
{
	code_16(codec, &fact->number);
	if (!is_fact(fact->number))
		mark_invalid(codec);
	code_number(codec, &fact->value, INT64_MAX);
	code_text(codec, &fact->subject, 2 * ENTRY_NAME_MAX);
}

static void
code_argument(struct entry_codec *codec, struct entry_argument *argument)
{
	const struct argument_row *row;

	code_16(codec, &argument->number);
	row = argument_row(argument->number);
	if (row == NULL) {
		mark_invalid(codec);
		return;
	}
	if (row->type == NUMBER) {
		code_number(codec, &argument->value, row->limit);
		argument->text = NULL;
	} else {
		code_text(codec, &argument->text, (size_t)row->limit);
		argument->value = 0;
	}
}

static void
code_counts(struct entry_codec *codec, struct entry *entry)
{
	code_8(codec, &entry->caller.role);
	code_8(codec, &entry->caller.via);
	code_8(codec, &entry->target_count);
	code_8(codec, &entry->fact_count);
	code_8(codec, &entry->argument_count);
	if (code_bits(codec, 0, 3) != 0)
		mark_invalid(codec);
	if (entry->caller.role >= ROLES ||
	    entry->caller.via < VIA_LOCAL || entry->caller.via > VIA_SYSTEM ||
	    (entry->caller.via == VIA_SYSTEM) !=
	    (entry->caller.role == ROLE_SYSTEM) ||
	    entry->target_count > ENTRY_TARGETS_MAX ||
	    entry->fact_count > ENTRY_FACTS_MAX ||
	    entry->argument_count > ENTRY_ARGUMENTS_MAX)
		mark_invalid(codec);
}

static void
code_lists(struct entry_codec *codec, struct entry *entry)
{
	size_t i;

	for (i = 0; codec->error == 0 && i < entry->target_count; i++)
		code_name(codec, &entry->targets[i], target_limit(entry->kind));
	for (i = 0; codec->error == 0 && i < entry->fact_count; i++)
		code_fact(codec, &entry->facts[i]);
	for (i = 0; codec->error == 0 && i < entry->argument_count; i++) {
		code_argument(codec, &entry->arguments[i]);
		if (i > 0 && entry->arguments[i].number <=
		    entry->arguments[i - 1].number)
			mark_invalid(codec);
	}
}

static void
code_zeros(struct entry_codec *codec)
{
	while ((codec->at - codec->begin) % 8 != 0 && codec->error == 0)
		if (code_bits(codec, 0, 1) != 0)
			mark_invalid(codec);
}

/* Encode or decode an entry.  When encoding, the caller fills in the length. */
static void
code_entry(struct entry_codec *codec, struct entry *entry)
{
	uint32_t length;

	code_16(codec, &entry->version);
	code_16(codec, &entry->kind);
	length = (uint32_t)code_bits(codec, 0, 4);
	if (codec->decoding && codec->error == 0 &&
	    (entry->version > ENTRY_VERSION || kind_find(entry->kind) == NULL)
	    && length == (size_t)(codec->end - codec->begin))
		codec->error = -ENOTSUP;
	if (entry->version != ENTRY_VERSION || kind_find(entry->kind) == NULL)
		mark_invalid(codec);
	code_number(codec, &entry->cluster_ms, INT64_MAX);
	code_number(codec, &entry->wall_ms, INT64_MAX);
	code_number(codec, &entry->measured_index, INT64_MAX);
	code_number(codec, &entry->measured_ms, INT64_MAX);
	code_counts(codec, entry);
	code_name(codec, &entry->request, ENTRY_NAME_MAX);
	code_name(codec, &entry->caller.name, ENTRY_NAME_MAX);
	code_text(codec, &entry->caller.origin, ENTRY_NAME_MAX);
	code_lists(codec, entry);
	code_zeros(codec);
	if (codec->decoding && (length != (size_t)(codec->at - codec->begin) ||
	    codec->at != codec->end))
		mark_invalid(codec);
}

int
entry_encode(const struct entry *entry, void *buffer, size_t size,
    size_t *length)
{
	struct entry copy = *entry;
	struct entry_codec codec = { .begin = buffer, .at = buffer };

	codec.end = codec.begin +
	    (size < ENTRY_BYTES_MAX ? size : ENTRY_BYTES_MAX);
	code_entry(&codec, &copy);
	if (codec.error != 0)
		return codec.error;
	*length = (size_t)(codec.at - codec.begin);
	codec.at = codec.begin + 4;
	code_bits(&codec, *length, 4);
	return 0;
}

int
entry_decode(struct entry *entry, const void *bytes, size_t length)
{
	struct entry_codec codec = { .decoding = true };

	if (length % 8 != 0 || length > ENTRY_BYTES_MAX)
		return -EPROTO;
	memset(entry, 0, sizeof(*entry));
	/* The cast is safe, because decoding never writes to the buffer. */
	codec.begin = codec.at = (unsigned char *)bytes;
	codec.end = codec.begin + length;
	code_entry(&codec, entry);
	entry->bytes = bytes;
	entry->length = length;
	return codec.error;
}

/* Build entries and look up their arguments and facts. */

int
entry_add_target(struct entry *entry, const char *name)
{
	if (entry->target_count >= ENTRY_TARGETS_MAX)
		return -E2BIG;
	entry->targets[entry->target_count++] = name;
	return 0;
}

int
entry_add_fact(struct entry *entry, enum entry_fact_number number,
    const char *subject, int64_t value)
{
	if (entry->fact_count >= ENTRY_FACTS_MAX)
		return -E2BIG;
	entry->facts[entry->fact_count++] = (struct entry_fact){
		.number = (uint16_t)number,
		.value = value,
		.subject = subject,
	};
	return 0;
}

static int
add_argument(struct entry *entry, struct entry_argument argument)
{
	size_t at = entry->argument_count, i;

	if (at >= ENTRY_ARGUMENTS_MAX)
		return -E2BIG;
	while (at > 0 && entry->arguments[at - 1].number > argument.number)
		at--;
	if (at > 0 && entry->arguments[at - 1].number == argument.number)
		return -EEXIST;
	for (i = entry->argument_count; i > at; i--)
		entry->arguments[i] = entry->arguments[i - 1];
	entry->arguments[at] = argument;
	entry->argument_count++;
	return 0;
}

int
entry_add_number(struct entry *entry, enum entry_argument_number number,
    int64_t value)
{
	return add_argument(entry, (struct entry_argument){
	    .number = (uint16_t)number, .value = value });
}

int
entry_add_text(struct entry *entry, enum entry_argument_number number,
    const char *text)
{
	return add_argument(entry, (struct entry_argument){
	    .number = (uint16_t)number, .text = text });
}

const struct entry_argument *
entry_argument(const struct entry *entry, enum entry_argument_number number)
{
	size_t i;

	for (i = 0; i < entry->argument_count; i++)
		if (entry->arguments[i].number == number)
			return &entry->arguments[i];
	return NULL;
}

void
entry_replace_text(struct entry *entry, unsigned int number, const char *text)
{
	size_t i;

	for (i = 0; i < entry->argument_count; i++)
		if (entry->arguments[i].number == number)
			entry->arguments[i].text = text;
}

const char *
entry_text(const struct entry *entry, enum entry_argument_number number)
{
	const struct entry_argument *argument = entry_argument(entry, number);

	return argument == NULL || argument->text == NULL ? "" : argument->text;
}

int64_t
entry_number(const struct entry *entry, enum entry_argument_number number,
    int64_t otherwise)
{
	const struct entry_argument *argument = entry_argument(entry, number);

	return argument == NULL ? otherwise : argument->value;
}

const struct entry_fact *
entry_fact(const struct entry *entry, enum entry_fact_number number,
    const char *subject)
{
	const struct entry_fact *fact;
	size_t i;

	for (i = 0; i < entry->fact_count; i++) {
		fact = &entry->facts[i];
		if (fact->number == number && (subject == NULL ||
		    strcmp(fact->subject, subject) == 0))
			return fact;
	}
	return NULL;
}
