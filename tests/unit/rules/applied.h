/*
 * Test fixture that applies single entries to one shared state, so that a test
 * can check the result of each.
 */
#ifndef DROVER_TESTS_APPLIED_H
#define DROVER_TESTS_APPLIED_H

#include <stdint.h>

#include "tests/unit/rules/generate.h"

extern struct cluster_state	*rows;
extern struct changes	 changes;	/* made by the last entry */
extern int64_t		 now_ms;	/* cluster time */

/* Start an entry from the user alice, with fresh facts and a new request ID. */
void	new_entry(struct entry *entry, enum entry_kind kind);
/* Likewise, with drover itself as the caller. */
void	new_system_entry(struct entry *entry, enum entry_kind kind);
/* Apply and commit the entry, and return its reply code. */
int	apply(const struct entry *entry);
/* Return the last entry's audit record for an object, or an empty record. */
const struct row_audit *find_audit(const char *object);
/* Store a copy of a row directly, without an entry. */
void	put_row(enum row_table table, const void *row);

#endif
