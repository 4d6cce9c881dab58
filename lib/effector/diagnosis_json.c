#include "effector/diagnosis_json.h"

#include <stddef.h>
#include <string.h>

#include "lib/json_get.h"
#include "lib/util.h"
#include "text/text.h"

#define TEXT(name)	{ #name, offsetof(struct diagnosis, name),	\
			    sizeof(((struct diagnosis *)NULL)->name) }

/* Every release reads a missing text as empty, and ignores an unknown one. */
static const struct {
	const char	*name;
	size_t		 offset, size;
} texts[] = {
	TEXT(explanation), TEXT(advice), TEXT(evidence), TEXT(restores),
	TEXT(summary), TEXT(known_error), TEXT(quotation), TEXT(change),
	TEXT(server)
};

json_t *
diagnosis_to_json(const struct diagnosis *diagnosis)
{
	json_t *object;

	if (diagnosis->cause == DIAGNOSIS_NONE)
		return NULL;
	object = json_pack("{s:s, s:b, s:b, s:b, s:i, s:I}",
	    "cause", diagnosis_word(diagnosis->cause),
	    "restart_is_useless", diagnosis->restart_is_useless,
	    "blames_settings", diagnosis->blames_settings,
	    "is_dead", diagnosis->is_dead, "weight", (int)diagnosis->weight,
	    "offer", (json_int_t)diagnosis->offer);
	for (size_t i = 0; i < ARRAY_SIZE(texts); i++)
		json_object_set_new(object, texts[i].name,
		    json_string((const char *)diagnosis + texts[i].offset));
	return object;
}

void
diagnosis_from_json(struct diagnosis *diagnosis, const json_t *object)
{
	memset(diagnosis, 0, sizeof(*diagnosis));
	diagnosis->cause = diagnosis_find(json_get_text(object, "cause"));
	if (diagnosis->cause == DIAGNOSIS_NONE)
		return;
	diagnosis->restart_is_useless = json_get_flag(object,
	    "restart_is_useless");
	diagnosis->blames_settings = json_get_flag(object, "blames_settings");
	diagnosis->is_dead = json_get_flag(object, "is_dead");
	diagnosis->weight = (enum clue_weight)MIN(MAX(json_get_integer(object,
	    "weight"), CLUE_CONTEXT), CLUE_CERTAIN);
	diagnosis->offer = json_get_integer(object, "offer");
	for (size_t i = 0; i < ARRAY_SIZE(texts); i++)
		text_clean((char *)diagnosis + texts[i].offset, texts[i].size,
		    json_get_text(object, texts[i].name));
}
