/* Closes idle connections and polls remote clusters. */
#ifndef DROVER_ROUTER_UPSTREAM_MODULE_H
#define DROVER_ROUTER_UPSTREAM_MODULE_H

extern const struct router_module upstream_module;

#endif
