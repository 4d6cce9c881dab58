#include "router/protocol/cache_result.h"

const char *const cache_words[CACHE_RESULTS] = {
	[CACHE_OFF] = "",
	[CACHE_HIT] = "hit",
	[CACHE_MISS] = "miss",
	[CACHE_BYPASS] = "bypass",
};
