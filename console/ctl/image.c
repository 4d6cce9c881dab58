/* droverctl image: download a segment image and save it atomically. */
#include <string.h>
#include <unistd.h>

#include "act.h"
#include "lib/output.h"

int
act_download(struct session *session, const struct ctl_options *options,
    const char *target, FILE *sink)
{
	struct client_request request = { .method = options->call.verb->method,
		.target = target, .sink = sink };
	json_t *document;
	int status = act_ask(session, options, &request, &document);

	json_decref(document);
	return status;
}

static int
save_image(struct session *session, const struct ctl_options *options,
    const char *target, const char *path)
{
	unsigned int flags = OUTPUT_SYNC | OUTPUT_KEEP_MODE;
	struct output output;
	int status, error;

	if (!output_is_allowed(path,
	    options->call.options[VERB_OPTION_OVERWRITE] != NULL, &flags))
		return CTL_EXIT_OUTPUT;
	error = output_open(&output, path, 0666, flags);
	if (error != 0)
		return offline_complain(path, -error);
	status = act_download(session, options, target, output.file);
	if (status != 0) {
		output_abort(&output);
		return status;
	}
	error = output_commit(&output);
	return error == 0 ? 0 : offline_complain(path, -error);
}

int
act_image(struct session *session, const struct ctl_options *options,
    const char *target)
{
	const char *path = options->call.arguments[0];
	int status;

	if (strcmp(path, "-") != 0)
		return save_image(session, options, target, path);
	if (isatty(STDOUT_FILENO)) {
		fputs("droverctl: cannot write an image to a terminal; give a "
		    "file name\n", stderr);
		return CTL_EXIT_USAGE;
	}
	status = act_download(session, options, target, stdout);
	return status != 0 ? status : act_flush();
}
