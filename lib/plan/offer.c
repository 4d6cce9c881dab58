#include "plan/offer.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "lib/str.h"

#define OFFER_PREFIX	"offer="

void
terms_put_offer(struct row_step *step, int64_t offer)
{
	char text[sizeof(step->operand)];

	str_fmt(text, sizeof(text), OFFER_PREFIX "%" PRIx64 "%s%s",
	    (uint64_t)offer, step->operand[0] != '\0' ? " " : "",
	    step->operand);
	step_set_input(step, text, 0, 0);
}

const char *
terms_parse_offer(const char *operand, int64_t *offer)
{
	*offer = 0;
	if (!str_has_prefix(operand, OFFER_PREFIX))
		return operand;
	*offer = strtoll(operand + strlen(OFFER_PREFIX), NULL, 16);
	operand += strcspn(operand, " ");
	return operand + (*operand == ' ');
}
