/* The schema of core.seg and gpu.seg, generated from include/drover/tables/. */
#include <assert.h>
#include <stddef.h>

#include <drover/rows.h>

#include "lib/util.h"
#include "shm/layout.h"
#include "shm/writer.h"

#define WORD(dictionary, NAME, value, text)	[value] = text,
#define DICTIONARY(name, NAME)						\
	static const char *const name##_words[] = {			\
		DROVER_DICTIONARY_##NAME(WORD)				\
	};
DROVER_DICTIONARIES(DICTIONARY)
#undef DICTIONARY
#undef WORD

#define DICTIONARY(name, NAME) \
	{ #name, name##_words, ARRAY_SIZE(name##_words) },
static const struct segment_dictionary core_dictionaries[] = {
	DROVER_DICTIONARIES(DICTIONARY)
};
#undef DICTIONARY

#define DICTIONARY_CHAR(argument)	NULL
#define DICTIONARY_ENUM8(argument)	#argument
#define DICTIONARY_F64(argument)	NULL
#define DICTIONARY_I64(argument)	NULL
#define COLUMN(name, type, argument, semantics, unit, help)		\
	{ #name, #unit, help, DICTIONARY_##type(argument),		\
	    DROVER_TYPE_##type, DROVER_SEMANTICS_##semantics,		\
	    offsetof(struct ROW, name),					\
	    sizeof(((struct ROW *)NULL)->name) },

#define COLUMNS_BEGIN(table)						\
	static const struct segment_column table##_columns[] = {
#define COLUMNS_END	};
#include "all_columns.inc"

enum rows_max {
#define TABLE(name, NAME, rows_max, help)	NAME##_ROWS = (rows_max),
#include <drover/tables/tables.def>
#undef TABLE
};

static_assert(DROVER_ROW_BYTES_MAX == SEGMENT_LEAF_BYTES,
    "the longest row must fill a leaf");

/* Catch at compile time the tables that would be rejected at run time. */
#define TABLE(name, NAME, rows_max, help)				\
	static_assert(sizeof(struct drover_##name##_row) <=		\
	    DROVER_ROW_BYTES_MAX, "a row of " #name " is too long");	\
	static_assert(ARRAY_SIZE(name##_columns) <=			\
	    DROVER_BINDING_COLUMNS_MAX, #name " has too many columns");	\
	static_assert((rows_max) <= SEGMENT_LEAVES_MAX *		\
	    (SEGMENT_LEAF_BYTES / sizeof(struct drover_##name##_row)),	\
	    #name " has too many rows");
#include <drover/tables/tables.def>
#undef TABLE

#define DESCRIBE(title, help, name, rows_max)				\
	{ title, help, name##_columns, ARRAY_SIZE(name##_columns),	\
	    sizeof(struct drover_##name##_row), rows_max }

static const struct segment_table core_tables[] = {
#define TABLE(name, NAME, rows_max, help)				\
	DESCRIBE(#name, help, name, rows_max),
#include <drover/tables/tables.def>
#undef TABLE
};

#define MORE_MODELS(number)						\
	DESCRIBE("model_" #number, "continuation of the model table",	\
	    model, MODEL_ROWS)
static const struct segment_table wide_tables[] = {
#define TABLE(name, NAME, rows_max, help)				\
	DESCRIBE(#name, help, name, rows_max),
#include <drover/tables/tables.def>
#undef TABLE
	MORE_MODELS(2), MORE_MODELS(3), MORE_MODELS(4), MORE_MODELS(5),
	MORE_MODELS(6), MORE_MODELS(7), MORE_MODELS(8)
};
static_assert(ARRAY_SIZE(wide_tables) == SEGMENT_WIDE_TABLES,
    "SEGMENT_WIDE_TABLES must match wide_tables");
static_assert(SEGMENT_WIDE_TABLES <= SEGMENT_TABLES_MAX,
    "too many tables; raise SEGMENT_ROOTS_MAX");

const struct segment_schema segment_core_schema = {
	.tables = core_tables,
	.dictionaries = core_dictionaries,
	.table_count = ARRAY_SIZE(core_tables),
	.dictionary_count = ARRAY_SIZE(core_dictionaries)
};

const struct segment_schema segment_wide_schema = {
	.tables = wide_tables,
	.dictionaries = core_dictionaries,
	.table_count = ARRAY_SIZE(wide_tables),
	.dictionary_count = ARRAY_SIZE(core_dictionaries)
};
