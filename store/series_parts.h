/* Internal definitions shared by the series_*.c files. */
#ifndef DROVER_STORE_SERIES_PARTS_H
#define DROVER_STORE_SERIES_PARTS_H

#include <limits.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "lib/util.h"
#include "store/counts_store.h"
#include "store/series.h"
#include "store/series_file.h"
#include "store/series_traffic.h"

#define SERIES_FUTURE_S	120
/* The suffix of a file that was set aside for being ahead of the clock. */
#define SERIES_PARKED	"ahead"
#define SERIES_KEY_BYTES	136
/* Limit on the number of model series and files, including the total. */
#define SERIES_MODELS_MAX	64
#define SERIES_LEAPS_MAX	2

struct series_cell {
	double		sum;
	uint32_t	samples;
	/* The latest counter value, and its time or 0. */
	double		last;
	int64_t		last_ns;
	/* The same values at the end of the previous step. */
	double		before;
	int64_t		before_ns;
};

struct series_bin {
	struct series_cell	*cells;
	size_t			 count;
	int64_t			 number;	/* current step, or 0 if none */
	int64_t			 last_ns;	/* of the latest sample */
	unsigned int		 step_s;
};

/* A series: the metrics of one object, and their RRD file. */
struct series {
	char			 key[SERIES_KEY_BYTES];	/* NODE/OBJECT */
	enum series_kind	 kind;
	const struct series_metrics *metrics;
	struct series_file	*file;		/* NULL until opened */
	struct series_bin	 bin;
	/* Index of each metric's data source, or -1. */
	int			*places;
	/* Whether each metric has ever had a value. */
	bool			*seen;
	struct waiting_row {
		time_t	 time;
		double	*values;		/* one per metric */
	}			*waiting;
	size_t			 waiting_count;
	/* Write the file when this many rows are buffered. */
	unsigned int		 due;
	int64_t			 sampled_ns;
	/* For another node's series, the local time of the last sample. */
	int64_t			 heard_ns;
	bool			 complained;
	/* The last row checked, and for how long the file has refused rows. */
	int64_t			 checked_s;
	int64_t			 blocked_s;
};

/* The metrics of a table. */
struct series_metrics {
	int			 table;		/* index in the image, or -1 */
	struct flight_column	*columns;
	bool			*counters;
	/* Whether each metric is also recorded for other nodes. */
	bool			*keys;
	size_t			 count;
	uint32_t		 name_offset;
	uint32_t		 node_offset;
	uint32_t		 sampled_offset; /* UINT32_MAX if absent */
};

enum { OF_NODE, OF_DEVICE, OF_BACKEND, OF_MODEL, OF_TABLES };

struct series_model {
	struct series	*series;	/* NULL if the slot is free */
	int64_t		 used_ns;	/* when the model last had requests */
};

/* The clock moved from one time to a much later one between two images. */
struct series_leap {
	int64_t	from_s, to_s;
};

struct series_leaps {
	/* The leaps that can still be undone, the latest first. */
	struct series_leap	list[SERIES_LEAPS_MAX];
	size_t			count;
	int64_t			reached_s;	/* the latest time recorded */
	bool			loaded;
};

/* Where the current image comes from. */
enum series_origin {
	SERIES_LIVE,
	SERIES_REPLAYED,	/* from the flight log */
	SERIES_SUPERSEDED	/* likewise, but the clock was later set back */
};

struct series_set {
	struct series_options	 options;
	char			 directory[PATH_MAX - 256];
	char			 node[64];
	/* Hash of the schema that the metric lists were built from. */
	uint64_t		 schema_hash;
	bool			 ready;
	struct series_metrics		 metrics[OF_TABLES];
	/* The key metrics of other nodes' devices and backends. */
	struct series_metrics	 remote_devices, remote_backends;
	struct series_model	 models[SERIES_MODELS_MAX];
	struct counts_store	*counts;	/* NULL until it is needed */
	struct series		**series;
	size_t			 count, capacity;
	size_t			 next;	/* where the next lookup starts */
	double			*scratch;
	uint64_t		 rows;
	int64_t			 expired_s;	/* last series_expire() check */
	int64_t			 settled_s;	/* last check for silence */
	struct series_leaps	 leaps;
	enum series_origin	 origin;
};

/* Free a series, which the caller removes from its set. */
void	series_free(struct series *series);
/* Delete the series of removed interfaces, if a check is due. */
void	series_expire(struct series_set *set, int64_t wall_ns);
int64_t	series_now_s(const struct series_set *set);
/* Report an error once, and report recovery once when error is 0 again. */
void	series_complain(const struct series_set *set, struct series *series,
	    int error);
int	series_path_of(const struct series_set *set,
	    const struct series *series, char path[PATH_MAX]);

/* Rename an unusable file out of the way, and report that. */
void	series_set_aside(const struct series_set *set, struct series *series,
	    const char *path, const char *why);

/* List the metrics of the named table.  Returns 0 or -ENOMEM. */
int	series_metrics_list(struct series_metrics *metrics,
	    const struct flight_image *image, const char *name);
void	series_metrics_free(struct series_metrics *metrics);
/* Map each metric to its data source in the series' file, if any. */
void	series_metrics_place(struct series *series,
	    const struct series_metrics *metrics);

/* Find or create a series.  Returns NULL if out of memory. */
struct series *series_find(struct series_set *set, const char *key,
	    enum series_kind kind, const struct series_metrics *metrics);
void	series_add_row(struct series_set *set, struct series *series,
	    const struct series_metrics *metrics, const unsigned char *row,
	    int64_t wall_ns);

void	series_models_add(struct series_set *set,
	    const struct flight_image *image, int64_t wall_ns);
/*
 * Check whether another file may match "pattern" in a directory that holds at
 * most "limit" of them.  If one must be deleted first, its path is stored in
 * "victim", which is otherwise empty.  That is the least recently written file,
 * provided that it was written before before_s.
 */
bool	series_models_admit(const char *directory, const char *pattern,
	    size_t limit, int64_t before_s, char victim[PATH_MAX]);

/*
 * Call before buffering the row that ends at row_s.  Parks a file that stays
 * far ahead of the clock, so that a new one is started.
 */
void	series_clock_check(struct series_set *set, struct series *series,
	    int64_t row_s);
/* Reinstate a parked file if the clock has jumped past its last update. */
void	series_clock_restore(struct series_set *set, struct series *series);
/* Do the same for a path, and return whether its file was replaced. */
bool	series_clock_unpark(const char *path, int64_t now_s);
/* Close the file of a series, because it has been replaced. */
void	series_clock_reopen(struct series *series);

/* The suffix of an unfinished copy, which the next start deletes. */
#define SERIES_PARTIAL	".part"

/* Copy a file and sync the copy.  Returns false on failure. */
bool	series_leap_copy(const char *path, const char *copy);
/* Call before adding an image.  Notes a leap of the clock, or undoes one. */
void	series_leap_check(struct series_set *set, int64_t now_s);
/* Call before updating a file.  Copies it if the update crosses a leap. */
void	series_leap_save(const struct series_set *set, const char *path,
	    int64_t last_s, int64_t update_s);

typedef void series_visitor(struct series_set *set, const char *path,
	    void *context);
/* Visit every file of the set.  The visitor may rename and delete files. */
void	series_visit_files(struct series_set *set, series_visitor *visit,
	    void *context);

/* Write all buffered rows of a series. */
int	series_write(struct series_set *set, struct series *series);

#endif
