#include "asked.h"

#include <locale.h>
#include <stdlib.h>
#include <string.h>

struct stage stage;
struct flow_request request;
json_t *body;

void
open_stage(int width, int height)
{
	setlocale(LC_CTYPE, "C.UTF-8");
	stage_open(&stage, width, height, GLYPH_MODE_BLOCK);
	stage.ui.no_acts = NULL;
	body = NULL;
}

void
close_stage(void)
{
	json_decref(body);
	stage_close(&stage);
}

bool
take(void)
{
	bool asked = (stage.ui.want & WANT_ASK) != 0;

	stage.ui.want = 0;
	json_decref(body);
	body = NULL;
	if (!asked || !flow_next_request(&stage.ui, &request))
		return false;
	if (request.body != NULL)
		body = json_loads(request.body, 0, NULL);
	free(request.body);
	return true;
}

void
answer_to(uint32_t number, const char *text)
{
	flow_answered(&stage.ui, &(struct flow_response){ .number = number,
	    .body = text, .length = strlen(text) });
	stage_draw(&stage);
}

void
answer(const char *text)
{
	answer_to(request.number, text);
}

void
no_answer(const char *problem, bool sent)
{
	flow_answered(&stage.ui, &(struct flow_response){
	    .number = request.number, .problem = problem, .sent = sent });
	stage_draw(&stage);
}

const char *
text_of(const char *member)
{
	const char *text = json_string_value(json_object_get(body, member));

	return text != NULL ? text : "";
}

bool
has(const char *member)
{
	return json_object_get(body, member) != NULL;
}
