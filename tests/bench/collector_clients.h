/* Measure the cost of counting a model server's connections. */
#ifndef DROVER_BENCH_COLLECTOR_CLIENTS_H
#define DROVER_BENCH_COLLECTOR_CLIENTS_H

/* Thread CPU time per count, or NaN if it cannot be measured. */
struct clients_cost {
	double	look_us;	/* clients_count() */
	double	read_us;	/* reading /proc/net/tcp and tcp6 */
};

struct clients_cost clients_measure(int connections, int rounds);

#endif
