/* Which node serves a request; see tables/resources.def. */
#ifndef DROVER_API_SCOPE_H
#define DROVER_API_SCOPE_H

enum api_scope {
	API_SCOPE_NODE, /* the receiving node; only for its own clients */
	API_SCOPE_ANY, /* the receiving node; also for forwarded requests */
	API_SCOPE_MEMBER,	/* any node with the shared state */
	API_SCOPE_LEADER
};

#endif
