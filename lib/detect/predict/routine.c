#include "detect/predict/routine.h"

#include <errno.h>
#include <math.h>
#include <string.h>

#include "lib/hash.h"
#include "lib/util.h"

#define IMAGE_MAGIC	UINT32_C(0x74756f72)
#define IMAGE_VERSION	1
/* Growth is routine until it exceeds a harmless peak by this many percent. */
#define MARGIN_PERCENT	3
/* The traffic decides how fast a cache fills, so the pace may differ. */
#define SIMILAR_PACES	2
/* A peak at this level was an exhaustion. */
#define EXHAUSTED_LEVEL	95
#define MEMORY_DAYS	35
/* The outcomes are halved at this count, so that recent ones weigh more. */
#define OUTCOMES_MAX	16

int
routine_pace(double percent_s)
{
	return 1 + (int)fmin(log(fmax(percent_s, 1)) / M_LN2,
	    ROUTINE_PACES - 2);
}

void
routine_add_peak(struct routine *routine, int level, int pace, bool rested)
{
	struct routine_peak *peak;
	int harmless = level;

	if (pace <= 0 || pace >= ROUTINE_PACES || level >= EXHAUSTED_LEVEL)
		return;
	peak = &routine->peaks[pace];
	if (!rested) {
		int cap = MAX(UNRESTED_LEVEL_MAX, peak->harmless_level + 1);

		harmless = MIN(level, peak->highest_level);
		harmless = MIN(harmless, cap);
	}
	if (level + MARGIN_PERCENT > peak->harmless_level)
		peak->days_left = MEMORY_DAYS;
	peak->harmless_level = (uint8_t)MAX(peak->harmless_level, harmless);
	peak->highest_level = (uint8_t)MAX(peak->highest_level, level);
}

bool
routine_covers(const struct routine *routine, int level, int pace)
{
	if (pace <= 0)
		return false;
	for (int i = MAX(pace - SIMILAR_PACES, 1);
	    i <= pace + SIMILAR_PACES && i < ROUTINE_PACES; i++)
		if (level < routine->peaks[i].harmless_level + MARGIN_PERCENT)
			return true;
	return false;
}

void
routine_add_outcome(struct routine *routine, bool went_on)
{
	if (routine->went_on + routine->stopped >= OUTCOMES_MAX) {
		routine->went_on /= 2;
		routine->stopped /= 2;
	}
	if (went_on)
		routine->went_on++;
	else
		routine->stopped++;
}

void
routine_age(struct routine *routine)
{
	for (int i = 0; i < ROUTINE_PACES; i++)
		if (routine->peaks[i].days_left > 1)
			routine->peaks[i].days_left--;
		else
			routine->peaks[i] = (struct routine_peak){ 0 };
}

/* Return the index of the key's entry, or else of the last entry. */
static size_t
find_entry(const struct routines *routines, uint64_t key)
{
	size_t i = 0;

	while (i < ROUTINES_MAX - 1 && routines->image.entries[i].key != key)
		i++;
	return i;
}

const struct routine *
routines_find(const struct routines *routines, uint64_t key)
{
	const struct routine_entry *entry =
	    &routines->image.entries[find_entry(routines, key)];

	return entry->key == key ? &entry->routine : NULL;
}

void
routines_put(struct routines *routines, uint64_t key,
    const struct routine *routine)
{
	struct routine_entry *entries = routines->image.entries;

	memmove(entries + 1, entries,
	    find_entry(routines, key) * sizeof(*entries));
	entries[0] = (struct routine_entry){ .key = key, .routine = *routine };
	routines->changed = true;
}

static uint64_t
hash_image(const void *image)
{
	const unsigned char *bytes = image;
	uint64_t hash = HASH_START;

	for (size_t i = 0; i < offsetof(struct routines_image, check); i++)
		hash = hash_add(hash, bytes[i]);
	return hash;
}

void
routines_seal(struct routines *routines)
{
	routines->image.magic = IMAGE_MAGIC;
	routines->image.version = IMAGE_VERSION;
	routines->image.check = hash_image(&routines->image);
}

int
routines_load(struct routines *routines, const void *bytes, size_t length)
{
	struct routines_image image = { 0 };

	memcpy(&image, bytes, MIN(length, sizeof(image)));
	if (image.magic != IMAGE_MAGIC)
		return -EBADMSG;
	if (image.version != IMAGE_VERSION)
		return -ESTALE;
	if (length != sizeof(image) || image.check != hash_image(bytes))
		return -EBADMSG;
	routines->image = image;
	return 0;
}
