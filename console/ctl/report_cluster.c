/* Print the results of the cluster verbs init, token and transfer. */

#include "lib/json_get.h"
#include "list.h"
#include "perform.h"
#include "text.h"

#define TOKEN_BYTES	2048

void
report_invitation(const json_t *answer)
{
	const char *token = json_get_string(answer, "token");
	char id[LIST_WORD_BYTES], clean[TOKEN_BYTES];

	list_word(answer, "id", id);
	if (token == NULL) {
		fprintf(stderr, "droverctl: invitation %s was created by an "
		    "earlier request with this ID and cannot be shown again; "
		    "if it is lost, run droverctl cluster revoke %s and create "
		    "another\n", id, id);
		return;
	}
	text_clean(clean, sizeof(clean), token);
	printf("droverd join %s\n", clean);
	fflush(stdout);
	fprintf(stderr, "Run this command on the new node.  It will not be "
	    "shown again.\n"
	    "To revoke the invitation, run droverctl cluster revoke %s\n", id);
}

void
report_cluster(const json_t *answer)
{
	char text[LIST_WORD_BYTES];

	if (list_word(answer, "address", text)[0] != '\0')
		fprintf(stderr, "The cluster address is %s.  To add a node, "
		    "run droverctl cluster token\n", text);
	else
		fprintf(stderr,
		    "droverctl: the cluster is not reachable yet: %s\n",
		    list_word(answer, "problem", text));
}

void
report_leader(FILE *stream, const json_t *answer)
{
	char text[LIST_WORD_BYTES];

	fprintf(stream, "%s is the leader\n",
	    list_word(answer, "leader", text));
}
