/* The doctor's report on this node's servers, which precedes other checks. */
#include "doctor.h"
#include "text.h"

/* Return the notes of a row's server, which is added if it is not listed. */
static json_t *
get_notes(json_t *servers, const json_t *row)
{
	json_t *target = json_sprintf("%s/%s", json_get_text(row, "node"),
	    json_get_text(row, "backend")), *server;
	size_t i;

	json_array_foreach(servers, i, server)
		if (json_equal(json_object_get(server, "target"), target))
			break;
	if (i == json_array_size(servers))
		json_array_append_new(servers, json_pack("{sO s[]}", "target",
		    target, "notes"));
	json_decref(target);
	return json_object_get(json_array_get(servers, i), "notes");
}

/* These notes come from no examination, and can be about any node's router. */
static void
add_request_notes(const struct doctor *doctor, json_t *servers)
{
	struct server_note note;
	const json_t *row;
	size_t i = 0;

	while ((row = doctor_next_row(doctor, "server_notes", &i)) != NULL) {
		if (!row_is(row, "topic", "requests"))
			continue;
		text_clean(note.text, sizeof(note.text),
		    json_get_text(row, "text"));
		text_clean(note.advice, sizeof(note.advice),
		    json_get_text(row, "advice"));
		json_array_append_new(get_notes(servers, row), json_pack(
		    "{ss ss ss ss}", "topic", "requests", "notable", "yes",
		    "text", note.text, "advice", note.advice));
	}
}

json_t *
doctor_check_servers(const struct doctor *doctor)
{
	json_t *servers = json_array(), *server;
	struct note_list notes;
	size_t i;

	json_array_foreach(json_object_get(json_object_get(doctor->answers,
	    "examination"), "servers"), i, server) {
		notes.count = 0;
		note_list_add_json(&notes, json_object_get(server, "notes"));
		if (json_get_flag(server, "incomplete"))
			NOTE_SAY(note_add(&notes, "setup", false), "its "
			    "examination did not finish; run doctor again");
		if (doctor->options->place.connect == NULL) {
			doctor_check_firewall(server, &notes);
			doctor_check_shell(server, &notes);
		}
		json_array_append_new(servers, json_pack("{so so}", "target",
		    json_sprintf("%s/%s", json_get_text(server, "node"),
		    json_get_text(server, "name")), "notes",
		    note_list_to_json(&notes)));
	}
	add_request_notes(doctor, servers);
	return servers;
}

static size_t
print_notes(const json_t *server, const char *notable)
{
	size_t i, count = 0;
	json_t *note;

	json_array_foreach(json_object_get(server, "notes"), i, note) {
		if (!row_is(note, "notable", notable))
			continue;
		count++;
		printf("note: %s: %s\n", json_get_text(note, "topic"),
		    json_get_text(note, "text"));
		if (!row_is(note, "advice", ""))
			printf("    %s\n", json_get_text(note, "advice"));
	}
	return count;
}

size_t
doctor_print_servers(const json_t *servers, json_t *problems)
{
	size_t i, notable = 0;
	json_t *server, *problem;
	char name[256];

	json_array_foreach(servers, i, server) {
		text_clean(name, sizeof(name), json_get_text(server, "target"));
		printf("Server %s\n", name);
		for (size_t j = 0;
		    (problem = json_array_get(problems, j)) != NULL;) {
			if (row_is(problem, "target", name)) {
				doctor_print_problem(problem);
				json_array_remove(problems, j);
			} else {
				j++;
			}
		}
		notable += print_notes(server, "yes");
		(void)print_notes(server, "no");
		putchar('\n');
	}
	if (i > 0)
		puts("Other checks");
	return notable;
}
