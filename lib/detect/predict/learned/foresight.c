#include "detect/predict/learned/foresight.h"

#include <errno.h>
#include <math.h>
#include <stddef.h>
#include <string.h>

#include "lib/hash.h"

#define IMAGE_MAGIC	UINT32_C(0x6e726c64)
#define IMAGE_VERSION	2
#define INTERVAL_MS	30000
/*
 * The usage from which a prediction is urgent, and a confident one.  The latter
 * is below the usage at which a climb usually raises its fault, because growth
 * in large steps may have only one more step to go.
 */
#define URGENT_LEVEL		90
#define URGENT_CONFIDENT_LEVEL	70
#define CONFIDENT_PPM		700000

/* Version 1 also had models of gpu.lost and node.down. */
#define IMAGE_V1_WEIGHTS	UINT64_C(0xa97ee8611993978c)
struct foresight_image_v1 {
	uint32_t		magic;
	uint32_t		version;
	uint64_t		weights;
	struct learner		disk_full, node_mem, gpu_mem, gpu_thermal;
	struct learner		gpu_lost, backend_slow, net_flap, node_down;
	struct learner_claim	node_down_claim;
	uint64_t		check;
};
_Static_assert(sizeof(struct foresight_image_v1) <= FORESIGHT_IMAGE_BYTES_MAX &&
    sizeof(struct foresight_image) <= FORESIGHT_IMAGE_BYTES_MAX, "too large");

void
foresight_init(struct foresight *foresight)
{
	*foresight = (struct foresight){ .weights = &learner_shipped,
		.settings = { .trends = true, .levels = true, .events = true,
		    .threshold = FORESIGHT_THRESHOLD,
		    .interval_ms = INTERVAL_MS,
		    .window_ms = FORESIGHT_WINDOW_MS } };
}

struct trend_rule
foresight_trend(const struct foresight_settings *settings,
    const struct trend_rule *rule)
{
	double share = settings->threshold / FORESIGHT_THRESHOLD;
	struct trend_rule set = *rule;

	/* Even with a threshold of 0, never predict at probability 0. */
	set.raise_ppm = (int32_t)(fmax(rule->raise_ppm * share, 1) + 0.5);
	set.clear_ppm = (int32_t)(rule->clear_ppm * share + 0.5);
	set.window_ms = (int32_t)(rule->window_ms * settings->window_ms /
	    FORESIGHT_WINDOW_MS);
	return set;
}

bool
foresight_is_memory(enum fault_class number)
{
	return number == FAULT_PREDICTED_NODE_MEM ||
	    number == FAULT_PREDICTED_GPU_MEM ||
	    number == FAULT_PREDICTED_BACKEND_MEM;
}

bool
foresight_will_fit(const struct foresight *foresight, enum fault_class number)
{
	return foresight->growth_fits && (number == FAULT_PREDICTED_NODE_MEM ||
	    number == FAULT_PREDICTED_BACKEND_MEM);
}

bool
foresight_is_loading(const struct foresight *foresight, enum fault_class number,
    int64_t at_ms)
{
	return at_ms < foresight->loading_until_ms &&
	    foresight_is_memory(number);
}

bool
foresight_is_urgent(enum fault_class number, int64_t value_milli,
    int64_t limit_milli, int64_t confidence_ppm)
{
	int level = confidence_ppm >= CONFIDENT_PPM ? URGENT_CONFIDENT_LEVEL :
	    URGENT_LEVEL;

	if (!foresight_is_memory(number) &&
	    number != FAULT_PREDICTED_DISK_FULL &&
	    number != FAULT_PREDICTED_BACKEND_FILES)
		return false;
	/* A finding may have no limit, or one that is not a usage. */
	if (limit_milli > INT64_C(1000) * URGENT_CONFIDENT_LEVEL)
		level = growth_shift((double)limit_milli / 1000, level);
	return value_milli >= INT64_C(1000) * level;
}

static uint64_t
hash_of(const void *bytes, size_t length)
{
	const unsigned char *byte = bytes;
	uint64_t hash = HASH_START;

	while (length-- > 0)
		hash = hash_add(hash, *byte++);
	return hash;
}

void
foresight_save(const struct foresight *foresight, struct foresight_image *image)
{
	memset(image, 0, sizeof(*image));
	image->magic = IMAGE_MAGIC;
	image->version = IMAGE_VERSION;
	image->weights = hash_of(foresight->weights,
	    sizeof(*foresight->weights));
	image->learned = foresight->learned;
	image->check = hash_of(image, offsetof(struct foresight_image, check));
}

/* This is valid only while the remaining models keep their shipped weights. */
static int
load_version_1(struct foresight *foresight, const void *bytes, size_t length)
{
	struct foresight_image_v1 image;

	if (length != sizeof(image))
		return -EBADMSG;
	memcpy(&image, bytes, length);
	if (image.check != hash_of(bytes,
	    offsetof(struct foresight_image_v1, check)))
		return -EBADMSG;
	foresight->learned = (struct foresight_learned){ {
		[PREDICTOR_DISK_FULL] = image.disk_full,
		[PREDICTOR_NODE_MEM] = image.node_mem,
		[PREDICTOR_GPU_MEM] = image.gpu_mem,
		[PREDICTOR_GPU_THERMAL] = image.gpu_thermal,
		[PREDICTOR_BACKEND_SLOW] = image.backend_slow,
		[PREDICTOR_NET_FLAP] = image.net_flap } };
	return 0;
}

int
foresight_load(struct foresight *foresight, const void *bytes, size_t length)
{
	struct foresight_image image = { 0 }, own;

	foresight_save(foresight, &own);
	memcpy(&image, bytes, length < sizeof(image) ? length : sizeof(image));
	if (length < offsetof(struct foresight_image, learned) ||
	    image.magic != own.magic)
		return -EBADMSG;
	if (image.version == 1 && image.weights == IMAGE_V1_WEIGHTS)
		return load_version_1(foresight, bytes, length);
	if (image.version != own.version || image.weights != own.weights)
		return -ESTALE;
	if (length != sizeof(image) || image.check != hash_of(bytes,
	    offsetof(struct foresight_image, check)))
		return -EBADMSG;
	foresight->learned = image.learned;
	return 0;
}
