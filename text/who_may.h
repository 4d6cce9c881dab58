/* Explain who has access to a file or directory. */
#ifndef DROVER_TEXT_WHO_MAY_H
#define DROVER_TEXT_WHO_MAY_H

#define WHO_MAY_BYTES	256

/*
 * Describe who may access a path that this user cannot, and how to gain access
 * if a group grants it. Returns text.
 */
const char *who_may(const char *path, char text[WHO_MAY_BYTES]);

#endif
