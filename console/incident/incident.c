#include "incident.h"

#include <errno.h>
#include <fcntl.h>
#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include <zlib.h>

#include "lib/file.h"
#include "lib/str.h"
#include "lib/util.h"
#include "shm/schema.h"
#include "store/flight_files.h"
#include "store/history.h"
#include "text.h"

#define MAGIC		"drover incident 1\n"
#define PART_MAX	(16 << 20)	/* description, schema or one record */
#define BYTES_MAX	(256 << 20)	/* all records, or all tables */
#define WORK_MAX	(UINT64_C(1) << 37)	/* bytes of rows compared */
#define TIME_MAX	(INT64_C(1) << 62)

static const struct segment_schema *const schema = &segment_wide_schema;

/* Like flight_table_find(), but try a likely index first. */
static int
find_table(const struct flight_image *image, const char *name, int hint)
{
	return (uint32_t)hint < image->table_count &&
	    strcmp(image->tables[hint].name, name) == 0 ? hint :
	    flight_table_find(image, name);
}

const void *
incident_next(const struct flight_image *image, const char *name,
    const void *row)
{
	static int hint;
	int number = hint = find_table(image, name, hint);
	const struct flight_table *table = &image->tables[MAX(number, 0)];
	size_t slot = row == NULL ? 0 : 1 + ((const unsigned char *)row -
	    table->rows) / table->row_bytes;

	for (; number >= 0 && slot < table->used; slot++)
		if (flight_generation(flight_row(table, slot)) != 0)
			return flight_row(table, slot);
	return NULL;
}

bool
incident_is_edited(const struct flight_image *image, const char *name,
    uint64_t *version)
{
	const struct flight_table *table = flight_table_get(image, name, 0);
	uint64_t known = *version;

	*version = image->schema_hash + (table != NULL ? table->edits : 0);
	return *version != known;
}

static int
create_log(struct incident *incident)
{
	static const struct flight_limits limits = { .file_bytes = UINT64_MAX,
		.file_ns = INT64_MAX, .key_ns = INT64_MAX };
	const char *parent = getenv("TMPDIR");
	size_t size = segment_schema_bytes(schema);
	struct flight_damage damage;
	void *bytes;
	int error;

	if (str_build(incident->directory, sizeof(incident->directory),
	    "%s" HISTORY_INCIDENT "XXXXXX",
	    parent != NULL && parent[0] != '\0' ? parent : "/tmp") != 0)
		return -ENOTEMPTY;
	if (mkdtemp(incident->directory) == NULL)
		return -ENOTEMPTY;
	str_setf(incident->flight, sizeof(incident->flight), "%s/flight",
	    incident->directory);
	str_setf(incident->segment, sizeof(incident->segment), "%s/core.seg",
	    incident->directory);
	if ((bytes = malloc(size)) == NULL)
		return -ENOMEM;
	segment_schema_store(schema, bytes);
	if ((error = flight_image_init(&incident->image, bytes, size)) == 0 &&
	    (error = flight_log_open(&incident->log, incident->flight, &limits,
	    &damage)) == 0)
		error = flight_log_schema(incident->log, bytes, size);
	free(bytes);
	return error;
}

static void
convert_text(const struct incident *incident, const char *table,
    const char *column, const void *row, char *to, size_t size,
    const char *from, size_t width)
{
	char text[INCIDENT_TEXT_BYTES];

	str_clip(text, width + 1, from);
	if (incident->filter != NULL)
		incident->filter(table, column, row, text);
	memset(to, 0, size);
	text_clean(to, size, text);
}

/* Replace values that could overflow a calculation or an array index. */
static void
convert_number(const struct segment_column *column, void *to, const void *from)
{
	const struct segment_dictionary *words = schema->dictionaries;

	if (from != NULL)
		memcpy(to, from, column->width);
	if (column->type == DROVER_TYPE_ENUM8) {
		while (strcmp(words->name, column->dictionary) != 0)
			words++;
		if (*(uint8_t *)to >= words->word_count)
			*(uint8_t *)to = 0;
	} else if (column->type == DROVER_TYPE_F64) {
		if (from == NULL || fabs(*(double *)to) > 1e18)
			*(double *)to = NAN;
	} else if (*(int64_t *)to < -1 || *(int64_t *)to >= TIME_MAX)
		*(int64_t *)to = 0;
}

/* "source" and "seen" are the new and the previous row of the table "from". */
static void
convert_row(const struct incident *incident, const struct segment_table *table,
    const struct flight_table *from, char *row, const char *source,
    const char *seen)
{
	/* Let the filter read the columns that an older row lacks as zero. */
	_Alignas(8) char padded[DROVER_ROW_BYTES_MAX] = "";

	memcpy(padded, source, from->row_bytes);
	memcpy(row, source, sizeof(uint32_t));
	for (uint32_t i = 0; i < table->column_count; i++) {
		const struct segment_column *to = &table->columns[i];
		const struct flight_column *in = &from->columns[MIN(i,
		    from->column_count)];
		/* A constant size lets the compiler avoid most calls. */
		bool same = (in->width == 8 ?
		    memcmp(source + in->offset, seen + in->offset, 8) :
		    memcmp(source + in->offset, seen + in->offset,
		    in->width)) == 0, found;

		if (same && flight_generation((const void *)seen) != 0)
			continue;
		/* Columns are only ever appended, so the indexes match. */
		found = in->type == to->type && strcmp(in->name, to->name) == 0;
		if (to->type != DROVER_TYPE_CHAR)
			convert_number(to, row + to->offset,
			    found ? source + in->offset : NULL);
		else if (found && !same)
			convert_text(incident, table->name, to->name, padded,
			    row + to->offset, to->width, source + in->offset,
			    in->width);
	}
}

/*
 * Visit only the slots that may have changed, and mark the others in "before",
 * so that the encoder does not compare them either.
 */
static int
convert_table(struct incident *incident, uint32_t number,
    const struct flight_table *from, struct flight_table *before)
{
	struct flight_table *to = &incident->image.tables[number];
	struct flight_table *seen = &incident->seen[number];
	uint32_t first = 0, end = MAX(to->used, from->used);

	if (seen->edits != 0 && from->edits - seen->edits <= 1 &&
	    from->used == seen->used) {
		end = from->edits == seen->edits ? 0 :
		    MIN(from->edited_end, from->used);
		first = MIN(from->edited_first, end);
	}
	before->same_first = first;
	before->same_last = MAX(to->used, from->used) - end;
	seen->row_bytes = from->row_bytes;
	seen->rows_max = to->rows_max;
	if (flight_table_reserve(to, from->used) != 0 ||
	    flight_table_reserve(seen, from->used) != 0)
		return -EFBIG;
	to->used = MAX(to->used, from->used);
	incident->work += (uint64_t)to->used * to->row_bytes;
	seen->edits = from->edits;
	seen->used = from->used;
	for (uint32_t slot = first; slot < end; slot++) {
		void *row = flight_row(to, slot), *old = flight_row(seen, slot);
		void *new = slot < from->used ? flight_row(from, slot) : NULL;

		if (new != NULL && memcmp(old, new, seen->row_bytes) == 0)
			continue;
		if (new != NULL && flight_generation(new) != 0) {
			convert_row(incident, &schema->tables[number], from,
			    row, new, old);
			memcpy(old, new, seen->row_bytes);
		} else {
			memset(row, 0, to->row_bytes);
			memset(old, 0, seen->row_bytes);
		}
	}
	return 0;
}

static uint64_t
hash_event(const struct drover_event *event)
{
	return text_hash(text_hash(text_hash((uint64_t)event->time_ns,
	    event->node), event->object), event->kind);
}

#define CONVERT(name)	convert_text(incident, "event", #name, NULL,	\
	event->name, sizeof(event->name), event->name, sizeof(event->name))

/* A KEY record repeats earlier events, so search for the last one copied. */
static size_t
convert_events(struct incident *incident, const struct flight_image *source,
    struct drover_event *events)
{
	uint64_t end = source->event_count, at = end;
	struct drover_event *event = events;

	while (at > 0 && end - at < FLIGHT_EVENTS && incident->last_event !=
	    hash_event(&source->events[(at - 1) % FLIGHT_EVENTS]))
		at--;
	for (; at < end; at++, event++) {
		*event = source->events[at % FLIGHT_EVENTS];
		incident->last_event = hash_event(event);
		event->time_ns = MAX(MIN(event->time_ns, TIME_MAX), 0);
		CONVERT(node);
		CONVERT(kind);
		CONVERT(object);
		CONVERT(text);
	}
	return (size_t)(event - events);
}

static void
forget_source(struct incident *incident)
{
	for (uint32_t i = 0; i < SEGMENT_TABLES_MAX; i++)
		free(incident->seen[i].rows);
	memset(incident->seen, 0, sizeof(incident->seen));
	flight_image_clear(&incident->image);
}

int
incident_add(struct incident *incident, const struct flight_image *source)
{
	struct flight_moment moment = { .instance = 1, .version = 1,
		.wall_ns = MAX(source->moment.wall_ns, incident->to_ns) };
	int from, error = incident->log == NULL ? create_log(incident) : 0;
	struct drover_event events[FLIGHT_EVENTS];
	struct flight_image before = { .schema = NULL };
	struct flight_record *record;
	bool changed, first;

	if (error != 0 || moment.wall_ns <= 0 || moment.wall_ns > TIME_MAX)
		return error != 0 ? error : -EBADMSG;
	first = flight_log_image(incident->log) == NULL;
	if (!first)
		before = *flight_log_image(incident->log);
	if (incident->source_schema != source->schema_hash)
		forget_source(incident);
	incident->source_schema = source->schema_hash;
	for (uint32_t i = 0; i < source->table_count; i++)
		incident->work += (uint64_t)source->tables[i].capacity *
		    source->tables[i].row_bytes;
	for (uint32_t i = 0; error == 0 && i < schema->table_count; i++)
		if ((from = find_table(source, schema->tables[i].name,
		    (int)i)) >= 0)
			error = convert_table(incident, i,
			    &source->tables[from], &before.tables[i]);
	incident->bits.used = 0;
	if (error != 0 || (error = flight_encode(first ? NULL : &before,
	    &incident->image, events, convert_events(incident, source, events),
	    &incident->bits, &changed)) != 0)
		return error;
	record = flight_record_make(first ? FLIGHT_KEY : FLIGHT_STEP,
	    &moment, flight_log_step(incident->log) + 1, incident->bits.bytes,
	    incident->bits.used);
	error = record == NULL || incident->work > WORK_MAX ||
	    (incident->bytes += record->bytes) > BYTES_MAX ? -EFBIG :
	    flight_log_append(incident->log, record);
	free(record);
	incident->to_ns = moment.wall_ns;
	if (first)
		incident->from_ns = moment.wall_ns;
	return error;
}

/* Complete the temporary flight log, which has one file, and get its path. */
static void
finish_log(struct incident *incident, char path[PATH_MAX])
{
	char name[FLIGHT_NAME_BYTES];

	flight_log_close(incident->log);
	incident->log = NULL;
	flight_file_name(&(struct flight_file){ .sequence = 1,
	    .first_ms = incident->from_ns / NS_PER_MS }, name);
	str_setf(path, PATH_MAX, "%s/%s", incident->flight, name);
}

int
incident_save(struct incident *incident, const char *path)
{
	char log[PATH_MAX], *about = json_dumps(incident->about, JSON_COMPACT);
	struct flight_map map;
	gzFile file = NULL;
	int error;

	finish_log(incident, log);
	if ((error = flight_map_open(&map, log, NULL)) == 0 &&
	    (file = gzopen(path, "wxe")) == NULL)
		error = -errno;
	if (file != NULL && ((about == NULL || gzputs(file, MAGIC) < 0 ||
	    gzputs(file, about) < 0 || gzputc(file, '\n') < 0 ||
	    gzwrite(file, map.bytes, (unsigned int)map.length) <= 0) +
	    (gzclose(file) != Z_OK)) > 0) {
		error = errno != 0 ? -errno : -EIO;
		unlink(path);
	}
	if (map.bytes != NULL)
		flight_map_close(&map);
	free(about);
	return error;
}

static bool
read_part(gzFile file, void *bytes, uint64_t length)
{
	return length <= PART_MAX - sizeof(struct flight_record) &&
	    gzread(file, bytes, (unsigned int)length) == (int)length;
}

/* Unlike the flight log's reader, reject a file at its first defect. */
static int
read_file(struct incident *incident, gzFile file, void *buffer,
    struct flight_image *source)
{
	struct flight_record *record = buffer;
	struct flight_head head;
	uint64_t size = 0, total = 0;
	int error = 0;

	if (gzgets(file, buffer, sizeof(MAGIC)) == NULL ||
	    strcmp(buffer, MAGIC) != 0)
		return -ENOEXEC;
	if (gzgets(file, buffer, PART_MAX / 8) == NULL ||
	    (incident->about = json_loads(buffer, 0, NULL)) == NULL ||
	    !read_part(file, &head, sizeof(head)) ||
	    !read_part(file, buffer, (head.schema_bytes + 7ULL) / 8 * 8) ||
	    flight_image_init(source, buffer, head.schema_bytes) != 0)
		return -EBADMSG;
	for (uint32_t i = 0; i < source->table_count; i++)
		size += (uint64_t)source->tables[i].rows_max *
		    source->tables[i].row_bytes;
	while (error == 0) {
		if (!read_part(file, record, sizeof(*record)) ||
		    !read_part(file, record + 1,
		    record->bytes - sizeof(*record)) ||
		    flight_record_check(record, PART_MAX) != 0)
			return -EBADMSG;
		if (record->kind == FLIGHT_INDEX)
			break;
		/* The writer does not count the KEY records that it adds. */
		total += record->bytes;
		if (size > BYTES_MAX || total / 2 > BYTES_MAX)
			return -EFBIG;
		if ((error = flight_record_apply(source, record)) == 0)
			error = incident_add(incident, source);
	}
	if (error != 0)
		return error;
	/* Read past the end, so that zlib verifies the checksum. */
	if (incident->log == NULL || gzgetc(file) != -1)
		return -EBADMSG;
	(void)gzerror(file, &error);
	return error == Z_OK ? 0 : -EBADMSG;
}

int
incident_open(struct incident *incident, const char *path)
{
	struct flight_image source = { .schema = NULL };
	void *buffer = malloc(PART_MAX), *image = NULL;
	gzFile file = buffer == NULL ? NULL : gzopen(path, "re");
	int error = file == NULL ? -errno :
	    read_file(incident, file, buffer, &source);
	size_t length;

	if (error == 0 && (error = flight_image_bytes(flight_log_image(
	    incident->log), &image, &length)) == 0)
		error = file_replace(incident->segment, 0600,
		    &(struct file_piece){ image, length }, 1, FILE_UNSYNCED);
	gzclose(file);
	flight_image_free(&source);
	free(buffer);
	free(image);
	return error;
}

void
incident_close(struct incident *incident)
{
	char log[PATH_MAX];

	finish_log(incident, log);
	if (incident->flight[0] != '\0') {
		unlink(log);
		unlink(incident->segment);
		rmdir(incident->flight);
		rmdir(incident->directory);
	}
	forget_source(incident);
	flight_image_free(&incident->image);
	free(incident->bits.bytes);
	json_decref(incident->about);
}

const char *
incident_error(int error)
{
	switch (-error) {
	case ENOEXEC: return "not an incident file that this version can read";
	case EBADMSG: return "the file is damaged or incomplete";
	case EFBIG: return "the incident is too large; export a shorter period";
	case ENOTEMPTY: return "cannot create a directory in TMPDIR or /tmp";
	default: return strerror(-error);
	}
}
