/* Describe one fault: its cause, symptom and times, and where to go next. */
#include <string.h>

#include "lib/json_get.h"
#include "lib/util.h"
#include "list.h"
#include "text/fault_text.h"
#include "utc.h"

static const struct {
	const char	*name, *page, *help;
} classes[] = {
#define FAULT(NAME, number, name, TYPE, SCOPE, SEVERITY, confirm_ms,	\
    clear_ms, watch, page, help)					\
	{ name, page, help },
#include <drover/tables/faults.def>
#undef FAULT
};

static void
print_line(FILE *stream, const char *label, const char *text)
{
	if (text[0] != '\0')
		fprintf(stream, "  %-16s %s\n", label, text);
}

static void
print_times(FILE *stream, const json_t *fault)
{
	json_int_t first_s = json_get_integer(fault, "first_wall_ms") / 1000;
	json_int_t end_s = json_get_integer(fault, "end_wall_ms") / 1000;
	json_int_t flaps = json_get_integer(fault, "flaps");
	char text[UTC_BYTES];

	if (first_s != 0)
		print_line(stream, flaps > 0 ? "first detected" : "detected",
		    utc_text(text, first_s));
	if (flaps > 0)
		fprintf(stream, "  %-16s %" JSON_INTEGER_FORMAT "; droverctl "
		    "audit --object F%" JSON_INTEGER_FORMAT " has the times\n",
		    "recurrences", flaps, json_get_integer(fault, "id"));
	if (end_s != 0)
		print_line(stream, "ended", utc_text(text, end_s));
}

static void
print_evidence(FILE *stream, const json_t *fault)
{
	json_int_t confidence = json_get_integer(fault, "confidence_ppm");

	if (confidence != 0)
		fprintf(stream, "  %-16s %.0f %%\n", "confidence",
		    (double)confidence / 10000);
	/* This fault may be the older one, so do not call the other a cause. */
	if (json_get_integer(fault, "cause") != 0)
		fprintf(stream, "  %-16s F%" JSON_INTEGER_FORMAT "\n",
		    "grouped under", json_get_integer(fault, "cause"));
	if (json_get_integer(fault, "group") != 0)
		fprintf(stream, "  %-16s G%" JSON_INTEGER_FORMAT "%s%s\n",
		    "group", json_get_integer(fault, "group"),
		    json_get_text(fault, "shared")[0] != '\0' ? ": " : "",
		    LIST_WORD(fault, "shared"));
}

/* A known cause takes the place of the symptom in the first line. */
static void
print_head(FILE *stream, const json_t *fault)
{
	bool is_explained = json_get_text(fault, "explanation")[0] != '\0';
	char symptom[LIST_WORD_BYTES];

	fprintf(stream, "F%" JSON_INTEGER_FORMAT " %s on %s: %s\n",
	    json_get_integer(fault, "id"), LIST_WORD(fault, "class"),
	    LIST_WORD(fault, "target"),
	    LIST_WORD(fault, is_explained ? "explanation" : "text"));
	if (!is_explained)
		print_line(stream, "cause",
		    fault_text_cause(LIST_WORD(fault, "diagnosis"), ""));
	print_line(stream, "next action", LIST_WORD(fault, "advice"));
	if (is_explained)
		print_line(stream, "symptom", fault_text_omit_advice(symptom,
		    sizeof(symptom), LIST_WORD(fault, "text"),
		    LIST_WORD(fault, "advice")));
	print_line(stream, "findings", LIST_WORD(fault, "evidence"));
}

void
list_fault(FILE *stream, const json_t *response)
{
	const json_t *fault =
	    json_array_get(json_object_get(response, "faults"), 0);
	json_int_t id = json_get_integer(fault, "id");

	print_head(stream, fault);
	print_line(stream, "device", LIST_WORD(fault, "device"));
	print_line(stream, "state", json_get_flag(fault, "came_true") ?
	    "came-true" : LIST_WORD(fault, "state"));
	print_line(stream, "severity", LIST_WORD(fault, "severity"));
	print_times(stream, fault);
	print_evidence(stream, fault);
	print_line(stream, "acknowledged by",
	    LIST_WORD(fault, "acknowledged_by"));
	for (size_t i = 0; i < ARRAY_SIZE(classes); i++) {
		if (strcmp(classes[i].name, json_get_text(fault, "class")) != 0)
			continue;
		print_line(stream, "meaning", classes[i].help);
		if (classes[i].page[0] != '\0')
			fprintf(stream, "  %-16s man 7 %s\n", "runbook",
			    classes[i].page);
	}
	if (json_get_integer(fault, "plan") != 0)
		fprintf(stream, "  %-16s droverctl plan %" JSON_INTEGER_FORMAT
		    "\n", "repair", json_get_integer(fault, "plan"));
	else if (json_get_integer(fault, "open_ms") != 0 &&
	    json_get_integer(fault, "end_ms") == 0)
		fprintf(stream, "  %-16s droverctl why F%" JSON_INTEGER_FORMAT
		    "\n", "repair options", id);
}
