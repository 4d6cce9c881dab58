#include "core/serving/shares.h"

static double
target_share(const struct share_user *user, double floor, double rest,
    double rates, double users)
{
	return floor + rest * (rates > 0 ? user->rate / rates : 1 / users);
}

/* Return the share that no node claims, according to their reports. */
static double
unclaimed_share(const struct share_look *look, double floor)
{
	double left = 100 - look->own.percent -
	    floor * (double)(look->nodes - look->other_count - 1);
	size_t i;

	for (i = 0; i < look->other_count; i++)
		left -= look->others[i].percent;
	return left;
}

static double
share_of_user(const struct share_look *look, double floor)
{
	double users = (double)look->other_count + 1, rates = look->own.rate;
	double target, more;
	size_t i;

	for (i = 0; i < look->other_count; i++)
		rates += look->others[i].rate;
	target = target_share(&look->own, floor, 100 - SHARE_FLOORS, rates,
	    users);
	if (target <= look->own.percent)
		return target;
	more = unclaimed_share(look, floor) / users;
	if (!look->may_raise || more <= 0)
		return look->own.percent;
	more += look->own.percent;
	return more < target ? more : target;
}

double
share_next(const struct share_look *look)
{
	double nodes = (double)look->nodes, floor = SHARE_FLOORS / nodes;

	if (look->nodes <= 1 && !look->cut_off)
		return 100;
	if (look->cut_off)
		return floor < look->own.percent ? floor : look->own.percent;
	if (look->uses)
		return share_of_user(look, floor);
	return look->other_count > 0 ? floor : 100 / nodes;
}
