/* Brings the time series up to date from the flight log after a restart. */
#include "store/counts_tracker.h"
#include "store/flight_reader.h"
#include "store/series_parts.h"

uint64_t
series_replay(struct series_set *set, struct flight_reader *reader,
    int64_t since_ns)
{
	const struct flight_image *image;
	uint64_t steps = 0;
	/* The counts need the first image too, as the base of the increases. */
	bool more = since_ns != 0 && flight_reader_seek(reader, since_ns) == 0;

	if (!more) {
		(void)flight_reader_seek(reader, 0);
		more = flight_reader_next(reader) == 1;
	}
	for (; more; more = flight_reader_next(reader) == 1) {
		image = flight_reader_image(reader);
		set->origin = flight_reader_returns_before(reader,
		    counts_image_ms(image) - COUNTS_SETBACK_MS) ?
		    SERIES_SUPERSEDED : SERIES_REPLAYED;
		series_add_image(set, image);
		steps++;
	}
	set->origin = SERIES_LIVE;
	return steps;
}
