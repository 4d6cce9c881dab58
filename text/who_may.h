/* Explain who has access to a file or directory. */
#ifndef DROVER_TEXT_WHO_MAY_H
#define DROVER_TEXT_WHO_MAY_H

#define WHO_MAY_BYTES	256

/*
 * Explain who has access to a path that the current user cannot open, and
 * which group to join, if any.  Returns the text buffer.
 */
const char *who_may(const char *path, char text[WHO_MAY_BYTES]);

#endif
