/* `logship settings` shows and changes the settings that all masters of a cluster share. */
#include "cli/commands/commands.h"

#include "base/mem.h"
#include "base/printable.h"
#include "proto/codec/json.h"
#include "proto/codec/json_indent.h"
#include "proto/codec/yaml_write.h"
#include "setup/local/local_settings.h"
#include "setup/settings/settings_call.h"
#include "setup/settings/settings_text.h"

#include <stdio.h>

const char about_settings[] =
    "Show or change the settings of a cluster, such as retention, logins and auditing. They are\n"
    "stored in the log, so all masters of all sites use them. Only administrators have access.";
static const char about_show[] =
    "Print the cluster's settings, as a file that 'logship settings apply' accepts. Settings that\n"
    "are not listed have their defaults. Masters that differ are named in comments, or with\n"
    "-o json on standard error. Secret values appear as " SETTING_HIDDEN
    ", which 'apply' leaves unchanged.";
static const char about_apply[] =
    "Apply a settings file, print the differences, and wait until the masters use it. A change\n"
    "that drops history asks first. The keys are named after the options of 'logship master':\n\n"
    "    keep-past: 30d,people=5y\n"
    "    authentication-config-file: logins.yaml    # relative to this file\n\n"
    "A setting returns to its default if it is null, or if an earlier file set it and this one\n"
    "does not. Settings that were adopted from the masters' options stay unless the file sets "
    "them.\n\n"
    "Keys (* needs a restart of the masters):";

static int show_print(enum cli_output output, bool with_secrets, struct mp state,
                      const char *legacy, struct error *err)
{
    buf_auto struct buf shown = BUF_INIT, json = BUF_INIT, notes = BUF_INIT, text = BUF_INIT;
    settings_put_shown(mp_get(state, "settings"), legacy, with_secrets, &shown);
    if (output == OUTPUT_JSON) {
        settings_put_notes(state, "", &notes);
        json_write(mp_read_buf(&shown), &json);
        json_indent(&(struct json_indent){0}, buf_str(&json), &text);
        printable_escape(&text, 0, PRINTABLE_JSON);
        buf_putc(&text, '\n');
    } else {
        settings_put_notes(state, "# ", &text);
        if (yaml_write(mp_read_buf(&shown), &text))
            return error_set(err, E_INVALID, "a setting is not UTF-8");
    }
    if (notes.len) fputs(notes.data, stderr);
    /* Applying a truncated file would reset the settings that it lacks. */
    if (fputs(text.data, stdout) < 0 || fflush(stdout))
        return error_set(err, E_IO, "the output could not be written");
    return 0;
}

int cmd_settings_show(struct invocation *c, struct error *err)
{
    session_answer_auto struct session_answer state = {0};
    const char *legacy = NULL;
    bool with_secrets = false;
    const struct option_row rows[] = {{.name = "show-secrets",
                                       OPTION_IN(with_secrets),
                                       .help = "also print tokens and other credentials"}};
    int rc = CLI_PARSE(c, about_show, rows);
    if (!rc) rc = cli_connect(c, err);
    if (!rc) rc = settings_call_get(c->session, &state, err);
    if (!rc) rc = settings_call_get_legacy(c->session, &legacy, err);
    return rc ? rc : show_print(c->output, with_secrets, mp_read_buf(&state.packed), legacy, err);
}

static void put_apply_help(struct buf *out)
{
    buf_puts(out, about_apply);
    for (enum setting which = 0; which < SETTING_COUNT; which++) {
        const struct setting_row *row = &setting_rows[which];
        buf_printf(out, "%s%s%s%s,", which % 3 ? " " : "\n    ", row->name,
                   row->traits & SETTING_IS_FILE ? "[-file]" : "",
                   row->traits & SETTING_NEEDS_RESTART ? "*" : "");
    }
    buf_puts(out, " " LEGACY_KEY);
}

int cmd_settings_apply(struct invocation *c, struct error *err)
{
    buf_auto struct buf help = BUF_INIT;
    settings_manifest_auto struct settings_manifest file = {0};
    struct option_list files = {0};
    bool dry_run = false;
    const struct option_row rows[] = {
        {.name = "filename",
         .letter = 'f',
         OPTION_IN(files),
         .help = "FILE  the settings as YAML or JSON; - means standard input"},
        {.name = "dry-run",
         OPTION_IN(dry_run),
         .help = "only validate the file and print the differences"}};
    put_apply_help(&help);
    int rc = CLI_PARSE(c, help.data, rows);
    const char *path = files.count == 1 ? files.items[0] : NULL;
    mem_free((void *)files.items);
    if (rc) return rc;
    if (!path) return cli_usage(c, "specify one file with all settings: -f FILE");
    enum settings_consent consent = dry_run  ? SETTINGS_DRY_RUN
                                    : c->yes ? SETTINGS_CONFIRMED
                                             : SETTINGS_ASK;
    rc = settings_manifest_read(path, &file, err);
    if (!rc) rc = settings_manifest_apply(&c->access, &file, consent, err);
    return rc || dry_run ? rc : local_settings_note_applied(&c->access, &file, err);
}
