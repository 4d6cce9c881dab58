/* Growth of arrays that are allocated with malloc(). */
#ifndef DROVER_LIB_VEC_H
#define DROVER_LIB_VEC_H

#include <stddef.h>

/*
 * Make an array large enough for "needed" elements of "size" bytes.  "array"
 * is the address of the pointer to the elements, which may be NULL at first.
 * The capacity at least doubles when it grows, and new elements are not
 * initialized.  Returns 0, or -ENOMEM with the array unchanged.
 */
int	vec_grow(void *array, size_t *capacity, size_t needed, size_t size);

/*
 * Append a zeroed element and return it.  Returns NULL if out of memory, with
 * the array unchanged.
 */
void	*vec_push(void *array, size_t *count, size_t *capacity, size_t size);

#define vec_append(array, count, capacity) \
	vec_push((array), (count), (capacity), sizeof((*(array))[0]))

/* Call vec_grow() with the size of the array's elements. */
#define vec_reserve(array, capacity, needed) \
	vec_grow((array), (capacity), (needed), sizeof((*(array))[0]))

#endif
