/* Compare and serialize rows using their field descriptions. */
#include <stdlib.h>
#include <string.h>

#include "lib/util.h"
#include "lib/vec.h"
#include "rules/row.h"

#define OFFSET(field)		offsetof(__typeof__(*row), field)
#define FIELD_TEXT(field, size)	{ #field, OFFSET(field), size },
#define FIELD_NUMBER(field)	{ #field, OFFSET(field), 0 },

/* Each table has its own block, in which "row" has that table's type. */
const struct row_kind *
row_kind(enum row_table table)
{
	switch (table) {
#define ROW(NAME, name, kept, keys, later, typed)			\
	case ROW_TABLE_##NAME: {					\
		const struct row_##name *row;				\
		static const struct row_field fields[] = {		\
			ROW_##NAME(FIELD_TEXT, FIELD_NUMBER)		\
		};							\
		static const struct row_kind kind = { #name,		\
		    sizeof(*row), kept, keys, later, typed,		\
		    ARRAY_SIZE(fields), fields };			\
									\
		return &kind;						\
	}
#include "rules/rows.def"
#undef ROW
	default:
		__builtin_unreachable();
	}
}

static int64_t
number_of(const struct row_field *field, const void *row)
{
	int64_t number;

	memcpy(&number, (const char *)row + field->offset, sizeof(number));
	return number;
}

static const char *
text_of(const struct row_field *field, const void *row)
{
	return (const char *)row + field->offset;
}

bool
row_is_typed(enum row_table table, const void *row)
{
	const struct row_kind *kind = row_kind(table);

	return kind->typed > 0 &&
	    number_of(&kind->fields[kind->count - kind->typed], row) != 0;
}

void
row_set_typed(enum row_table table, void *row)
{
	const struct row_kind *kind = row_kind(table);
	const int64_t yes = 1;
	size_t offset;

	if (kind->typed == 0)
		return;
	offset = kind->fields[kind->count - kind->typed].offset;
	memcpy((char *)row + offset, &yes, sizeof(yes));
}

static int
compare(const struct row_field *field, const void *left, const void *right)
{
	int64_t a, b;

	if (field->capacity > 0)
		return strcmp(text_of(field, left), text_of(field, right));
	a = number_of(field, left);
	b = number_of(field, right);
	return (a > b) - (a < b);
}

static int
compare_fields(const struct row_kind *kind, size_t count, const void *left,
    const void *right)
{
	int order = 0;
	size_t i;

	for (i = 0; order == 0 && i < count; i++)
		order = compare(&kind->fields[i], left, right);
	return order;
}

int
row_compare(enum row_table table, const void *left, const void *right)
{
	const struct row_kind *kind = row_kind(table);

	return compare_fields(kind, kind->keys, left, right);
}

bool
row_equal(enum row_table table, const void *left, const void *right)
{
	const struct row_kind *kind = row_kind(table);

	return compare_fields(kind, kind->count, left, right) == 0;
}

void
row_bytes_free(struct row_bytes *bytes)
{
	free(bytes->bytes);
	memset(bytes, 0, sizeof(*bytes));
}

void
row_bytes_add(struct row_bytes *bytes, const void *data, size_t length)
{
	/* Start large enough for most rows, to avoid repeated growth. */
	if (vec_reserve(&bytes->bytes, &bytes->capacity,
	    MAX(bytes->length + length, 4096)) != 0) {
		bytes->failed = true;
		return;
	}
	if (length > 0)
		memcpy(bytes->bytes + bytes->length, data, length);
	bytes->length += length;
}

void
row_bytes_number(struct row_bytes *bytes, uint64_t number)
{
	unsigned char encoded[8];
	size_t i;

	for (i = 0; i < sizeof(encoded); i++)
		encoded[i] = (unsigned char)(number >> (8 * i));
	row_bytes_add(bytes, encoded, sizeof(encoded));
}

void
row_bytes_text(struct row_bytes *bytes, const char *text)
{
	size_t length = strlen(text);

	row_bytes_number(bytes, length);
	row_bytes_add(bytes, text, length);
}

static void
add_field(struct row_bytes *bytes, const struct row_field *field,
    const void *row)
{
	if (field->capacity > 0)
		row_bytes_text(bytes, text_of(field, row));
	else
		row_bytes_number(bytes, (uint64_t)number_of(field, row));
}

static bool
is_empty(const struct row_field *field, const void *row)
{
	return field->capacity > 0 ? text_of(field, row)[0] == '\0' :
	    number_of(field, row) == 0;
}

/* Fields added by later versions are optional, so tag them by name. */
static void
add_optional(struct row_bytes *bytes, enum row_table table, const void *row,
    size_t count)
{
	const struct row_kind *kind = row_kind(table);
	size_t untyped = kind->count - kind->typed, i;
	size_t end = row_is_typed(table, row) ? kind->count : untyped;

	for (i = untyped - kind->later; i < end && i < count; i++) {
		if (is_empty(&kind->fields[i], row))
			continue;
		row_bytes_text(bytes, kind->fields[i].name);
		add_field(bytes, &kind->fields[i], row);
	}
}

void
row_bytes_row(struct row_bytes *bytes, enum row_table table, const void *row,
    size_t count)
{
	const struct row_kind *kind = row_kind(table);
	size_t original = kind->count - kind->typed - kind->later, i;

	row_bytes_text(bytes, kind->name);
	for (i = 0; i < original && i < count; i++)
		add_field(bytes, &kind->fields[i], row);
	add_optional(bytes, table, row, count);
}

void
row_bytes_audit(struct row_bytes *bytes, const struct row_audit *row)
{
	const struct row_kind *kind = row_kind(ROW_TABLE_AUDIT);
	size_t before_hash = kind->count - kind->typed - 1;

	row_bytes_row(bytes, ROW_TABLE_AUDIT, row, before_hash);
	add_optional(bytes, ROW_TABLE_AUDIT, row, SIZE_MAX);
}
