/* `logship capsule` writes the history of one namespace over a period to a file that can be shared with other
 * people. */
#include "cli/commands/commands.h"

#include "base/files.h"
#include "cli/commands/fork_source.h"
#include "cli/fork/report.h"
#include "history/sandbox/capsule/mask.h"
#include "proto/scalar/timefmt.h"

#include <inttypes.h>
#include <stdio.h>

static const char about[] =
    "Export one namespace and a period of its history to a single file, called a capsule.\n"
    "Others can open the capsule with 'logship fork --from FILE' and use 'kubectl past' on it.\n\n"
    "  logship capsule -n shop --since 3h --out shop.capsule\n\n"
    "The capsule contains the objects that you currently have permission to list, except\n"
    "Secrets. User names, groups, client addresses and recognizable credentials are replaced\n"
    "with placeholders such as person-1. Anything that is not recognized stays in the file, so\n"
    "check it with grep and use --mask to hide more. For the exact rules, see\n"
    "docs/reference/capsule-masking.md.";

static int capsule_check_args(const struct fork_request *w, const char *path,
                              const struct option_list *words, struct error *err)
{
    if (!w->ns) return error_set(err, E_INVALID, "a capsule is of one namespace: name it with -n");
    if (files_exists(path))
        return error_set(err, E_EXISTS, "%s exists, and nothing is overwritten", path);
    for (size_t i = 0; i < words->count; i++)
        if (strlen(words->items[i]) < STAND_IN_WORD_MIN ||
            strlen(words->items[i]) > STAND_IN_WORD_MAX)
            return error_set(err, E_INVALID, "a text of --mask has %d to %d bytes",
                             STAND_IN_WORD_MIN, STAND_IN_WORD_MAX);
    return 0;
}

static void capsule_tell(const struct capsule *c, const unsigned counts[STAND_IN_CLASSES],
                         const char *path, size_t bytes)
{
    char from[TIME_TEXT], until[TIME_TEXT];
    buf_auto struct buf hidden = BUF_INIT;
    time_format_s(c->head.from_ms / 1000, from);
    time_format_s(c->head.until_ms / 1000, until);
    capsule_put_hidden(&c->head, &hidden);
    printf("wrote %s (%zu KiB): the namespace %s from %s to %s, with %" PRIu64 " changes\n"
           "Masked: %u people, %u groups, %u programs, %u addresses, %u credentials, %u texts of "
           "--mask. "
           "Secrets are left out.\n%s%s"
           "Other personal data may be left: docs/reference/capsule-masking.md says what is not "
           "masked.\n"
           "open:  logship fork --from %s --dir /tmp/fork\n",
           path, (bytes + 1023) / 1024, c->head.ns, from, until, c->revision - c->state->revision,
           counts[STAND_IN_PERSON], counts[STAND_IN_GROUP], counts[STAND_IN_PROGRAM],
           counts[STAND_IN_ADDRESS], counts[STAND_IN_CREDENTIAL], counts[STAND_IN_WORD],
           hidden.len ? hidden.data : "",
           c->head.cut ? "It begins later than was asked for: the older past is not kept.\n" : "",
           path);
}

static int capsule_make(const struct fork_request *w, const char *path,
                        const struct option_list *words, struct error *err)
{
    struct capsule *plain;
    unsigned counts[STAND_IN_CLASSES];
    buf_auto struct buf file = BUF_INIT;
    int rc = capsule_check_args(w, path, words, err);
    if (!rc) rc = fork_source_extract(w, &plain, err);
    if (rc) return rc;
    struct capsule *masked = capsule_mask(plain, words->items, counts);
    capsule_free(plain);
    capsule_write(masked, &file);
    rc = files_replace(path, file.data, file.len, 0600, true, err);
    if (!rc) capsule_tell(masked, counts, path, file.len);
    capsule_free(masked);
    return rc;
}

static int cmd_capsule(int argc, char **argv)
{
    static struct option_list words;
    struct fork_request w = {0};
    const char *path = NULL;
    const struct option_row rows[] = {
        NAMESPACE_OPTIONS(w, "NAME  namespace to export"),
        {.name = "since",
         OPTION_IN(w.since),
         .help = "TIME  start of the period, such as 3h (ago), 03:12, or a revision",
         .required = true},
        {.name = "until", OPTION_IN(w.until), .help = "TIME  end of the period (default: now)"},
        {.name = "out",
         OPTION_IN(path),
         .help = "FILE  capsule file to write; must not exist yet",
         .required = true},
        {.name = "mask",
         OPTION_IN(words),
         .help = "TEXT  also mask this text wherever it appears as a whole word; may be repeated"},
        {.name = "from",
         OPTION_IN(w.from),
         .help = "DIR  read from a local cluster, a master's data directory, or a backup (default: "
                 "query the cluster in the kubeconfig)"},
        ACCESS_OPTIONS(w.access),
    };
    int rc = OPTIONS_PARSE("capsule", about, rows, argc, argv, NULL);
    if (rc) return rc > 0 ? 0 : 2;
    struct error err = {0};
    return capsule_make(&w, path, &words, &err) ? cli_fail("capsule", &err) : 0;
}

const struct verb verb_capsule = {
    .name = "capsule",
    .summary = "Export a namespace and its recent history to a file, with personal data masked",
    .run = cmd_capsule};
