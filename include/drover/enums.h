/*
 * Definitions shared by all segment rows: the enumerations generated from
 * tables/, and the row header.  The row structs are kept separately in rows.h,
 * because they change with every new column.
 */
#ifndef DROVER_ENUMS_H
#define DROVER_ENUMS_H

#include <stdint.h>

#include <drover/tables/enums.def>

#define DROVER_ENUM_WORD(dictionary, name, value, text)			\
	DROVER_##dictionary##_##name = (value),
#define DROVER_ENUM(dictionary, NAME)					\
	enum drover_##dictionary {					\
		DROVER_DICTIONARY_##NAME(DROVER_ENUM_WORD)		\
	};
DROVER_DICTIONARIES(DROVER_ENUM)
#undef DROVER_ENUM
#undef DROVER_ENUM_WORD

/*
 * Every row starts with this header.  The generation is 0 in an empty slot.
 * Otherwise it counts how often the slot has been filled, so a reader that
 * remembers {slot, generation} can detect that the slot was reused for another
 * object.
 */
struct drover_row_header {
	uint32_t	generation;
	uint32_t	reserved;
} __attribute__((aligned(8)));	/* row sizes are multiples of 8 bytes */

/* Indexes of the tables of core.seg. */
enum drover_core_table {
#define TABLE(name, NAME, rows_max, help)	DROVER_TABLE_##NAME,
#include <drover/tables/tables.def>
#undef TABLE
	DROVER_TABLES
};

#endif
