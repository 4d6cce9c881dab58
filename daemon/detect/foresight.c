#include "detect/foresight.h"

#include <errno.h>
#include <math.h>
#include <stddef.h>
#include <string.h>

#include "lib/hash.h"

#define IMAGE_MAGIC	UINT32_C(0x6e726c64)
#define IMAGE_VERSION	1
#define INTERVAL_MS	30000

void
foresight_init(struct foresight *foresight)
{
	*foresight = (struct foresight){ .weights = &learner_shipped,
		.round_trip_ms = NAN,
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
	if (rule->window_ms <= FORESEE_LONG_MS)
		set.window_ms = (int32_t)(rule->window_ms *
		    settings->window_ms / FORESIGHT_WINDOW_MS);
	return set;
}

bool
foresight_is_loading(const struct foresight *foresight, enum fault_class number,
    int64_t at_ms)
{
	return at_ms < foresight->loading_until_ms &&
	    (number == FAULT_PREDICTED_NODE_MEM ||
	    number == FAULT_PREDICTED_GPU_MEM ||
	    number == FAULT_PREDICTED_BACKEND_MEM);
}

bool
foresight_has_last_words(const struct foresight *foresight)
{
	return foresight->learned.last_words.x[0] != 0;
}

void
foresight_clean_stop(struct foresight *foresight)
{
	if (!foresight_has_last_words(foresight))
		return;
	memset(&foresight->learned.last_words, 0,
	    sizeof(foresight->learned.last_words));
	foresight->revision++;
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

int
foresight_load(struct foresight *foresight, const void *bytes, size_t length)
{
	struct foresight_learned *learned = &foresight->learned;
	struct foresight_image image = { 0 }, own;

	foresight_save(foresight, &own);
	memcpy(&image, bytes, length < sizeof(image) ? length : sizeof(image));
	if (length < offsetof(struct foresight_image, learned) ||
	    image.magic != own.magic)
		return -EBADMSG;
	if (image.version != own.version || image.weights != own.weights)
		return -ESTALE;
	if (length != sizeof(image) || image.check != hash_of(bytes,
	    offsetof(struct foresight_image, check)))
		return -EBADMSG;
	*learned = image.learned;
	if (foresight_has_last_words(foresight))
		learner_update(&learned->learner[PREDICTOR_NODE_DOWN],
		    foresight->weights, PREDICTOR_NODE_DOWN,
		    &learned->last_words, true);
	foresight_clean_stop(foresight);
	return 0;
}
