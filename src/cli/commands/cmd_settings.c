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

static const char about[] =
    "Show or change the settings of a cluster, such as retention, logins and auditing. They are\n"
    "stored in the log, so all masters of all sites use them. Only administrators have access.\n\n"
    "  show     print the settings, as a file that 'apply' accepts\n"
    "  apply    apply a YAML file, and print the differences\n\n"
    "Use 'logship settings COMMAND --help' for the options of a command.";
static const char about_show[] =
    "Print the cluster's settings, as a file that 'logship settings apply' accepts. Settings that\n"
    "are not listed have their defaults. Masters that deviate are named in comments, or with\n"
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

struct settings_args {
    struct access_options access;
    const char *dir, *output;
    struct option_list files;
    bool with_secrets, yes, dry_run;
};

#define CLUSTER_OPTIONS(w)                                                                         \
    {.name = "dir",                                                                                \
     OPTION_IN((w).dir),                                                                           \
     .help = "DIR  directory of a local cluster created with 'logship up'"},                       \
        {.name = "user", OPTION_IN((w).access.user), .help = "NAME  kubeconfig user to use"},      \
        ACCESS_OPTIONS((w).access)

static int show_print(const struct settings_args *w, struct mp state, const char *legacy,
                      struct error *err)
{
    buf_auto struct buf shown = BUF_INIT, json = BUF_INIT, notes = BUF_INIT, text = BUF_INIT;
    settings_put_shown(mp_get(state, "settings"), legacy, w->with_secrets, &shown);
    if (strcmp(w->output, "json") == 0) {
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

static int cmd_settings_show(int argc, char **argv)
{
    static const char verb[] = "settings show";
    struct settings_args w = {.output = "yaml"};
    struct error err = {0};
    const struct option_row rows[] = {
        {.name = "output",
         OPTION_IN(w.output),
         .help = "FORMAT  output format: yaml (the default) or json"},
        {.name = "o", OPTION_IN(w.output), .help = "FORMAT  same as --output"},
        {.name = "show-secrets",
         OPTION_IN(w.with_secrets),
         .help = "also print tokens and other credentials"},
        CLUSTER_OPTIONS(w)};
    int rc = OPTIONS_PARSE(verb, about_show, rows, argc, argv, NULL);
    if (rc) return rc > 0 ? 0 : 2;
    if (strcmp(w.output, "yaml") != 0 && strcmp(w.output, "json") != 0)
        rc = error_set(&err, E_INVALID, "--output can be yaml or json, not %s", w.output);
    if (rc || access_use_local_cluster(&w.access, w.dir, &err)) return cli_fail(verb, &err) + 1;
    session_answer_auto struct session_answer state = {0};
    struct session *s = NULL;
    const char *legacy = NULL;
    rc = session_open(&w.access, SETTINGS_AGENT, &s, &err);
    if (!rc) rc = settings_call_get(s, &state, &err);
    if (!rc) rc = settings_call_get_legacy(s, &legacy, &err);
    if (!rc) rc = show_print(&w, mp_read_buf(&state.packed), legacy, &err);
    session_close(s);
    return rc ? cli_fail(verb, &err) : 0;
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

static int cmd_settings_apply(int argc, char **argv)
{
    static const char verb[] = "settings apply";
    struct settings_args w = {0};
    struct error err = {0};
    buf_auto struct buf help = BUF_INIT;
    settings_manifest_auto struct settings_manifest file = {0};
    const struct option_row rows[] = {
        {.name = "filename",
         OPTION_IN(w.files),
         .help = "FILE  the settings as YAML or JSON; - means standard input"},
        {.name = "f", OPTION_IN(w.files), .help = "FILE  same as --filename"},
        {.name = "dry-run",
         OPTION_IN(w.dry_run),
         .help = "only validate the file and print the differences"},
        {.name = "yes", OPTION_IN(w.yes), .help = "do not ask before history is dropped"},
        CLUSTER_OPTIONS(w)};
    put_apply_help(&help);
    int rc = OPTIONS_PARSE(verb, help.data, rows, argc, argv, NULL);
    const char *path = w.files.count == 1 ? w.files.items[0] : NULL;
    mem_free((void *)w.files.items);
    if (rc) return rc > 0 ? 0 : 2;
    if (!path) rc = error_set(&err, E_INVALID, "give one file with all settings: -f FILE");
    if (rc || access_use_local_cluster(&w.access, w.dir, &err)) return cli_fail(verb, &err) + 1;
    enum settings_consent consent = w.dry_run ? SETTINGS_DRY_RUN
                                    : w.yes   ? SETTINGS_CONFIRMED
                                              : SETTINGS_ASK;
    rc = settings_manifest_read(path, &file, &err);
    if (!rc) rc = settings_manifest_apply(&w.access, &file, consent, &err);
    if (!rc && !w.dry_run) rc = local_settings_note_applied(&w.access, &file, &err);
    return rc ? cli_fail(verb, &err) : 0;
}

static int cmd_settings(int argc, char **argv)
{
    struct str word = str_of(argc > 1 ? argv[1] : "");
    if (str_is(word, "show")) return cmd_settings_show(argc - 1, argv + 1);
    if (str_is(word, "apply")) return cmd_settings_apply(argc - 1, argv + 1);
    if (str_is(word, "--help") || str_is(word, "-h"))
        return options_parse("settings", about, NULL, 0, argc, argv, NULL) > 0 ? 0 : 2;
    fputs("logship settings: say 'show' or 'apply -f FILE'\nTry 'logship settings --help'.\n",
          stderr);
    return 2;
}

const struct verb verb_settings = {
    .name = "settings",
    .summary = "Show or change the cluster's settings, such as retention and logins",
    .run = cmd_settings};
