/* An error message, as the private tables of router.seg describe it. */
#ifndef DROVER_SHM_ERROR_FACTS_H
#define DROVER_SHM_ERROR_FACTS_H

#define ERROR_FACTS_NAME_BYTES	48

/* This is part of rows that the core reads in place, so it cannot grow. */
struct error_facts {
	/* The known error that the whole message matched, or "". */
	char	name[ERROR_FACTS_NAME_BYTES];
	/* The message without the client's data, or "" if there was none. */
	char	quotation[160];
};

#endif
