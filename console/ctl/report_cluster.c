/* Print the results of the cluster verbs init, token and transfer. */
#include <string.h>

#include "list_rows.h"
#include "report.h"
#include "text.h"

#define TOKEN_BYTES	2048

void
report_invitation(const json_t *answer)
{
	const char *token = json_string_value(json_object_get(answer,
	    "token"));
	char id[LIST_WORD_BYTES], clean[TOKEN_BYTES];

	list_word(answer, "id", id);
	if (token == NULL) {
		fprintf(stderr, "droverctl: invitation %s was made by the "
		    "first request of this id, and shown then; when it is "
		    "lost, droverctl cluster revoke %s and make another\n",
		    id, id);
		return;
	}
	text_clean(clean, sizeof(clean), token);
	printf("droverd join %s\n", clean);
	fflush(stdout);
	fprintf(stderr, "Run this on the node that is to join; it is not "
	    "shown again.\ndroverctl cluster revoke %s makes it "
	    "worthless.\n", id);
}

void
report_cluster(const json_t *answer)
{
	char text[LIST_WORD_BYTES];

	if (list_word(answer, "address", text)[0] != '\0')
		fprintf(stderr, "It is reached at %s.  To add a node: "
		    "droverctl cluster token\n", text);
	else
		fprintf(stderr, "droverctl: nobody can reach it yet: %s\n",
		    list_word(answer, "problem", text));
}

void
report_leader(FILE *stream, const json_t *answer)
{
	char text[LIST_WORD_BYTES];

	fprintf(stream, "%s leads\n", list_word(answer, "leader", text));
}
