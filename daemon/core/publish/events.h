/* Event kinds, generated from tables/events.def. */
#ifndef DROVER_CORE_EVENTS_H
#define DROVER_CORE_EVENTS_H

#include <drover/enums.h>

enum event_id {
#define EVENT(NAME, kind, severity, page, help)	EVENT_##NAME,
#include <drover/tables/events.def>
#undef EVENT
	EVENTS
};

struct event_kind {
	const char		*kind;
	const char		*page;
	enum drover_severity	 severity;
};

const struct event_kind	*event_kind(enum event_id id);

/*
 * A receiver of events. object is a name such as "nic/eth0" or
 * "backend/ollama", and text is one human-readable line.  The receiver copies
 * both.
 */
struct event_sink {
	void	(*emit)(void *context, enum event_id id, const char *object,
		    const char *text);
	void	*context;
	/* Like emit, but with the severity of a fault.  This may be NULL. */
	void	(*emit_graded)(void *context, enum event_id id,
		    enum drover_severity severity, const char *object,
		    const char *text);
};

void	event_emit(const struct event_sink *sink, enum event_id id,
	    const char *object, const char *format, ...)
	    __attribute__((format(printf, 4, 5)));

#endif
