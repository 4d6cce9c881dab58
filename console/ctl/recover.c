/*
 * droverctl cluster recover: make this node the only voter after a majority of
 * the voters is permanently lost. The state of its log is printed first, so
 * that the operator can pick the most up-to-date survivor.
 */

#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/random.h>
#include <unistd.h>

#include "act.h"
#include "lib/clock.h"
#include "lib/file.h"
#include "lib/str.h"
#include "perform.h"
#include "raft/log_directory.h"
#include "store/state.h"
#include "text.h"
#include "tls/authority.h"

#define NAME_BYTES	128
/* These file names must match daemon/core/state/shared_marks.c. */
#define MENDED		"state.mended"
#define EPOCH		"cluster/epoch"
/*
 * The epoch is followed by the numbers of the nodes that have performed a
 * recovery. This limit matches the one in hello.h.
 */
#define RECOVERIES_BYTES 95
#define NUMBER_BYTES	22
#define EPOCH_BYTES	(RECOVERIES_BYTES + 24)

struct recovering {
	struct offline		 offline;
	char			 directory[PATH_MAX];	/* holds the Raft log */
	uint64_t		 id;	/* Raft server ID of this node */
	/* The name of this node. */
	char			 name[CONSENSUS_ADDRESS_BYTES];
	struct consensus_report	 report;
	/* index offset of the log; -1 if unknown */
	int64_t			 base;
};

static int
report_error(int error, const struct consensus_text *diagnostic)
{
	fprintf(stderr, "droverctl: %s\n", diagnostic->text[0] != '\0' ?
	    diagnostic->text : strerror(-error));
	return error == -EBUSY ? CTL_EXIT_UNAVAILABLE : CTL_EXIT_FAILED;
}

static int
read_id(struct recovering *recovering)
{
	char path[PATH_MAX + 4], text[32];
	int error;

	str_setf(path, sizeof(path), "%s/id", recovering->directory);
	if ((error = file_read_line(path, text, sizeof(text))) != 0)
		return offline_complain(path, -error);
	recovering->id = strtoull(text, NULL, 16);
	return recovering->id != 0 ? 0 : offline_complain(path, EILSEQ);
}

/* Read the offset of the Raft indexes, which is not 0 after a restore. */
static void
read_base(struct recovering *recovering)
{
	char path[PATH_MAX];

	str_setf(path, sizeof(path), "%s/state.db",
	    recovering->offline.directory);
	if (state_log_base(path, &recovering->base) != 0)
		recovering->base = -1;
}

/* Return the last index as numbered in the audit log and the member table. */
static int64_t
last_index(const struct recovering *recovering)
{
	return (int64_t)recovering->report.last_index +
	    (recovering->base > 0 ? recovering->base : 0);
}

/* Read the log and take this node's name from its entry in the membership. */
static int
inspect_log(struct recovering *recovering)
{
	struct consensus_report *report = &recovering->report;
	struct consensus_text diagnostic = { "" };
	int error = consensus_inspect(recovering->directory, report,
	    &diagnostic);
	size_t i;

	if (error != 0)
		return report_error(error, &diagnostic);
	for (i = 0; i < report->count; i++)
		if (report->servers[i].id == recovering->id)
			str_set(recovering->name, sizeof(recovering->name),
			    report->servers[i].address);
	if (recovering->name[0] != '\0')
		return 0;
	fprintf(stderr, "droverctl: %s: this node is not a Raft member\n",
	    recovering->directory);
	return CTL_EXIT_REFUSED;
}

static const char *
log_seat_word(enum consensus_seat raft_role)
{
	static const char *const words[] = { [CONSENSUS_SEAT_NONE] = "none",
		[CONSENSUS_SEAT_SPARE] = "spare",
		[CONSENSUS_SEAT_STANDBY] = "standby",
		[CONSENSUS_SEAT_VOTER] = "voter" };

	return words[raft_role];
}

/* A survivor that has the CA key may be a better choice for recovery. */
static bool
lacks_key(const struct recovering *recovering)
{
	char certificate[PATH_MAX + 8], key[PATH_MAX + 8];

	str_setf(certificate, sizeof(certificate), "%s/ca.crt",
	    recovering->directory);
	str_setf(key, sizeof(key), "%s/ca.key", recovering->directory);
	return access(certificate, F_OK) == 0 && access(key, F_OK) != 0;
}

static void
print_log(const struct recovering *recovering)
{
	const struct consensus_report *report = &recovering->report;
	char name[NAME_BYTES];
	size_t i;

	text_clean(name, sizeof(name), recovering->name);
	printf("%s has the log up to entry %" PRId64 " of term %" PRIu64
	    "\n", name, last_index(recovering), report->last_term);
	if (recovering->base < 0)
		puts("the state database cannot be read, so the entry number "
		    "may be too low to compare with those of other nodes");
	for (i = 0; i < report->count; i++) {
		text_clean(name, sizeof(name), report->servers[i].address);
		printf("  %-8s %s\n",
		    log_seat_word(report->servers[i].raft_role), name);
	}
	if (lacks_key(recovering))
		puts("this node does not have the cluster's CA key, so no node "
		    "could join it");
}

static void
print_log_json(const struct recovering *recovering, bool recovered)
{
	const struct consensus_report *report = &recovering->report;
	json_t *servers = json_array(), *all, *base;
	size_t i;

	for (i = 0; i < report->count; i++)
		json_array_append_new(servers, json_pack("{s:s, s:s}",
		    "node", report->servers[i].address, "seat",
		    log_seat_word(report->servers[i].raft_role)));
	base = recovering->base < 0 ? json_null() :
	    json_integer(recovering->base);
	all = json_pack("{s:s, s:I, s:I, s:I, s:o, s:o, s:b, s:b}", "node",
	    recovering->name, "term", (json_int_t)report->term, "last_term",
	    (json_int_t)report->last_term, "last_index",
	    (json_int_t)last_index(recovering), "log_base", base, "servers",
	    servers, "has_key", !lacks_key(recovering), "recovered",
	    recovered);
	act_print_json(all);
}

/* Require the node's name, so that this cannot be confirmed out of habit. */
static bool
confirm_recovery(const struct recovering *recovering,
    const struct ctl_options *options)
{
	const char *typed = options->call.count > 0 ?
	    options->call.arguments[0] : NULL;
	char line[NAME_BYTES];

	fputs("Entries that never reached this node will be lost.  Recover the "
	    "surviving node\n"
	    "with the highest term, then the highest entry.  The other nodes "
	    "will discard\n"
	    "their logs when they connect to it.\n", stderr);
	if (typed == NULL && person_is_there() && person_line("To make this "
	    "node the only voter, type its name:", line, sizeof(line)))
		typed = line;
	if (typed != NULL && strcmp(typed, recovering->name) == 0)
		return true;
	fputs("droverctl: the name does not match; nothing was done\n", stderr);
	return false;
}

/*
 * Leave a note that droverd adds to the audit log at its next start. Append it
 * to any note that is still pending.
 */
static int
write_audit_note(const struct recovering *recovering)
{
	char before[256], text[512];

	offline_read(&recovering->offline, MENDED, before, sizeof(before));
	str_fmt(text, sizeof(text), "%s%slog recovered by force by %s, "
	    "from entry %" PRId64 " on\n", before, before[0] != '\0' ? "; " :
	    "", CLIP(person_name(), 128), last_index(recovering));
	return offline_write(&recovering->offline, MENDED, text);
}

/*
 * Start a new epoch, so that other nodes can distinguish the recovered history
 * from the old one. If two nodes are recovered, the later one wins. The epoch
 * is the time in milliseconds followed by 20 random bits.
 */
static int
begin_epoch(const struct recovering *recovering)
{
	char text[EPOCH_BYTES], recoveries[EPOCH_BYTES];
	char detail[TLS_DETAIL_BYTES], *more;
	uint64_t epoch, before;
	struct tls_peer node;
	uint32_t draw;

	offline_read(&recovering->offline, EPOCH, text, sizeof(text));
	if (getrandom(&draw, sizeof(draw), 0) != sizeof(draw))
		return offline_complain("cannot generate a random number",
		    errno);
	before = strtoull(text, &more, 16);
	str_set(recoveries, sizeof(recoveries), more);
	epoch = (uint64_t)clock_ms(CLOCK_REALTIME) << 20 | (draw & 0xfffff);
	/* The epoch must increase even if the clock is behind. */
	if (epoch <= before)
		epoch = before + 1;
	/* The list is optional, so omit it if it cannot be extended. */
	if (authority_node(recovering->directory, &node, detail) != 0 ||
	    strlen(recoveries) + NUMBER_BYTES > RECOVERIES_BYTES ||
	    str_extend(recoveries, sizeof(recoveries), " %" PRIu64,
	    node.identity.number) != 0)
		recoveries[0] = '\0';
	str_setf(text, sizeof(text), "%016" PRIx64 "%.*s\n", epoch,
	    RECOVERIES_BYTES, recoveries);
	return offline_write(&recovering->offline, EPOCH, text);
}

static int
recover_log(struct recovering *recovering, const struct ctl_options *options)
{
	struct consensus_text diagnostic = { "" };
	int error, status;

	if (!confirm_recovery(recovering, options))
		return CTL_EXIT_REFUSED;
	/* Write the epoch first, since it is harmless if the recovery fails. */
	status = begin_epoch(recovering);
	if (status != 0)
		return status;
	error = consensus_recover(recovering->directory, recovering->id,
	    recovering->name, &recovering->report, &diagnostic);
	return error != 0 ? report_error(error, &diagnostic) :
	    write_audit_note(recovering);
}

/* A user who gives a node name probably meant to recover, not only inspect. */
static void
report_missing_yes(const struct recovering *recovering)
{
	char name[NAME_BYTES];

	text_clean(name, sizeof(name), recovering->name);
	fprintf(stderr, "droverctl: nothing was done; add --yes to make %s the "
	    "only voter\n", name);
}

static int
run_recovery(struct recovering *recovering, const struct ctl_options *options)
{
	bool recovers = options->call.options[VERB_OPTION_YES] != NULL;
	int status = offline_become_owner(&recovering->offline);

	str_setf(recovering->directory, sizeof(recovering->directory),
	    "%s/cluster", recovering->offline.directory);
	if (status == 0)
		status = read_id(recovering);
	if (status == 0)
		status = inspect_log(recovering);
	if (status != 0)
		return status;
	read_base(recovering);
	if (!options->json)
		print_log(recovering);
	if (recovers)
		status = recover_log(recovering, options);
	else if (options->call.count > 0)
		report_missing_yes(recovering);
	if (options->json)
		print_log_json(recovering, recovers && status == 0);
	else if (recovers && status == 0)
		printf("%s is now the only voter; start droverd on it\n",
		    recovering->name);
	return status;
}

int
act_recover(const struct ctl_options *options)
{
	struct recovering recovering = { .id = 0 };
	int status = offline_open(&recovering.offline, options);

	if (status == 0)
		status = run_recovery(&recovering, options);
	offline_close(&recovering.offline);
	return status != 0 ? status : act_flush();
}
