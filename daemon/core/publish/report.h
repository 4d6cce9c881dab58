/*
 * What a node says of itself to the members of its cluster: its own rows
 * of core.seg, as the difference to what it said before (the records of
 * store/flight_record.h).  A member keeps them for each node, and shows
 * them beside its own: merge.h.
 *
 * A KEY stands for itself and goes to who was not there before; a STEP
 * leads on from the record before it.  To a node of another version the
 * SCHEMA goes first (foreign.h).  Records go over a link that keeps
 * their order and loses none; a STEP that does not follow is refused.
 */
#ifndef DROVER_CORE_REPORT_H
#define DROVER_CORE_REPORT_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "core/publish/foreign.h"
#include "core/publish/table_image.h"
#include "store/bits.h"
#include "store/flight_image.h"
#include "store/flight_record.h"

/* What a link takes at once: the whole cluster comes in one, too. */
#define REPORT_BYTES_MAX	(4u << 20)

/* The side that says. */
struct report {
	struct flight_image	now;
	struct flight_image	said;
	struct bits_writer	bits;
	uint64_t		step;
	uint32_t		parts;		/* as of parts_step; 0 */
	uint64_t		parts_step;
};

/* -ENOMEM. */
int	report_init(struct report *report);
void	report_free(struct report *report);
/*
 * now becomes the rows of these DROVER_TABLES tables, slot by slot, as of
 * that UNIX time.  -ENOMEM.
 */
int	report_take(struct report *report, const struct table_image *tables,
	    int64_t wall_ns);
/*
 * What leads from what was said to now, which is said then.  NULL: nothing
 * changed, or no memory: then the next one says it.  Free with free().
 */
struct flight_record *report_step(struct report *report);
/*
 * All that was said by the last step, in so many records, one after the other:
 * most often one.  NULL: no memory.
 */
uint32_t report_parts(struct report *report);
struct flight_record *report_part(struct report *report, uint32_t part);
/* What its rows consist of. */
struct flight_record *report_schema(const struct report *report);
/*
 * The last word to who was told the schema: an empty one, which is refused,
 * and the former is forgotten with it.  Version 0.1.0 lacks reported_begin(),
 * and would read by our schema what one of its own version says next.
 */
struct flight_record *report_farewell(void);

/* The side that hears, of one node. */
struct reported {
	struct flight_image	rows;
	struct foreign		*foreign;	/* NULL: of our version */
	uint64_t		step;		/* 0: nothing yet */
	bool			 partial;	/* the rest is on its way */
};

/* like: an image of the core's schema, which outlives it. */
void	reported_init(struct reported *reported,
	    const struct flight_image *like);
void	reported_free(struct reported *reported);
/* Who speaks may be another version from now on: it says all again, and first
   what its rows consist of, where that differs. */
void	reported_begin(struct reported *reported);
/*
 * Takes one record.  -EBADMSG: damaged, or not what follows; the node is
 * to say everything again.  -ENOMEM.
 */
int	reported_take(struct reported *reported, const void *bytes,
	    size_t length);

#endif
