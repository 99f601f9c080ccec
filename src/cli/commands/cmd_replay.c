/* `logship replay` shows or serves the state of the cluster at an earlier revision. */
#include "cli/commands/commands.h"

#include "base/digest.h"
#include "base/mem.h"
#include "base/str.h"
#include "cli/commands/log_source.h"
#include "cli/commands/replay_server.h"
#include "cli/past/text/local_time.h"
#include "history/replay/replay.h"
#include "proto/record/record.h"

#include <inttypes.h>
#include <stdio.h>

static const char about[] =
    "Shows the cluster as it was at a revision or a time: how many objects of each kind there\n"
    "were and the digest of the state. With --serve it also serves that state as a read-only API:\n"
    "  kubectl --server http://ADDR get pods -A\n"
    "Whoever reaches that address is its administrator, so it must be a loopback one. With --ca,\n"
    "--cert and --key of a master, clients log in as at the masters, and read what they may read\n"
    "now.";

struct replay_args {
    const char *dir, *master, *until;
    struct replay_serving serve;
    bool digest;
};

static int replay_show(struct replay *r, struct store *s, const struct replay_args *w,
                       struct error *err)
{
    struct world *world = replay_world(r);
    char hex[DIGEST_HEX];
    digest_hex(&world->digest, hex);
    if (w->digest) {
        buf_auto struct buf json = BUF_INIT;
        record_write_json(
            &json, RECORD(FIELD_UINT("revision", world->revision), FIELD_TEXT("digest", hex)));
        puts(json.data);
        fflush(stdout);
    }
    if (w->serve.address) return replay_serve(world, s, &w->serve, err);
    if (w->digest) return 0;
    printf("revision %" PRIu64 ", entry %" PRIu64 ", digest %s\n", world->revision, world->index,
           hex);
    for (unsigned i = 0; i < kind_count(); i++)
        if (world_count(world, kind_at(i)))
            printf("  %-28s %zu\n", kind_at(i)->key, world_count(world, kind_at(i)));
    return 0;
}

static int replay_run(const struct replay_args *w, struct error *err)
{
    struct store *s;
    /* The replay is never closed, because the process is about to exit and freeing a large state takes time. */
    static struct replay *r;
    int rc = w->serve.address ? replay_serving_check(&w->serve, err) : 0;
    if (!rc) rc = log_source_open_replay(w->dir, w->master, w->until, &s, err);
    if (rc) return rc;
    rc = log_source_replay(&r, s, w->until, err);
    if (!rc) rc = replay_show(r, s, w, err);
    store_close(s);
    return rc;
}

static int cmd_replay(int argc, char **argv)
{
    struct replay_args w = {0};
    const struct option_row rows[] = {
        {.name = "dir",
         OPTION_IN(w.dir),
         .help = "DIR  directory of a cluster or of one master",
         .required = true},
        {.name = "master",
         OPTION_IN(w.master),
         .help = "NAME  read the log of this master, such as m1 (default: the longest log)"},
        {.name = "until",
         OPTION_IN(w.until),
         .help = "REV  a revision, or a time as 2026-01-31T03:12:00Z (default: the end)"},
        {.name = "digest",
         OPTION_IN(w.digest),
         .help = "print only {\"revision\":N,\"digest\":\"...\"}"},
        {.name = "serve",
         OPTION_IN(w.serve.address),
         .help = "ADDR  serve the API there, such as 127.0.0.1:8001"},
        {.name = "ca",
         OPTION_IN(w.serve.ca),
         .help = "FILE  with --serve: certificate of the cluster's CA"},
        {.name = "cert",
         OPTION_IN(w.serve.cert),
         .help = "FILE  with --serve: certificate to serve with"},
        {.name = "key", OPTION_IN(w.serve.key), .help = "FILE  with --serve: its private key"},
        {.name = "tokens",
         OPTION_IN(w.serve.tokens),
         .help = "FILE  with --serve: API tokens, as masters have"},
        {.name = "account-key",
         OPTION_IN(w.serve.account_key),
         .help = "FILE  with --serve: RSA key of service accounts' tokens, as masters have"},
    };
    int rc = OPTIONS_PARSE("replay", about, rows, argc, argv, NULL);
    if (rc) return rc > 0 ? 0 : 2;
    struct error err = {0};
    note_utc("replay", "until", w.until);
    return replay_run(&w, &err) ? cli_fail("replay", &err) : 0;
}

const struct verb verb_replay = {.name = "replay",
                                 .summary = "shows the cluster as it was at a revision or a time",
                                 .run = cmd_replay};
