#include "config/hours.h"

#include <stdio.h>

static bool
is_time(unsigned int hour, unsigned int minute)
{
	return minute < 60 && (hour < 24 || (hour == 24 && minute == 0));
}

bool
hours_read(const char *text, struct hours *hours)
{
	unsigned int from[2], to[2];
	int end = 0;

	if (sscanf(text, "%2u:%2u-%2u:%2u%n", &from[0], &from[1], &to[0],
	    &to[1], &end) != 4 || text[end] != '\0' ||
	    !is_time(from[0], from[1]) || !is_time(to[0], to[1]))
		return false;
	hours->from = (int)(60 * from[0] + from[1]);
	hours->to = (int)(60 * to[0] + to[1]);
	return hours->from != hours->to;
}

bool
hours_have(const struct hours *hours, int minute)
{
	if (hours->from < hours->to)
		return minute >= hours->from && minute < hours->to;
	return minute >= hours->from || minute < hours->to;
}
