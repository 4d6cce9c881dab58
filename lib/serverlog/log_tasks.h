/* The recent tasks of llama-server, which is also a newer Ollama's runner. */
#ifndef DROVER_SERVERLOG_LOG_TASKS_H
#define DROVER_SERVERLOG_LOG_TASKS_H

#include "serverlog/log_event.h"

/* A further task replaces the oldest one. */
#define LOG_TASKS_MAX	256

/* The lines of a file get the time of their reading, so many have the same. */
struct log_moment {
	int64_t		ms;	/* UNIX time */
	uint64_t	line;	/* counts from 1; 0 means never */
};

struct log_task {
	int64_t			 id;
	struct log_moment	 start, end;
	int64_t			 seen_ms;	/* its latest line */
	enum report_outcome	 result;
	const struct known_error *error;
	double			 prompt_tokens, read_tokens, output_tokens;
	double			 prompt_ms, generation_ms;
	double			 sent_tokens, context_tokens; /* if rejected */
	/* The progress that the task has logged while running. */
	struct log_progress {
		double	cached, read, written, context;	/* tokens */
		double	read_share, writing_ms, speed;
	}			 progress;
	/* Its last lines may be lost.  Any further line disproves that. */
	bool			 may_have_ended;
	/* A runner, which may be its own, has been idle since its last line. */
	bool			 precedes_idle;
	bool			 is_concurrent;
	bool			 is_child;	/* of another task's request */
};

/* Zero it before use.  Each function invalidates pointers to its tasks. */
struct log_tasks {
	size_t		count;
	int64_t		previous;	/* see LOG_TASK_PREVIOUS */
	int64_t		ended;		/* the task that has ended last */
	struct log_task	list[LOG_TASKS_MAX];	/* oldest first */
};

/* Apply an event that names a task.  Returns that task if it has just ended. */
struct log_task *log_tasks_apply(struct log_tasks *tasks,
	    const struct log_event *event, struct log_moment now);
/* Return the running task to which such an event would apply, or NULL. */
struct log_task *log_tasks_find(struct log_tasks *tasks, int64_t id,
	    enum log_event_kind kind);
/* Return the logged time of a task's prompt and output, or 0. */
double	log_tasks_get_work_ms(const struct log_task *task);
bool	log_tasks_is_running(const struct log_task *task, int64_t now_ms);
void	log_tasks_note_idle(struct log_tasks *tasks);
/* Copy the identity and the progress of a running task to a record. */
void	log_tasks_describe(const struct log_task *task,
	    struct request_report *record);
void	log_tasks_remove(struct log_tasks *tasks, struct log_task *task);
/* Copy a task's figures to a record, and remove the task. */
void	log_tasks_move(struct log_tasks *tasks, struct log_task *task,
	    struct request_report *record);

#endif
