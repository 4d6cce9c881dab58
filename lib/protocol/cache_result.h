/* How the cache handled a request; the values of the Drover-Cache header. */
#ifndef DROVER_PROTOCOL_CACHE_RESULT_H
#define DROVER_PROTOCOL_CACHE_RESULT_H

enum cache_result {
	CACHE_OFF,
	CACHE_HIT,
	CACHE_MISS,
	CACHE_BYPASS,		/* not cacheable */
	CACHE_RESULTS
};
static const char *const cache_words[CACHE_RESULTS] = {
	[CACHE_OFF] = "",
	[CACHE_HIT] = "hit",
	[CACHE_MISS] = "miss",
	[CACHE_BYPASS] = "bypass",
};

#endif
