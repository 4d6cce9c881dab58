/* Format the reason why a node is up, suspect or down. */
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "cluster/suspicion_parts.h"
#include "rules/absence.h"

/* Append to the reason, truncating it if necessary. */
static void __attribute__((format(printf, 2, 3)))
say(struct suspicion_decision *decision, const char *format, ...)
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
say_witnesses(const struct suspicions *suspicions,
    const struct suspicion *node, enum witness_answer answer,
    const char *before, struct suspicion_decision *decision)
{
	bool some = false;
	int i;

	for (i = 0; i < node->asked; i++) {
		if (node->answer[i] != answer)
			continue;
		say(decision, "%s%s", some ? ", " : before,
		    suspicions->nodes[node->witness[i]].name);
		some = true;
	}
}

static void
say_silent(const struct suspicions *suspicions,
    const struct suspicion *node, int64_t now_ms,
    struct suspicion_decision *decision)
{
	say(decision, "not heard for %.1f s",
	    (double)(now_ms - node->heard_ms) / 1000);
	if (decision->state != DROVER_NODE_STATE_DOWN)
		return;
	say_witnesses(suspicions, node, WITNESS_SILENT, ", nor by ",
	    decision);
	say_witnesses(suspicions, node, WITNESS_NONE, "; no answer from ",
	    decision);
	if (node->witnesses == 0)
		say(decision, "; there is no other member to ask");
}

static void
say_heard(const struct suspicion *node, int64_t now_ms,
    struct suspicion_decision *decision)
{
	say(decision, "heard");
	if (node->state != DROVER_NODE_STATE_UNKNOWN)
		say(decision, " again after %.1f s",
		    (double)(now_ms - node->state_ms) / 1000);
}

/* A link that ended soon after its last data was closed by the peer. */
static bool
has_hung_up(const struct suspicion *node)
{
	return node->ended &&
	    node->ended_ms - node->heard_ms < PHI_ACCRUAL_PAUSE_MS / 2;
}

static void
say_cut_off(const struct suspicion *node, struct suspicion_decision *decision)
{
	const char *trouble = link_signs_trouble(&node->link);

	if (decision->cause == SUSPICION_PATH)
		say(decision, ABSENCE_CUT_OFF ": ");
	else if (decision->cause == SUSPICION_SILENT && trouble != NULL &&
	    decision->state == DROVER_NODE_STATE_DOWN && !has_hung_up(node))
		say(decision, ABSENCE_CUT_OFF ", it seems: its link %s; ",
		    trouble);
}

void
suspicion_explain(const struct suspicions *suspicions,
    const struct suspicion *node, int64_t now_ms,
    struct suspicion_decision *decision)
{
	decision->reason[0] = '\0';
	if (suspicions->tells_cut_off)
		say_cut_off(node, decision);
	switch (decision->cause) {
	case SUSPICION_HEARD:
		say_heard(node, now_ms, decision);
		break;
	case SUSPICION_SILENT:
		say_silent(suspicions, node, now_ms, decision);
		break;
	case SUSPICION_STANDSTILL:
		say(decision, "its droverd has said nothing for %.1f s, though "
		    "its machine answers",
		    (double)(now_ms - node->heard_ms) / 1000);
		break;
	case SUSPICION_PATH:
		say(decision, "only %s does not hear it", suspicions->name);
		say_witnesses(suspicions, node, WITNESS_HEARS,
		    "; heard by ", decision);
		say(decision, " %.1f s ago",
		    (double)node->heard_ago_ms / 1000);
		break;
	case SUSPICION_STOPPED:
		say(decision, "its droverd was stopped");
		break;
	}
	if (decision->state != DROVER_NODE_STATE_UP &&
	    flap_is_suppressed(&node->flap, now_ms))
		say(decision, "; it comes and goes: up once heard for %d s",
		    SUSPICION_STEADY_MS / 1000);
}
