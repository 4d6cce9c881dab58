/*
 * The notation for an array of struct call_rule.
 *
 * ALLOW(name): allow the call with any arguments.
 * ALLOW_IF(name, condition...): allow it if each of up to three conditions
 *	holds.  IS(n, value) compares argument n, BITS(n, mask, value) compares
 *	some of its bits, and IS_SELF(n) compares it with the caller's PID.
 * REFUSE(name): fail with ENOSYS, without a log message.  This is for a call
 *	that a library tries before it falls back to another one.  Such a call
 *	must have no other rule.
 */
#ifndef DROVER_PROCESS_SECCOMP_RULES_H
#define DROVER_PROCESS_SECCOMP_RULES_H

#include <sys/syscall.h>

#include "process/seccomp.h"

#define BITS(n, bits, wanted)	{ (uint32_t)(bits), wanted, n, false }
#define IS(n, wanted)		BITS(n, UINT32_MAX, wanted)
#define IS_SELF(n)		{ UINT32_MAX, 0, n, true }
#define ALLOW(name)		{ .number = __NR_##name },
#define ALLOW_IF(name, ...)	{ __NR_##name, false, { __VA_ARGS__ } },
#define REFUSE(name)		{ .number = __NR_##name, .refused = true },

#endif
