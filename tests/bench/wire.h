/* Count the bytes transferred on a connection, without TCP headers. */
#ifndef DROVER_BENCH_WIRE_H
#define DROVER_BENCH_WIRE_H

#include <stdint.h>

/* Return the bytes sent and received on a TCP socket, or 0 if unknown. */
uint64_t	wire_bytes(int descriptor);

#endif
