#include "effector/rights/parser.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "lib/file.h"

#define TIMEOUT_MS	20000
#define JSON_BYTES_MAX	((size_t)4 << 20)

struct parser_call {
	parser_function		*parse;
	parser_json_function	*parse_json;
	const void		*input;
	void			*result;
	size_t			 size;
};

static int
write_result(void *context, int output)
{
	const struct parser_call *call = context;

	call->parse(call->result, call->input);
	return file_write_all(output, call->result, call->size);
}

bool
parser_run(parser_function *parse, const void *input, void *result, size_t size)
{
	struct parser_call call = { .parse = parse, .input = input,
		.result = result, .size = size };
	struct server_task task = { .run = write_result, .context = &call,
		.timeout_ms = TIMEOUT_MS };
	void *received = malloc(size);
	bool done = received != NULL &&
	    server_user_run_fixed(NULL, &task, received, size) == 0;

	if (done)
		memcpy(result, received, size);
	free(received);
	return done;
}

static int
write_json(void *context, int output)
{
	const struct parser_call *call = context;
	json_t *value = call->parse_json(call->input);
	char *text = json_dumps(value, JSON_COMPACT);
	int error = text == NULL ? -EINVAL :
	    file_write_all(output, text, strlen(text));

	free(text);
	json_decref(value);
	return error;
}

json_t *
parser_run_json(const struct server_user *user, parser_json_function *parse,
    const void *input, int file)
{
	struct parser_call call = { .parse_json = parse, .input = input };
	struct buf text = { .grows = true };
	struct server_task task = { .run = write_json, .context = &call,
		.files = { file }, .timeout_ms = TIMEOUT_MS, .output = &text,
		.output_max = JSON_BYTES_MAX };
	json_t *value = NULL;

	if (server_user_run(user, &task) == 0 && text.length > 0)
		value = json_loadb(text.text, text.length, 0, NULL);
	free(text.text);
	return value;
}

void
parser_fix_flag(bool *flag)
{
	unsigned char byte;

	memcpy(&byte, flag, sizeof(byte));
	*flag = byte != 0;
}
