/* The check of droverctl doctor for routers that hold their core's key. */
#ifndef DROVER_CTL_DOCTOR_ROUTER_KEY_H
#define DROVER_CTL_DOCTOR_ROUTER_KEY_H

#include <stdbool.h>

#include <jansson.h>

struct router_key_problem {
	char	summary[512];
	char	fix[512];
};

/*
 * Return true, and describe the problem, if the cluster port accepts the key of
 * a router.  answers holds the responses for "nodes" and "cluster/status".
 */
bool	router_key_find_problem(const json_t *answers,
	    struct router_key_problem *problem);

#endif
