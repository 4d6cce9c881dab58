#include "detect/health/diagnosis.h"

#include <string.h>

static const char *const words[DIAGNOSIS_CAUSES] = {
	"",
#define DIAGNOSIS(NAME, word, help)	word,
#include "detect/health/diagnoses.def"
#undef DIAGNOSIS
};

const char *
diagnosis_word(enum diagnosis_cause cause)
{
	return words[cause];
}

enum diagnosis_cause
diagnosis_find(const char *word)
{
	for (enum diagnosis_cause cause = 0; cause < DIAGNOSIS_CAUSES; cause++)
		if (strcmp(words[cause], word) == 0)
			return cause;
	return DIAGNOSIS_ERROR;
}

bool
diagnosis_is_same(const struct diagnosis *one, const struct diagnosis *other)
{
	return one->cause == other->cause &&
	    one->weight == other->weight &&
	    one->restart_is_useless == other->restart_is_useless &&
	    one->blames_settings == other->blames_settings &&
	    one->is_dead == other->is_dead && one->offer == other->offer &&
	    strcmp(one->explanation, other->explanation) == 0 &&
	    strcmp(one->summary, other->summary) == 0 &&
	    strcmp(one->known_error, other->known_error) == 0 &&
	    strcmp(one->quotation, other->quotation) == 0 &&
	    strcmp(one->change, other->change) == 0 &&
	    strcmp(one->server, other->server) == 0 &&
	    strcmp(one->advice, other->advice) == 0 &&
	    strcmp(one->restores, other->restores) == 0 &&
	    strcmp(one->evidence, other->evidence) == 0;
}
