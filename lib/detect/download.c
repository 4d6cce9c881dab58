#include "detect/download.h"

#include <math.h>

#include "detect/detect_parts.h"
#include "detect/predict/disk_limit.h"

/* The only doubt is whether somebody frees space or cancels the download. */
#define CONFIDENCE_PPM	990000
/* A sample shows the last bytes of a download within this time. */
#define LAG_MS		10000

/* Note whether the downloads explain the growth, and stay below disk.full. */
static void
check_fit(struct detect *detect, double pending_bytes, double free_bytes)
{
	struct latch_disk *disk = &detect->disk;
	double percent_bytes = disk->free_bytes / (100 - disk->percent);
	double spare_bytes = free_bytes - pending_bytes;

	if (pending_bytes > disk->pending_bytes)
		disk->spare_bytes = spare_bytes;
	if (pending_bytes > 0 &&
	    spare_bytes > disk->spare_bytes - percent_bytes &&
	    100 - spare_bytes / percent_bytes < disk_limit_find(GROWTH_LIMIT,
	    disk->percent, disk->free_bytes))
		disk->fits_until_ms = detect->at_ms + LAG_MS;
}

void
download_share_fit(const struct detect *store, struct detect *other)
{
	const struct latch_disk *from = &store->disk;
	struct latch_disk *to = &other->disk;

	/* The two are not measured at the same instant, so allow a percent. */
	if (from->fits_until_ms > to->fits_until_ms &&
	    fabs(to->percent - from->percent) < 1 &&
	    fabs(to->free_bytes - from->free_bytes) <
	    from->free_bytes / (100 - from->percent))
		to->fits_until_ms = from->fits_until_ms;
}

void
download_check(struct detect *detect, double pending_bytes, double free_bytes,
    const struct finding_sink *sink)
{
	struct detect_step step = { pending_bytes > free_bytes ?
	    VERDICT_BAD : VERDICT_GOOD, detect->at_ms, -1,
	    { 0, 0, detect->gap_ms }, NULL };

	/*
	 * A download stops once it has filled the disk.  That is no recovery,
	 * and nothing is left to predict.
	 */
	if (free_bytes < DOWNLOAD_EXHAUSTED_BYTES) {
		step.verdict = VERDICT_BETWEEN;
		pending_bytes = detect->disk.pending_bytes;
	}
	check_fit(detect, pending_bytes, free_bytes);
	detect->disk.pending_bytes = pending_bytes;
	/* The usage that will be reached decides the severity. */
	detect->download->value = 100;
	detect->download->confidence_ppm = CONFIDENCE_PPM;
	detect_step_latch(detect, detect->download, &step, sink);
}
