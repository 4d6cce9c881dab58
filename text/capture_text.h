/* The topics of the notes about capture, and the command to enable it. */
#ifndef DROVER_TEXT_CAPTURE_TEXT_H
#define DROVER_TEXT_CAPTURE_TEXT_H

/* Capture is on.  The note is notable if the port cannot be read. */
#define CAPTURE_TOPIC		"capture"
/* Capture is off, and would supply a fact that is missing. */
#define CAPTURE_TOPIC_OFF	"capture-off"
#define CAPTURE_COMMAND		"sudo droverctl capture on"

#endif
