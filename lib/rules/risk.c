#include <string.h>

#include "rules/risk.h"

#define ONE		1000
#define POINTS_MAX	100
#define CONFIDENT_PPM	900000
/* A success rate above this bound reduces the risk, by at most 30%. */
#define TRUST_FROM_PPM	800000
#define TRUST_MOST	300

static int64_t
times(int64_t milli, int64_t factor)
{
	return milli * factor / ONE;
}

static int64_t
novelty_of(const struct risk_case *input)
{
	int64_t novelty = ONE;

	if (input->tried < RISK_NOVEL_TRIALS)
		novelty = times(novelty, 1250);
	if (input->predicted)
		novelty = times(novelty, 1500);
	if (input->voter)
		novelty = times(novelty, 1500);
	if (input->is_leader)
		novelty = times(novelty, 2000);
	if (!input->undo)
		novelty = times(novelty, 1300);
	return novelty;
}

static int64_t
state_of(const struct risk_case *input)
{
	int64_t lost = input->slots_lost;

	if (lost <= 0)
		return ONE;
	if (input->slots_needed <= 0 || lost > input->slots_needed)
		return 3 * ONE;
	return ONE + 2 * ONE * lost / input->slots_needed;
}

static int64_t
trust_of(const struct risk_case *input)
{
	int64_t above = input->lower_ppm - TRUST_FROM_PPM;

	if (above <= 0)
		return ONE;
	return ONE - TRUST_MOST * above / (1000000 - TRUST_FROM_PPM);
}

struct risk
risk_of(const struct risk_case *input)
{
	struct risk risk = { .base = input->base };

	risk.scope = input->node ? 1500 : ONE;
	risk.state = state_of(input);
	risk.novelty = novelty_of(input);
	risk.trust = trust_of(input);
	risk.points = times(times(times(times(input->base * ONE, risk.scope),
	    risk.state), risk.novelty), risk.trust) / ONE;
	if (risk.points > POINTS_MAX)
		risk.points = POINTS_MAX;
	return risk;
}

enum plan_mode
mode_of(const struct policy *policy, int64_t risk, int64_t confidence_ppm)
{
	/* A plan without risk needs no approval. */
	if (risk == 0)
		return PLAN_MODE_AUTO;
	if (risk >= policy->two_from)
		return PLAN_MODE_TWO;
	if (confidence_ppm < CONFIDENT_PPM)
		return PLAN_MODE_MANUAL;
	if (policy->stage == POLICY_AUTO && risk <= policy->auto_below)
		return PLAN_MODE_AUTO;
	if (policy->stage >= POLICY_VETO && risk <= policy->veto_below)
		return PLAN_MODE_VETO;
	return PLAN_MODE_MANUAL;
}

bool
policy_allows(const struct policy *policy, const char *strategy)
{
	size_t length = strlen(strategy);
	const char *at = policy->allow;

	if (at == NULL || at[0] == '\0')
		return true;
	while (*at != '\0') {
		at += strspn(at, " ,");
		if (strncmp(at, strategy, length) == 0 &&
		    (at[length] == '\0' || at[length] == ' ' ||
		    at[length] == ','))
			return true;
		at += strcspn(at, " ,");
	}
	return false;
}
