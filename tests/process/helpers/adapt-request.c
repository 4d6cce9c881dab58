/* adapt-request HOST PATH BODY: print what the router sends to a hosted API. */
#include <err.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "translate/profile.h"
#include "translate/translator.h"

int
main(int argc, char **argv)
{
	struct translator_request request = { .model = "model" };
	struct adaptation adaptation = { .translated = true };
	struct json_writer body = { 0 };
	struct translator *translator;
	const char *target, *why;
	char *text;

	if (argc != 4)
		errx(64, "usage: adapt-request HOST PATH BODY");
	adaptation.profile = profile_of_host(argv[1]);
	request.path = argv[2];
	request.body = argv[3];
	request.length = strlen(argv[3]);
	text = translator_make(&translator, &request, &target, &why);
	if (text == NULL)
		errx(1, "cannot translate the request: %s", why);
	if (!adapt_request(&adaptation,
	    (struct json_part){ text, strlen(text) }, &body))
		errx(1, "the translation is not a JSON object");
	printf("%.*s\n", (int)body.length, body.bytes);
	json_writer_free(&body);
	translator_free(translator);
	free(text);
	return 0;
}
