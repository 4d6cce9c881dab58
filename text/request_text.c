#include "text/request_text.h"

#include "lib/str.h"
#include "text/figure.h"
#include "text/value.h"

#define COMMA(text)	((text)[0] != '\0' ? ", " : "")

void
request_text_options(char *text, size_t size,
    const struct drover_request_row *row)
{
	text[0] = '\0';
	if (row->asked_tokens > 0)
		str_add(text, size, "at most %.0f tokens", row->asked_tokens);
	if (row->asked_context > 0)
		str_add(text, size, "%scontext of %.0f tokens", COMMA(text),
		    row->asked_context);
	if (row->tools == DROVER_SUPPORT_YES)
		str_add(text, size, "%stools", COMMA(text));
}

static void
add_time(char *text, size_t size, double ms, const char *activity)
{
	char span[FIGURE_BYTES];

	if (ms > 0)
		str_add(text, size, "%s%s %s", COMMA(text), value_format_real(
		    span, sizeof(span), ms, UNIT_ms, STYLE_LATENCY), activity);
}

void
request_text_times(char *text, size_t size,
    const struct drover_request_row *row)
{
	text[0] = '\0';
	add_time(text, size, row->load_time, "loading");
	add_time(text, size, row->prompt_time, "reading the prompt");
	add_time(text, size, row->generation_time, "writing");
	if (row->concurrent == DROVER_SUPPORT_YES)
		str_add(text, size, "%salongside other requests", COMMA(text));
}

void
request_text_finish(char *text, size_t size,
    const struct drover_request_row *row)
{
	str_clip(text, size,
	    row->finish == DROVER_REQUEST_FINISH_STOP ? "the model stopped" :
	    row->finish == DROVER_REQUEST_FINISH_LIMIT ? "at the token limit" :
	    row->finish == DROVER_REQUEST_FINISH_TOOL ? "with a tool call" :
	    "");
	if (row->empty == DROVER_SUPPORT_YES)
		str_add(text, size, "%swithout any text or tool call",
		    COMMA(text));
}
