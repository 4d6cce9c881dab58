/* What the core knows of the reader of one backend's port; see bypass.h. */
#ifndef DROVER_CORE_SAMPLE_SERVER_CAPTURE_H
#define DROVER_CORE_SAMPLE_SERVER_CAPTURE_H

#include <stdbool.h>

enum server_capture_state {
	/* The backend is remote, intercepted, or of another kind. */
	SERVER_CAPTURE_NONE,
	SERVER_CAPTURE_OFF,	/* root has not enabled capture */
	SERVER_CAPTURE_OPENING,
	SERVER_CAPTURE_READING,
	SERVER_CAPTURE_UNREADABLE
};

struct server_capture {
	enum server_capture_state state;
	/* Requests may recently have been missed. */
	bool			  has_gap;
	/* A clause that explains the last state, or "". */
	char			  problem[200];
};

#endif
