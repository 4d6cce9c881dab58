#include "lib/util.h"
#include "text/fault_text.h"

#define WORD(dictionary, NAME, value, text)	[value] = text,

const char *
severity_word(int64_t severity)
{
	static const char *const words[] = {
		DROVER_DICTIONARY_SEVERITY(WORD)
	};

	return severity >= 0 && severity < (int64_t)(ARRAY_SIZE(words)) ?
	    words[severity] : "?";
}
