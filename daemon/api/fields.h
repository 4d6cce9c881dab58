/*
 * Converts the body of an operator action to entry targets and arguments, as
 * defined in tables/fields.def.
 */
#ifndef DROVER_API_FIELDS_H
#define DROVER_API_FIELDS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include <jansson.h>

#include "rules/entry.h"
#include "rules/reply.h"

#define FIELDS_DETAIL_BYTES	192
/* Maximum duration, chosen so that times cannot overflow. */
#define FIELDS_SPAN_SECONDS_MAX	(20 * 366 * INT64_C(86400))

/* Fields that control the request and are not part of the entry. */
struct fields {
	const char	*request;	/* request ID, or NULL if not given */
	bool		 preview;
	int64_t		 version;	/* state version, or -1 if not given */
};

/*
 * Fill in "fields" and "entry" from the JSON object, according to the entry's
 * kind.  Strings point into the object.  Durations are added to now_ms, which
 * is cluster time.  Returns REPLY_OK, or a refusal with the field name and its
 * valid values in "detail".
 */
enum reply api_fields_read(struct fields *fields, struct entry *entry,
	    const json_t *object, int64_t now_ms,
	    char detail[FIELDS_DETAIL_BYTES]);

#endif
