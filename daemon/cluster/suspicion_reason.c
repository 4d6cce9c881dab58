#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "cluster/suspicion_parts.h"
#include "rules/absence.h"

/* Append to the reason, truncating it if necessary. */
static void __attribute__((format(printf, 2, 3)))
append_reason(struct suspicion_decision *decision, const char *format, ...)
{
	size_t length = strlen(decision->reason);
	va_list arguments;

	va_start(arguments, format);
	vsnprintf(decision->reason + length,
	    sizeof(decision->reason) - length, format, arguments);
	va_end(arguments);
}

/* Append the names of the witnesses that gave this response. */
static void
append_witnesses(const struct suspicions *suspicions,
    const struct suspicion *node, enum witness_answer answer,
    const char *before, struct suspicion_decision *decision)
{
	bool some = false;
	int i;

	for (i = 0; i < node->asked; i++) {
		if (node->answer[i] != answer)
			continue;
		append_reason(decision, "%s%s", some ? ", " : before,
		    suspicions->nodes[node->witness[i]].name);
		some = true;
	}
}

static void
explain_silent(const struct suspicions *suspicions,
    const struct suspicion *node, int64_t now_ms,
    struct suspicion_decision *decision)
{
	append_reason(decision, "no contact for %.1f s",
	    (double)(now_ms - node->heard_ms) / 1000);
	if (decision->state != DROVER_NODE_STATE_DOWN)
		return;
	append_witnesses(suspicions, node, WITNESS_SILENT, ", confirmed by ",
	    decision);
	append_witnesses(suspicions, node, WITNESS_NONE, "; no response from ",
	    decision);
	if (node->witnesses == 0)
		append_reason(decision, "; no other member can confirm");
}

static void
explain_heard(const struct suspicion *node, int64_t now_ms,
    struct suspicion_decision *decision)
{
	append_reason(decision, "reachable");
	if (node->state != DROVER_NODE_STATE_UNKNOWN)
		append_reason(decision, " again after %.1f s",
		    (double)(now_ms - node->state_ms) / 1000);
}

/* The peer probably closed the link if it ended soon after its last data. */
static bool
has_hung_up(const struct suspicion *node)
{
	return node->ended &&
	    node->ended_ms - node->heard_ms < PHI_ACCRUAL_PAUSE_MS / 2;
}

static void
explain_cut_off(const struct suspicion *node,
    struct suspicion_decision *decision)
{
	const char *trouble = link_signs_trouble(&node->link);

	if (decision->cause == SUSPICION_PATH)
		append_reason(decision, ABSENCE_CUT_OFF ": ");
	else if (decision->cause == SUSPICION_SILENT && trouble != NULL &&
	    decision->state == DROVER_NODE_STATE_DOWN && !has_hung_up(node))
		append_reason(decision,
		    ABSENCE_CUT_OFF ", probably: its network link %s; ",
		    trouble);
}

void
suspicion_explain(const struct suspicions *suspicions,
    const struct suspicion *node, int64_t now_ms,
    struct suspicion_decision *decision)
{
	decision->reason[0] = '\0';
	if (suspicions->tells_cut_off)
		explain_cut_off(node, decision);
	switch (decision->cause) {
	case SUSPICION_HEARD:
		explain_heard(node, now_ms, decision);
		break;
	case SUSPICION_SILENT:
		explain_silent(suspicions, node, now_ms, decision);
		break;
	case SUSPICION_STANDSTILL:
		append_reason(decision, "droverd has been silent for %.1f s, "
		    "but its machine responds",
		    (double)(now_ms - node->heard_ms) / 1000);
		break;
	case SUSPICION_PATH:
		append_reason(decision, "unreachable from %s only",
		    suspicions->name);
		append_witnesses(suspicions, node, WITNESS_HEARS,
		    "; seen by ", decision);
		break;
	case SUSPICION_STOPPED:
		append_reason(decision, "droverd was stopped");
		break;
	}
	if (decision->state != DROVER_NODE_STATE_UP &&
	    flap_is_suppressed(&node->flap, now_ms))
		append_reason(decision,
		    "; flapping, must stay reachable for %d s",
		    SUSPICION_STEADY_MS / 1000);
}
