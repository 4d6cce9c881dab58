#include "detect/download.h"

#include "detect/detect_parts.h"

/* The only doubt is whether somebody frees space or cancels the download. */
#define CONFIDENCE_PPM	990000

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
	detect->disk.pending_bytes = pending_bytes;
	/* The usage that will be reached decides the severity. */
	detect->download->value = 100;
	detect->download->confidence_ppm = CONFIDENCE_PPM;
	detect_step_latch(detect, detect->download, &step, sink);
}
