/*
 * Saved settings. They are stored as ':' commands in
 * $XDG_STATE_HOME/drover/console, by default under ~/.local/state.
 */
#ifndef DROVER_UI_SETTINGS_H
#define DROVER_UI_SETTINGS_H

#include "state/ui.h"

/*
 * Load the settings, if the file exists. Invalid lines are skipped and reported
 * in the status message.
 */
void	ui_settings_load(struct ui *ui);
/* Load $XDG_CONFIG_HOME/drover/theme, by default under ~/.config. */
int	settings_load_theme(struct ui *ui);
/*
 * Build the path of the token file for a peer cluster: NAME.token, in the same
 * directory as the theme. Returns 0 or a negative errno.
 */
int	settings_token_path(char *path, size_t size, const char *cluster);
/* Save the settings. Returns 0 or a negative errno. */
int	settings_save(const struct ui *ui);

#endif
