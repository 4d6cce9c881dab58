/*
 * flight-fill DIRECTORY SECONDS NODES: write a flight log with one generated
 * state per second, and print the UNIX time at which it starts.
 */
#include <stdio.h>
#include <stdlib.h>

#include "lib/util.h"
#include "tests/unit/store/moments.h"

int
main(int argc, char **argv)
{
	struct flight_limits limits = { .bytes = 0 };
	struct flight_damage damage;
	struct flight_log *log;
	struct moments moments;
	int error = 0;

	if (argc != 4 || flight_log_open(&log, argv[1], &limits, &damage) != 0)
		return 2;
	moments_begin(&moments, 1, (uint32_t)strtoul(argv[3], NULL, 10),
	    NS_PER_S);
	moments.mild = true;
	for (long i = strtol(argv[2], NULL, 10); i > 0 && error == 0; i--)
		error = moments_append(&moments, log);
	flight_log_close(log);
	moments_end(&moments);
	printf("%lld\n", (long long)(MOMENTS_START_NS / NS_PER_S));
	return error != 0;
}
