/* Resumes the background pulls that no router is running. */
#ifndef DROVER_ROUTER_HANDLERS_PULL_H
#define DROVER_ROUTER_HANDLERS_PULL_H

extern const struct router_module pull_module;

#endif
