#include "rules/bar.h"

#include <string.h>

#include <drover/enums.h>

#include "detect/fault.h"
#include "detect/threshold.h"
#include "lib/str.h"
#include "lib/util.h"
#include "replica/model_name.h"
#include "text/stored/stored_text.h"

#define WHOLE_PPM	INT64_C(1000000)
/*
 * The new threshold is 25% further from the detector's threshold than the
 * false alarm was, plus this margin.
 */
#define STEP_PPM	10000
#define LIKELY_MOST_PPM	990000
#define LASTING_LEAST_MS 60000
#define LASTING_MOST_MS	3600000

static bool
has_bar(int64_t class)
{
	switch (class) {
	case FAULT_NODE_DOWN:
	case FAULT_NODE_ISOLATED:
	case FAULT_STATE_DIVERGED:
	case FAULT_EMBEDDING_CHANGED:
	case FAULT_EMBEDDING_REFUSED:
	case FAULT_MODEL_COPIES:
	case FAULT_MODEL_DAMAGED:
	case FAULT_MODEL_MISMATCH:
	case FAULT_MODEL_UNREADABLE:
	case FAULT_MODEL_UNAVAILABLE:
		return false;
	default:
		return !fault_kind_is_routine(class) &&
		    !fault_kind_is_nodeless(class);
	}
}

static int64_t
clamp(int64_t value, int64_t min, int64_t max)
{
	return value < min ? min : value > max ? max : value;
}

/*
 * Return the value in ppm of the threshold, which must be positive.  Use 128
 * bits, because byte counts can overflow 64.
 */
static int64_t
share_ppm(int64_t value_milli, int64_t threshold_milli)
{
	__extension__ __int128 share = value_milli;

	share = share * WHOLE_PPM / threshold_milli;
	return share > INT64_MAX / 2 ? INT64_MAX / 2 : (int64_t)share;
}

static void
raise_by_value(struct row_bar *bar, int64_t share)
{
	bar->kind = share > WHOLE_PPM ? BAR_ABOVE : BAR_BELOW;
	bar->least = share + (share - WHOLE_PPM) / 4 +
	    (share > WHOLE_PPM ? STEP_PPM : -STEP_PPM);
	if (bar->least < 0)
		bar->least = 0;
}

static void
describe_bar(struct row_bar *bar)
{
	long long min = bar->least;
	char what[64];

	if (bar->kind == BAR_LASTING)
		str_setf(what, sizeof(what), "after %lld s", min / 1000);
	else if (bar->kind == BAR_LIKELY)
		str_setf(what, sizeof(what), "when %lld %% likely",
		    min / 10000);
	else
		str_setf(what, sizeof(what), "%s %lld.%lld %% of its threshold",
		    bar->kind == BAR_ABOVE ? "from" : "at or below",
		    min / 10000, min / 1000 % 10);
	stored_format(bar->text, sizeof(bar->text), "%.*s of %s%s%.*s only %s",
	    32, fault_kind_find((unsigned int)bar->class)->name, bar->target,
	    bar->device[0] != '\0' ? " " : "", 80, bar->device, what);
}

bool
bar_make(struct row_bar *bar, const struct row_fault *fault, int64_t now_ms)
{
	int64_t end_ms = fault->end_ms != 0 ? fault->end_ms : now_ms;

	if (!has_bar(fault->class))
		return false;
	*bar = (struct row_bar){ .id = fault->id, .class = fault->class,
		.threshold_milli = fault->threshold_milli, .made_ms = now_ms };
	memcpy(bar->target, fault->target, sizeof(bar->target));
	memcpy(bar->device, fault->device, sizeof(bar->device));
	if (fault_kind_is_predicted((unsigned int)fault->class)) {
		bar->kind = BAR_LIKELY;
		bar->least = clamp((fault->confidence_ppm + WHOLE_PPM) / 2, 0,
		    LIKELY_MOST_PPM);
	} else if (fault->threshold_milli > 0 && fault->measured_milli > 0 &&
	    fault->measured_milli != fault->threshold_milli) {
		raise_by_value(bar, share_ppm(fault->measured_milli,
		    fault->threshold_milli));
	} else {
		/* Without a measurement, require a longer duration. */
		bar->kind = BAR_LASTING;
		bar->least = 2 * clamp(end_ms - fault->since_ms,
		    LASTING_LEAST_MS / 2, LASTING_MOST_MS / 2);
	}
	describe_bar(bar);
	return true;
}

/*
 * Identify a detector by its threshold, within a factor of two.  A class can
 * have several detectors, such as bytes and inodes for a full disk.  Their
 * thresholds are far apart, and each varies only slightly.
 */
static bool
matches_detector(const struct row_bar *bar, int64_t threshold_milli)
{
	return bar->kind == BAR_LIKELY ||
	    (threshold_milli / 2 <= bar->threshold_milli &&
	    bar->threshold_milli / 2 <= threshold_milli);
}

const struct row_bar *
bar_find(const struct cluster_state *state, int64_t class, const char *target,
    const char *device, int64_t threshold_milli)
{
	const struct row_bar *bar;

	STATE_EACH(bar, state, BAR)
		if (bar->class == class && bar->kind != BAR_INTENDED &&
		    strcmp(bar->target, target) == 0 &&
		    strcmp(bar->device, device) == 0 && matches_detector(bar,
		    threshold_milli < 0 ? 0 : threshold_milli))
			return bar;
	return NULL;
}

/* Return how a detector compares its value, if that is known. */
static enum comparison
find_comparison(int64_t class, int64_t threshold_milli)
{
	static const struct {
		int64_t		class;
		enum comparison	comparison;
		int64_t		raise_milli;
	} limits[] = {
#define THRESHOLD(FAULT, SCOPE, KIND, metric, COMPARISON, raise_milli, ...) \
		{ FAULT_##FAULT, COMPARISON_##COMPARISON, raise_milli },
#define THRESHOLD_WITH	THRESHOLD
#include <drover/tables/thresholds.def>
#undef THRESHOLD_WITH
#undef THRESHOLD
	};
	size_t i;

	if (class == FAULT_GPU_VRAMLEAK)
		return COMPARISON_ABOVE;
	for (i = 0; i < ARRAY_SIZE(limits); i++)
		if (limits[i].class == class &&
		    limits[i].raise_milli == threshold_milli)
			return limits[i].comparison;
	return COMPARISON_NONE;
}

static bool
is_bit_mask(int64_t class, int64_t threshold_milli)
{
	return find_comparison(class, threshold_milli) == COMPARISON_BITS;
}

static bool
passes_bar(const struct row_bar *bar, const struct bar_finding *finding)
{
	enum comparison comparison;
	int64_t share;

	/* matches_detector() confuses a mask with a limit that is near it. */
	if (is_bit_mask(bar->class, bar->threshold_milli) !=
	    is_bit_mask(finding->class, finding->threshold_milli))
		return true;
	if (bar->kind == BAR_LASTING)
		return finding->age_ms >= bar->least;
	if (bar->kind == BAR_LIKELY)
		return finding->confidence_ppm >= bar->least;
	if (finding->value_milli < 0 || finding->threshold_milli <= 0)
		return true;
	share = share_ppm(finding->value_milli, finding->threshold_milli);
	/*
	 * Hysteresis keeps a fault open on the good side of its threshold.  A
	 * bar made from such a value points the wrong way, and would hide all
	 * worse values.  Require the smallest step past the threshold instead.
	 */
	comparison = find_comparison(finding->class, finding->threshold_milli);
	if (bar->kind == BAR_BELOW && (comparison == COMPARISON_ABOVE ||
	    comparison == COMPARISON_RISES))
		return share >= WHOLE_PPM + STEP_PPM;
	if (bar->kind == BAR_ABOVE && comparison == COMPARISON_BELOW)
		return share <= WHOLE_PPM - STEP_PPM;
	return bar->kind == BAR_ABOVE ? share >= bar->least :
	    share <= bar->least;
}

bool
bar_stops(const struct cluster_state *state, const struct bar_finding *finding)
{
	const struct row_bar *bar = bar_find(state, finding->class,
	    finding->target, finding->device, finding->threshold_milli);
	const struct row_fault *fault;

	if (bar_find_class_mark(state, finding->class,
	    finding->target, finding->device, finding->is_major ?
	    DROVER_SEVERITY_MAJOR : DROVER_SEVERITY_MINOR) != NULL)
		return true;
	/* An earlier false alarm must not delay the report of a GPU error. */
	if (finding->is_major &&
	    state_meta(state)->feature_level >= FEATURE_OFFLOAD)
		return false;
	if (bar == NULL || passes_bar(bar, finding))
		return false;
	fault = state_fault_of(state, finding->class, finding->target,
	    finding->device);
	return fault == NULL || fault->open_ms <= bar->made_ms;
}

void
bar_make_mark(struct row_bar *bar, const struct row_fault *fault,
    int64_t severity, int64_t now_ms)
{
	*bar = (struct row_bar){ .id = fault->id, .class = fault->class,
		.kind = BAR_INTENDED, .made_ms = now_ms,
		.least = clamp(severity, DROVER_SEVERITY_MINOR,
		    DROVER_SEVERITY_MAJOR) };
	memcpy(bar->target, fault->target, sizeof(bar->target));
	memcpy(bar->device, fault->device, sizeof(bar->device));
	if (fault->class != FAULT_MODEL_OFFGPU) {
		stored_format(bar->text, sizeof(bar->text),
		    "%s of %s%s%s is intended",
		    fault_kind_find((unsigned int)bar->class)->name,
		    bar->target, bar->device[0] != '\0' ? " " : "",
		    bar->device);
		return;
	}
	stored_format(bar->text, sizeof(bar->text),
	    "%s on %s is intended to run on the CPU, %s", bar->device,
	    bar->target, bar->least == DROVER_SEVERITY_MAJOR ?
	    "even if the GPU fails or is missing" : "unless the GPU fails");
}

const struct row_bar *
bar_find_mark(const struct cluster_state *state, const char *target,
    const char *device, int64_t severity)
{
	return bar_find_class_mark(state, FAULT_MODEL_OFFGPU, target, device,
	    severity);
}

const struct row_bar *
bar_find_class_mark(const struct cluster_state *state, int64_t class,
    const char *target, const char *device, int64_t severity)
{
	const struct row_bar *bar;

	STATE_EACH(bar, state, BAR)
		if (bar->kind == BAR_INTENDED && bar->class == class &&
		    bar->least >= MIN(severity, DROVER_SEVERITY_MAJOR) &&
		    strcmp(bar->target, target) == 0 &&
		    model_name_identical(bar->device, device))
			return bar;
	return NULL;
}

const struct row_bar *
bar_find_fault_mark(const struct cluster_state *state,
    const struct row_fault *fault)
{
	return bar_find_class_mark(state, fault->class, fault->target,
	    fault->device, fault->severity);
}
