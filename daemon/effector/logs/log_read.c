/* Collects the bytes of a log, and has them parsed without privileges. */
#include "effector/logs/log_tail.h"

#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "effector/rights/parser.h"
#include "lib/json_get.h"
#include "lib/spawn.h"
#include "lib/str.h"
#include "lib/util.h"

/* The two parts of a log.  Their cursors are joined by a comma. */
struct log_pair {
	struct log_source	sources[2];
	struct log_tail		tails[2];
	char			after[2][LOG_CURSOR_BYTES];
	size_t			limit;
};

/*
 * --user-unit= covers only the calling user's units, so use the equivalent
 * matches for another user.
 */
void
log_source_select_unit(const struct log_source *source, char *words[],
    char terms[3][600])
{
	if (!source->of_user || source->user == geteuid()) {
		str_setf(terms[0], sizeof(terms[0]), "--%s=%s",
		    source->of_user ? "user-unit" : "unit", source->name);
		words[0] = terms[0];
		return;
	}
	str_setf(terms[0], sizeof(terms[0]), "_SYSTEMD_USER_UNIT=%s",
	    source->name);
	str_setf(terms[1], sizeof(terms[1]), "USER_UNIT=%s", source->name);
	str_setf(terms[2], sizeof(terms[2]), "_UID=%u", source->user);
	words[0] = terms[0];
	words[1] = words[4] = terms[2];
	words[2] = (char *)"+";
	words[3] = terms[1];
}

/* Start journalctl, which is killed if this process exits. */
static pid_t
start_journalctl(const struct log_source *source, size_t limit,
    const char *after, int output)
{
	char terms[3][600], lines[32], cursor[LOG_CURSOR_BYTES + 32];
	char *words[16] = { (char *)"journalctl", (char *)"--quiet",
		(char *)"--no-pager", (char *)"--no-hostname",
		(char *)"--output=short-iso", (char *)"--show-cursor", lines };
	size_t count = 7;

	str_setf(lines, sizeof(lines), "--lines=%zu", limit);
	str_setf(cursor, sizeof(cursor), "--after-cursor=%s", after);
	if (after[0] != '\0')
		words[count++] = cursor;
	log_source_select_unit(source, words + count, terms);
	return spawn_program(&(struct spawn_options){ .argv = words,
	    .dies_with_parent = true }, SPAWN_NULL, output, SPAWN_NULL);
}

static json_t *
parse_input(const void *input)
{
	return log_tail_parse(input);
}

/* Returns NULL if the parser has failed. */
static json_t *
run_parser(const struct log_input *input)
{
	return parser_run_json(NULL, parse_input, input, input->file);
}

/* Returns the parser's reply, and sets *status to journalctl's exit status. */
static json_t *
run_journalctl(const struct log_source *source, struct log_input *input,
    int *status)
{
	json_t *reply;
	int ends[2];
	pid_t pid;

	*status = -1;
	if (pipe2(ends, O_CLOEXEC) != 0)
		return NULL;
	pid = start_journalctl(source, log_tail_count(input), input->after,
	    ends[1]);
	close(ends[1]);
	input->file = ends[0];
	reply = run_parser(input);
	close(ends[0]);
	*status = spawn_wait(pid);
	return reply;
}

static json_t *
read_journal(const struct log_source *source, struct log_input *input,
    char problem[512])
{
	json_t *reply;
	int status;

	input->format = LOG_FORMAT_JOURNAL;
	if (str_has_prefix(input->after, "file-") ||
	    str_has_prefix(input->after, "container-"))
		input->after = "";
	reply = run_journalctl(source, input, &status);
	/* When following the log, read fewer lines so that none are lost. */
	while (json_get_flag(reply, "dropped") && input->after[0] != '\0' &&
	    input->limit > 1) {
		input->limit /= 2;
		json_decref(reply);
		reply = run_journalctl(source, input, &status);
	}
	if (status == 0 || json_get_integer(reply, "hidden") > 0 ||
	    json_array_size(json_object_get(reply, "lines")) > 0)
		return reply;
	str_fmt(problem, 512, status == 127 ?
	    "cannot read the log of %s: journalctl not found" :
	    "journalctl cannot read the log of %s", CLIP(source->name, 64));
	json_decref(reply);
	return NULL;
}

static json_t *
read_container(struct container container, struct log_input *input,
    char problem[512])
{
	int64_t since_s, count;
	json_t *reply = NULL;

	input->format = LOG_FORMAT_CONTAINER;
	if (sscanf(input->after, LOG_CONTAINER_CURSOR, &since_s, &count) != 2)
		since_s = -1;
	if (container_read_log(&container, since_s, MAX(log_tail_count(input),
	    (size_t)LOG_LINES_MAX), &input->text))
		reply = run_parser(input);
	else
		str_clip(problem, 512, container.problem);
	free(input->text.text);
	return reply;
}

bool
log_tail_accept(struct log_tail *tail, const json_t *reply)
{
	json_t *lines = json_object_get(reply, "lines"), *line;
	const char *cursor = json_get_string(reply, "cursor");
	size_t i;

	if (!json_is_array(lines) || cursor == NULL ||
	    strlen(cursor) >= sizeof(tail->cursor) ||
	    json_get_integer(reply, "hidden") < 0)
		return false;
	json_array_foreach(lines, i, line)
		if (!json_is_string(line))
			return false;
	if (str_copy(tail->cursor, sizeof(tail->cursor), cursor) != 0)
		return false;
	tail->lines = json_incref(lines);
	tail->hidden = (size_t)json_get_integer(reply, "hidden");
	return true;
}

static bool
read_single(struct log_tail *tail, const struct log_source *source,
    size_t limit, const char *after, char problem[512])
{
	struct log_input input = { .file = source->file, .limit = limit,
		.after = after, .hides_polls = tail->hides_polls,
		.hides_prompts = tail->hides_prompts,
		.secrets = tail->secrets };
	const char *failure;
	json_t *reply;
	bool done;

	str_fmt(problem, 512, "cannot parse the log of %s",
	    CLIP(source->name, 400));
	if (source->container.id[0] != '\0')
		reply = read_container(source->container, &input, problem);
	else if (source->file != -1)
		reply = run_parser(&input);
	else
		reply = read_journal(source, &input, problem);
	failure = json_get_text(reply, "problem");
	if (failure[0] != '\0')
		str_clip(problem, 512, failure);
	done = failure[0] == '\0' && log_tail_accept(tail, reply);
	json_decref(reply);
	return done;
}

static json_t *
merge_pair(const void *context)
{
	const struct log_pair *pair = context;

	return log_merge_lines(pair->tails[0].lines, pair->tails[1].lines,
	    pair->limit);
}

/* When following the log, the parts share the limit, so no line is dropped. */
static bool
read_parts(struct log_pair *pair, char problem[512])
{
	bool is_following = pair->after[0][0] != '\0';
	size_t limit = is_following ? (pair->limit + 1) / 2 : pair->limit;

	for (size_t i = 0; i < ARRAY_SIZE(pair->tails); i++) {
		json_decref(pair->tails[i].lines);
		pair->tails[i].lines = NULL;
		pair->tails[i].hidden = 0;
		str_set(pair->tails[i].cursor, LOG_CURSOR_BYTES,
		    pair->after[i]);
		if (limit > 0 && !read_single(&pair->tails[i],
		    &pair->sources[i], limit, pair->after[i], problem))
			return false;
		if (is_following)
			limit = pair->limit - MIN(pair->limit,
			    json_array_size(pair->tails[i].lines));
	}
	return true;
}

static size_t
count_bytes(const json_t *lines)
{
	size_t bytes = 0;

	for (size_t i = 0; i < json_array_size(lines); i++)
		bytes += json_string_length(json_array_get(lines, i));
	return bytes;
}

static bool
join_parts(struct log_tail *tail, const struct log_pair *pair)
{
	const struct log_tail *parts = pair->tails;
	json_t *reply = json_pack("{s:o, s:o, s:I}",
	    "lines", parser_run_json(NULL, merge_pair, pair, -1),
	    "cursor", json_sprintf("%s,%s", parts[0].cursor, parts[1].cursor),
	    "hidden", (json_int_t)parts[0].hidden +
	    (json_int_t)parts[1].hidden);
	bool done = log_tail_accept(tail, reply);

	json_decref(reply);
	return done;
}

static bool
read_pair(struct log_tail *tail, struct log_pair *pair, const char *after,
    char problem[512])
{
	size_t length = strcspn(after, ",");
	bool done;

	str_setf(pair->after[0], LOG_CURSOR_BYTES, "%.*s", (int)length, after);
	str_set(pair->after[1], LOG_CURSOR_BYTES,
	    after + length + (after[length] != '\0'));
	pair->tails[0] = pair->tails[1] = *tail;
	/* Together, the parts must fit in one response. */
	while ((done = read_parts(pair, problem) && join_parts(tail, pair)) &&
	    pair->limit > 1 && count_bytes(tail->lines) > LOG_BYTES_MAX) {
		json_decref(tail->lines);
		tail->lines = NULL;
		pair->limit /= 2;
	}
	json_decref(pair->tails[0].lines);
	json_decref(pair->tails[1].lines);
	return done;
}

bool
log_tail_read(struct log_tail *tail, const struct log_source *source,
    size_t limit, const char *after, char problem[512])
{
	struct log_pair pair = { .sources[0] = *source, .limit = limit };

	tail->lines = NULL;
	if (strlen(after) >= LOG_CURSOR_BYTES) {
		str_fmt(problem, 512, "invalid cursor: expected at most %d "
		    "bytes", LOG_CURSOR_BYTES - 1);
		return false;
	}
	if (log_source_get_second(source, &pair.sources[1]))
		return read_pair(tail, &pair, after, problem);
	return read_single(tail, source, limit, after, problem);
}
