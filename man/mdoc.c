#include "man/mdoc.h"

#include <ctype.h>
#include <stdbool.h>
#include <stdio.h>
#include <string.h>

#define TEXT_WIDTH	72

void
mdoc_argument(const char *text)
{
	int quoted = strpbrk(text, " \t\"") != NULL || text[0] == '\0';

	putchar(' ');
	if (quoted)
		putchar('"');
	if (text[0] != '\0')
		fputs("\\&", stdout);
	for (; *text != '\0'; text++) {
		if (*text == '\\')
			fputs("\\e", stdout);
		else if (*text == '"')
			fputs("\\(dq", stdout);
		else
			putchar(*text);
	}
	if (quoted)
		putchar('"');
}

void
mdoc_escaped(const char *word, size_t length)
{
	size_t i;

	for (i = 0; i < length; i++) {
		if (word[i] == '\\')
			fputs("\\e", stdout);
		else
			putchar(word[i]);
	}
}

void
mdoc_paragraph(const char *text)
{
	size_t column = 0, length;

	while (*text != '\0') {
		text += strspn(text, " ");
		length = strcspn(text, " ");
		if (length == 0)
			break;
		if (column > 0 && column + 1 + length > TEXT_WIDTH) {
			putchar('\n');
			column = 0;
		}
		if (column > 0)
			column += (size_t)printf(" ");
		else if (*text == '.' || *text == '\'')
			fputs("\\&", stdout);
		mdoc_escaped(text, length);
		column += length;
		text += length;
	}
	putchar('\n');
}

void
mdoc_sentence(const char *text)
{
	if (*text == '\0')
		return;
	if (strncmp(text, "drover", strlen("drover")) == 0) {
		mdoc_paragraph(text);
		return;
	}
	putchar(toupper((unsigned char)*text));
	/* mdoc_paragraph() would drop the space after a one-letter word. */
	if (text[1] == ' ')
		putchar(' ');
	mdoc_paragraph(text + 1);
}

void
mdoc_item(const char *macro, const char *name)
{
	printf(".It %s", macro);
	mdoc_argument(name);
}

void
mdoc_entry(const char *name, const char *help)
{
	mdoc_item("Cm", name);
	putchar('\n');
	mdoc_paragraph(help);
}

void
mdoc_lower(const char *name)
{
	for (; *name != '\0'; name++)
		putchar(tolower((unsigned char)*name));
}

static void
print_runbook(const struct mdoc_row *rows, size_t count, const char *page,
    void (*print)(const struct mdoc_row *))
{
	bool open = false;

	for (size_t i = 0; i < count; i++) {
		if (strcmp(rows[i].page, page) != 0)
			continue;
		if (!open && page[0] != '\0')
			printf(".Pp\n.Xr %s 7\n", page);
		if (!open)
			puts(".Bl -tag -width 4n -offset 2n -compact");
		open = true;
		print(&rows[i]);
	}
	if (open)
		puts(".El");
}

void
mdoc_by_runbook(const struct mdoc_row *rows, size_t count,
    void (*print)(const struct mdoc_row *))
{
	print_runbook(rows, count, "", print);
	for (size_t i = 0; i < count; i++) {
		size_t first = 0;

		while (strcmp(rows[first].page, rows[i].page) != 0)
			first++;
		if (first == i && rows[i].page[0] != '\0')
			print_runbook(rows, count, rows[i].page, print);
	}
}
