/*
 * Applies several replacements or insertions to a JSON text in one pass.  Does
 * no I/O.
 */
#ifndef DROVER_ROUTER_PROTOCOL_JSON_EDIT_H
#define DROVER_ROUTER_PROTOCOL_JSON_EDIT_H

#include <stddef.h>
#include <stdint.h>

#include "lib/json_scan.h"
#include "lib/json_writer.h"

#define EDITS_MAX	12

struct edit {
	struct json_part	old;	/* if empty, insert here */
	struct json_part	text;	/* if NULL, use number */
	char			number[24];
};

/*
 * Zero it before use.  Edits must not overlap, and may be added in any order.
 * Edits at the same position keep their order.  Edits beyond EDITS_MAX are
 * ignored.
 */
struct edits {
	struct edit	all[EDITS_MAX];
	size_t		count;
};

/* The text must remain valid until json_edit_write(). */
void	json_edit_add(struct edits *edits, struct json_part old,
	    struct json_part text);
void	json_edit_number(struct edits *edits, struct json_part old,
	    int64_t number);
/* Append the JSON text to the writer, with the edits applied. */
void	json_edit_write(const struct edits *edits, struct json_part json,
	    struct json_writer *to);

#endif
