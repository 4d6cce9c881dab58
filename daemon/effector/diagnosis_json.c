#include "effector/diagnosis_json.h"

#include <string.h>

#include "lib/json_get.h"
#include "text/text.h"

json_t *
diagnosis_to_json(const struct diagnosis *diagnosis)
{
	if (diagnosis->cause == DIAGNOSIS_NONE)
		return NULL;
	return json_pack("{s:s, s:b, s:b, s:b, s:s, s:s, s:s, s:s, s:I}",
	    "cause", diagnosis_word(diagnosis->cause),
	    "restart_is_useless", diagnosis->restart_is_useless,
	    "blames_settings", diagnosis->blames_settings,
	    "is_dead", diagnosis->is_dead,
	    "explanation", diagnosis->explanation, "advice", diagnosis->advice,
	    "evidence", diagnosis->evidence, "restores", diagnosis->restores,
	    "offer", (json_int_t)diagnosis->offer);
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
	diagnosis->offer = json_get_integer(object, "offer");
	text_clean(diagnosis->explanation, sizeof(diagnosis->explanation),
	    json_get_text(object, "explanation"));
	text_clean(diagnosis->advice, sizeof(diagnosis->advice),
	    json_get_text(object, "advice"));
	text_clean(diagnosis->evidence, sizeof(diagnosis->evidence),
	    json_get_text(object, "evidence"));
	text_clean(diagnosis->restores, sizeof(diagnosis->restores),
	    json_get_text(object, "restores"));
}
