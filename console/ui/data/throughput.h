/* The current rates of the whole cluster, as the overview shows them. */
#ifndef DROVER_UI_THROUGHPUT_H
#define DROVER_UI_THROUGHPUT_H

/*
 * The backends and the routers count at slightly different times, so a smaller
 * ratio between their rates is no sign of clients that bypass the routers.
 */
#define DIRECT_RATIO	1.25

struct ui_data;

struct throughput {
	double	requests;
	double	tokens;
};

/*
 * Return the routers' rates, or the backends' if the routers are idle or carry
 * only a part of the traffic.
 */
struct throughput throughput_current(const struct ui_data *data);

#endif
