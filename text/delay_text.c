#include "text/delay_text.h"

#include <stdio.h>
#include <string.h>

#include "lib/str.h"

const char *const delay_words[DELAY_CAUSES] = {
#define WORD(dictionary, name, value, text)	[value] = text,
	DROVER_DICTIONARY_DELAY(WORD)
#undef WORD
};

static const struct {
	const char	*phrase, *link;
} causes[DELAY_CAUSES] = {
#define CAUSE(context, NAME, value, word, evidence, phrase, link, help)	\
	[value] = { phrase, link },
	DROVER_DELAY_CAUSES(CAUSE, 0)
#undef CAUSE
};

void
delay_text(char text[DELAY_TEXT_BYTES], unsigned int cause, double ms,
    double total_ms, bool active, const char *model, const char *detail,
    const char *why)
{
	if (!active && (strstr(why, "no backend that has the model is") ||
	    strstr(why, "that have the model have failed")))
		snprintf(text, DELAY_TEXT_BYTES, "The request failed after "
		    "%.1f s, because no backend with %s was up and in service.",
		    total_ms / 1000, model);
	else if (!active && strstr(why, "slots free") == NULL &&
	    (str_has_suffix(why, " failed") ||
	    str_has_suffix(why, " could not be reached")))
		snprintf(text, DELAY_TEXT_BYTES, "The request failed after "
		    "%.1f s, because %s.", total_ms / 1000, why);
	else if (cause == DROVER_DELAY_NONE)
		snprintf(text, DELAY_TEXT_BYTES, "The request took %.1f s, "
		    "with no notable delay.", total_ms / 1000);
	else if (cause > DROVER_DELAY_NONE && cause < DELAY_CAUSES)
		snprintf(text, DELAY_TEXT_BYTES, "%s%.1f s of %.1f s went to "
		    "%s%s%s%s.", active ? "So far, " : "",
		    ms / 1000, total_ms / 1000, causes[cause].phrase,
		    str_has_suffix(causes[cause].phrase, " ") ? model : "",
		    detail[0] != '\0' ? causes[cause].link : "", detail);
	else
		str_copy(text, DELAY_TEXT_BYTES, "The cause of any delay is "
		    "unknown; it is recorded when an inference request ends.");
}
