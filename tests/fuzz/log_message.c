/*
 * Fuzz the search for the error message in a log.  The first byte has the flags
 * below.  The log follows, then a form feed, and then the server's last error
 * response or the description of its container.  In a unit's log, each line is
 * a journal entry if it is JSON, and otherwise the text of one.
 */
#include <stdlib.h>

#include "effector/examine/examine.h"
#include "effector/log_request.h"
#include "lib/util.h"
#include "tests/fuzz/support.h"

#define ONSET_MS	INT64_C(1800000000000)

enum {
	IS_DOWN = 1,
	IS_OLLAMA = 2,
	IS_NEW = 4,		/* the server has never responded */
	IN_CONTAINER = 8,
	/* The last part is also a clue that a subverted child returns. */
	IS_FORGED = 16
};

/* The journal gives a message that is not plain text as an array of bytes. */
static json_t *
make_entry(struct fuzz_input line, size_t number)
{
	json_t *entry = json_loadb((const char *)line.data, line.size, 0, NULL);
	json_t *message;

	if (entry != NULL)
		return entry;
	message = json_stringn((const char *)line.data, line.size);
	if (message == NULL) {
		message = json_array();
		for (size_t i = 0; i < line.size; i++)
			json_array_append_new(message,
			    json_integer(line.data[i]));
	}
	return json_pack("{s:o, s:o}", "MESSAGE", message,
	    "__REALTIME_TIMESTAMP", json_sprintf("%lld",
	    (long long)(ONSET_MS + 100 * (int64_t)number) * 1000));
}

static void
check_records(const struct examination *exam, size_t entries)
{
	REQUIRE(exam->log_count <= entries && exam->exit.count >= 0);
	REQUIRE(IS_TERMINATED(exam->exit.result));
	for (size_t i = 0; i < exam->log_count; i++)
		REQUIRE(strlen(exam->log[i].text) <= LOG_LINE_BYTES &&
		    strchr(exam->log[i].text, '\r') == NULL);
}

static void
read_journal(struct examination *exam, struct fuzz_input lines)
{
	json_t *entries = json_array();

	while (lines.size > 0)
		json_array_append_new(entries, make_entry(fuzz_part(&lines,
		    '\n'), json_array_size(entries)));
	history_parse_journal(exam, entries, 0);
	check_records(exam, json_array_size(entries));
	json_decref(entries);
}

static void
read_container(struct examination *exam, struct fuzz_input log,
    struct fuzz_input description)
{
	struct server_evidence *evidence = &exam->evidence;

	exam->owner.kind = DROVER_REPAIR_CONTAINER;
	exam->symptoms.error = "";
	evidence->description = (struct buf){ .text = fuzz_text(description),
		.length = description.size };
	evidence->container_log = (struct buf){ .text = fuzz_text(log),
		.length = log.size };
	evidence->has_container_log = true;
	container_parse_reply(&evidence->container, &(struct container_reply){
	    .text = evidence->description.text, .environment = "" });
	if (container_check(&evidence->container))
		history_parse_owner(exam);
	check_records(exam, log.size);
	evidence_release(evidence);
}

/* A diagnosis goes into JSON, and into the one-line text of a fault. */
static void
check_conclusion(const struct examination *exam)
{
	struct diagnosis diagnosis;

	clue_conclude(exam, &diagnosis);
	REQUIRE(fuzz_is_utf8(diagnosis.explanation) &&
	    fuzz_is_line(diagnosis.explanation));
	REQUIRE(fuzz_is_utf8(diagnosis.advice) &&
	    fuzz_is_line(diagnosis.advice));
	REQUIRE(fuzz_is_utf8(diagnosis.evidence) &&
	    fuzz_is_line(diagnosis.evidence));
}

static void
check_forged(struct examination *exam, struct fuzz_input input)
{
	static struct analysis analysis;
	size_t count = fuzz_byte(&input);

	/* Leave no string terminated, except where the input does that. */
	memset(&analysis, 'x', sizeof(analysis));
	analysis.clue_count = count;
	for (size_t i = 0; i < MIN(count, CLUES_MAX); i++)
		memcpy(&analysis.clues[i], input.data,
		    MIN(input.size, sizeof(analysis.clues[i])));
	if (examine_accept(exam, &analysis))
		check_conclusion(exam);
}

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	static struct examination exam;
	struct fuzz_input input = { data, size };
	uint8_t flags = fuzz_byte(&input);
	struct fuzz_input lines = fuzz_part(&input, '\f');
	char *error = fuzz_text(input);
	struct clue *clue;

	exam = (struct examination){
		.backend = owner_make_backend("one", "http://127.0.0.1:1"),
		.symptoms = { .class = FAULT_BACKEND_CRASH, .error = error,
			.kind = (flags & IS_OLLAMA) != 0 ?
			DROVER_BACKEND_KIND_OLLAMA : DROVER_BACKEND_KIND_VLLM,
			.state = (flags & IS_DOWN) != 0 ?
			DROVER_BACKEND_STATE_DOWN : DROVER_BACKEND_STATE_UP,
			.onset_ms = ONSET_MS,
			.up_ms = (flags & IS_NEW) != 0 ? 0 : ONSET_MS - 1000 },
		.owner = { .kind = DROVER_REPAIR_UNIT, .name = "s.service" } };
	if ((flags & IN_CONTAINER) != 0)
		read_container(&exam, lines, input);
	else
		read_journal(&exam, lines);
	message_choose(&exam);
	REQUIRE(IS_TERMINATED(exam.message));
	REQUIRE(exam.log_count > 0 || exam.container != NULL ||
	    exam.message[0] == '\0');
	clue = clue_add(&exam, DIAGNOSIS_START, CLUE_STRONG, 0);
	APPEND(clue->text, "%s", exam.message);
	check_conclusion(&exam);
	if ((flags & IS_FORGED) != 0)
		check_forged(&exam, input);
	history_release(&exam);
	free(error);
	return 0;
}
