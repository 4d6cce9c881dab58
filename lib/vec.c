#include <errno.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include "lib/util.h"
#include "lib/vec.h"

#define FIRST_CAPACITY	8

int
vec_grow(void *array, size_t *capacity, size_t needed, size_t size)
{
	void *elements;
	size_t wanted;

	if (needed <= *capacity)
		return 0;
	wanted = *capacity > SIZE_MAX / 2 ? needed : *capacity * 2;
	wanted = MAX(MAX(wanted, needed), FIRST_CAPACITY);
	/* The pointer may have any type, so it is copied as bytes. */
	memcpy(&elements, array, sizeof(elements));
	if ((elements = reallocarray(elements, wanted, size)) == NULL)
		return -ENOMEM;
	memcpy(array, &elements, sizeof(elements));
	*capacity = wanted;
	return 0;
}

void *
vec_push(void *array, size_t *count, size_t *capacity, size_t size)
{
	char *elements;

	if (vec_grow(array, capacity, *count + 1, size) != 0)
		return NULL;
	memcpy(&elements, array, sizeof(elements));
	return memset(elements + (*count)++ * size, 0, size);
}
