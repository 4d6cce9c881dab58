/* Test growing arrays and byte buffers. */
#include <stdlib.h>

#include "lib/buf.h"
#include "lib/vec.h"
#include "tests/unit/suite.h"

static void
appending_keeps_elements(void)
{
	size_t count = 0, capacity = 0, last = 0, growths = 0, i;
	size_t *array = NULL, *element;

	for (i = 0; i < 10000; i++) {
		element = vec_append(&array, &count, &capacity);
		CU_ASSERT_FATAL(element != NULL && *element == 0);
		*element = i;
		growths += capacity != last;
		last = capacity;
	}
	CU_ASSERT(count == 10000 && growths <= 12);
	for (i = 0; i < count; i++)
		CU_ASSERT_EQUAL(array[i], i);
	free(array);
}

static void
fixed_buffer_remembers_overflow(void)
{
	char text[24];
	struct buf buf = { .text = text, .capacity = sizeof(text) };

	buf_header(&buf, "A", "b");
	buf_chunk_size(&buf, 0x1f0);
	buf_number(&buf, 0);
	buf_hex(&buf, 10, 2);
	CU_ASSERT(!buf.failed && buf.length == 14);
	CU_ASSERT_NSTRING_EQUAL(text, "A: b\r\n1f0\r\n00a", 14);
	buf_number(&buf, UINT64_MAX);
	CU_ASSERT(buf.failed && buf.length == 14);
	buf_text(&buf, "x");
	CU_ASSERT(buf.failed);
}

static void
growing_buffer_holds_everything(void)
{
	struct buf buf = { .grows = true };
	int i;

	buf_add(&buf, NULL, 0);
	for (i = 0; i < 1000; i++)
		buf_number(&buf, UINT64_MAX);
	CU_ASSERT_FATAL(!buf.failed && buf.length == 20000);
	CU_ASSERT_NSTRING_EQUAL(buf.text + 19980, "18446744073709551615", 20);
	free(buf.text);
}

static const struct suite_test tests[] = {
	{ "appending keeps the elements", appending_keeps_elements },
	{ "a fixed buffer remembers an overflow",
	    fixed_buffer_remembers_overflow },
	{ "a growing buffer holds everything",
	    growing_buffer_holds_everything },
};

SUITE_MAIN("lib-vec", tests)
