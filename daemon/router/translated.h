/*
 * Forwards a request that must be translated to another API (translator.h).
 * Large requests are translated in the thread pool, because tens of megabytes
 * of JSON would block the loop for seconds.
 */
#ifndef DROVER_ROUTER_TRANSLATED_H
#define DROVER_ROUTER_TRANSLATED_H

struct exchange;

/* Translate and forward, or reject, a request whose ticket is filled in. */
void	translated_forward(struct exchange *exchange);

#endif
