/* Line editing and history for the prompt at the bottom of the screen. */

#include <string.h>

#include "input/input.h"
#include "lib/str.h"
#include "text.h"
#include "view/view.h"

#define CTRL(letter)	((letter) & 0x1f)

static void
insert_char(struct prompt *prompt, uint32_t code)
{
	char bytes[4];
	size_t length = utf8_encode(code, bytes);
	size_t used = strlen(prompt->text);

	if (used + length >= sizeof(prompt->text))
		return;
	memmove(prompt->text + prompt->cursor + length,
	    prompt->text + prompt->cursor, used - (size_t)prompt->cursor + 1);
	memcpy(prompt->text + prompt->cursor, bytes, length);
	prompt->cursor += (int)length;
}

static int
step_left(const struct prompt *prompt)
{
	int at = prompt->cursor;

	while (at > 0 && ((unsigned char)prompt->text[--at] & 0xc0) == 0x80)
		;
	return at;
}

static int
step_right(const struct prompt *prompt)
{
	int at = prompt->cursor;

	if (prompt->text[at] == '\0')
		return at;
	while (((unsigned char)prompt->text[++at] & 0xc0) == 0x80)
		;
	return at;
}

static void
delete_range(struct prompt *prompt, int from, int to)
{
	memmove(prompt->text + from, prompt->text + to,
	    strlen(prompt->text + to) + 1);
	prompt->cursor = from;
}

static int
word_start(const struct prompt *prompt)
{
	int at = prompt->cursor;

	while (at > 0 && prompt->text[at - 1] == ' ')
		at--;
	while (at > 0 && prompt->text[at - 1] != ' ')
		at--;
	return at;
}

static void
recall_history(struct prompt *prompt, int step)
{
	int at = prompt->history_at + step;

	if (prompt->mode != PROMPT_COMMAND || at < 0 ||
	    at > prompt->history_count)
		return;
	prompt->history_at = at;
	str_set(prompt->text, sizeof(prompt->text),
	    at < prompt->history_count ? prompt->history[at] : "");
	prompt->cursor = (int)strlen(prompt->text);
}

static void
add_history(struct prompt *prompt)
{
	int last = prompt->history_count - 1;

	if (prompt->text[0] == '\0' || (last >= 0 &&
	    strcmp(prompt->history[last], prompt->text) == 0))
		return;
	if (prompt->history_count == UI_HISTORY)
		memmove(prompt->history, prompt->history + 1,
		    sizeof(prompt->history[0]) *
		    (size_t)--prompt->history_count);
	memcpy(prompt->history[prompt->history_count++], prompt->text,
	    sizeof(prompt->text));
}

static void
cancel_prompt(struct ui *ui)
{
	enum prompt_mode mode = ui->prompt.mode;

	ui->prompt.mode = PROMPT_NONE;
	if (mode >= PROMPT_REASON)
		flow_escape(ui);
}

static void
submit_prompt(struct ui *ui, const struct ui_data *data)
{
	struct prompt *prompt = &ui->prompt;
	enum prompt_mode mode = prompt->mode;
	char line[UI_LINE_BYTES];

	prompt->mode = PROMPT_NONE;
	if (mode == PROMPT_COMMAND) {
		add_history(prompt);
		command_run(ui, prompt->text);
		verb_line_expand_all(ui, data);
	} else if (mode >= PROMPT_REASON) {
		/* Copy the text, because the flow may open another prompt. */
		memcpy(line, prompt->text, sizeof(line));
		flow_typed(ui, line);
	} else if (mode == PROMPT_TIME) {
		str_set(ui->want_path, sizeof(ui->want_path), prompt->text);
		ui->want |= prompt->text[0] != '\0' ? WANT_TIME : 0;
	} else if (mode == PROMPT_FILTER) {
		memcpy(ui->filter[ui->screen], prompt->text,
		    sizeof(prompt->text));
	} else {
		memcpy(ui->search, prompt->text, sizeof(prompt->text));
		if (ui->search[0] != '\0')
			view_search(ui, data, true);
	}
}

void
prompt_key(struct ui *ui, const struct ui_data *data, uint32_t code)
{
	struct prompt *prompt = &ui->prompt;

	ui->message.text[0] = '\0';
	switch (code) {
	case '\r':
		submit_prompt(ui, data);
		break;
	case 27:
	case CTRL('C'):
		cancel_prompt(ui);
		break;
	case KEY_CODE_BACKSPACE:
		/*
		 * An extra backspace closes the prompt, but never cancels an
		 * action.
		 */
		if (prompt->text[0] == '\0' && prompt->mode < PROMPT_REASON)
			cancel_prompt(ui);
		delete_range(prompt, step_left(prompt), prompt->cursor);
		break;
	case KEY_CODE_DELETE:
		delete_range(prompt, prompt->cursor, step_right(prompt));
		break;
	case CTRL('U'):
		delete_range(prompt, 0, prompt->cursor);
		break;
	case CTRL('W'):
		delete_range(prompt, word_start(prompt), prompt->cursor);
		break;
	case KEY_CODE_LEFT:
		prompt->cursor = step_left(prompt);
		break;
	case KEY_CODE_RIGHT:
		prompt->cursor = step_right(prompt);
		break;
	case KEY_CODE_HOME:
	case CTRL('A'):
		prompt->cursor = 0;
		break;
	case KEY_CODE_END:
	case CTRL('E'):
		prompt->cursor = (int)strlen(prompt->text);
		break;
	case KEY_CODE_UP:
	case KEY_CODE_DOWN:
		recall_history(prompt, code == KEY_CODE_UP ? -1 : 1);
		break;
	case '\t':
		if (prompt->mode == PROMPT_COMMAND)
			command_complete(ui, data, prompt->text,
			    sizeof(prompt->text));
		prompt->cursor = (int)strlen(prompt->text);
		break;
	default:
		if (code >= ' ' && code != 0x7f && code < KEY_CODE_UP)
			insert_char(prompt, code);
		if (prompt->mode == PROMPT_COMMAND)
			command_suggest(ui, data, prompt->text);
	}
}
