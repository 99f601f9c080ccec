/* `logship verify` checks the data of masters for damage and tampering. */
#include "cli/commands/commands.h"

#include "base/mem.h"
#include "history/replay/log_source.h"
#include "history/verify/data/verify.h"
#include "net/tls/signature.h"
#include "terminal/local_time.h"

#include <stdio.h>
#include <unistd.h>

static const char about[] =
    "Verify all data of one master, of every master in a cluster, or of a backup. The command\n"
    "checks the checksums and the log's hash chain, and that replaying the log produces the\n"
    "states saved in the keyframes (snapshots). It then compares the masters with each other.\n"
    "The masters may be running. The exit status is 1 if any data is damaged or was altered.\n\n"
    "Anyone who can write the files of all masters can also rewrite history. To detect that,\n"
    "sign the head of the hash chain regularly and store the signed heads elsewhere:\n\n"
    "  openssl genpkey -algorithm ed25519 -out audit.key\n"
    "  openssl pkey -in audit.key -pubout -out audit.pub\n"
    "  logship verify --sign audit.key >> heads                # run periodically\n"
    "  logship verify --anchor heads --public-key audit.pub    # check for altered history\n\n"
    "Without --dir, --sign and --anchor query a running master, chosen by --server or by the\n"
    "kubeconfig as in kubectl.";

struct verify_args {
    const char *dir, *master, *sign, *anchor, *public_key, *since, *until;
    bool export;
    struct access_options access;
};

/* Verifies DIR if it is a master's data directory, and otherwise each master's directory in it. Returns how many
 * directories were verified. */
static size_t verify_all(const struct verify_args *w, FILE *to, struct verified found[MASTER_IDS])
{
    size_t n = 0;
    mem_auto char *own = mem_printf("%s/identity", w->dir);
    if (access(own, F_OK) == 0) {
        verify_directory(w->dir, to, &found[0]);
        return 1;
    }
    for (unsigned k = 1; k <= MASTER_IDS; k++) {
        mem_auto char *name = mem_printf("m%u", k);
        mem_auto char *path = mem_printf("%s/%s", w->dir, name);
        if ((w->master && strcmp(w->master, name) != 0) || access(path, F_OK) != 0) continue;
        verify_directory(path, to, &found[n++]);
    }
    return n;
}

static struct verified *furthest(struct verified *found, size_t n)
{
    struct verified *best = found;
    for (struct verified *v = found; v < found + n; v++)
        if (v->head.term > best->head.term ||
            (v->head.term == best->head.term && v->head.entry > best->head.entry))
            best = v;
    return best;
}

/* Verifies the files in --dir. `out` receives the JSON object that --sign signs. */
static int verify_files(const struct verify_args *w, const struct anchors *anchors, FILE *to,
                        struct buf *out, struct error *err)
{
    struct verified found[MASTER_IDS];
    size_t n = verify_all(w, to, found);
    if (!n)
        return error_set(err, E_NOTFOUND, "%s has no %s%s", w->dir,
                         w->master ? "master " : "data of a master", w->master ? w->master : "");
    int rc = verify_masters(found, n, to) ? E_CORRUPT : 0;
    if (anchors->count && !verify_anchors(anchors, found, n, to)) rc = E_CORRUPT;
    for (size_t i = 0; i < n; i++)
        if (found[i].damaged) rc = E_CORRUPT;
    const struct verified *best = furthest(found, n);
    if (!rc && w->sign && !best->head.entry)
        rc = error_set(err, E_NOTFOUND, "the log is empty");
    else if (!rc && w->export)
        rc = verify_export(best->store, w->since, w->until, &best->head, out, err);
    else if (!rc)
        head_write(&best->head, out);
    for (size_t i = 0; i < n; i++) verify_close(&found[i]);
    return rc;
}

static int verify_sign(const struct signature_key *key, struct str object, struct error *err)
{
    buf_auto struct buf line = BUF_INIT;
    int rc = anchor_write(object, key, &line, err);
    if (!rc && (fwrite(line.data, 1, line.len, stdout) != line.len || fflush(stdout)))
        rc = error_set(err, E_IO, "the signed head cannot be written");
    return rc;
}

static int verify_run(const struct verify_args *w, struct error *err)
{
    struct anchors anchors = {0};
    struct signature_key *key = NULL;
    struct chain_head head;
    buf_auto struct buf object = BUF_INIT;
    FILE *to = w->sign ? stderr : stdout;
    int rc = w->sign ? signature_key_load_private(&key, w->sign, err) : 0;
    if (!rc && w->anchor) rc = anchors_load(&anchors, w->anchor, w->public_key, err);
    if (!rc && w->dir) {
        rc = verify_files(w, &anchors, to, &object, err);
    } else if (!rc) {
        rc = verify_server(&w->access, &anchors, to, &head, err);
        if (!rc) head_write(&head, &object);
    }
    if (!rc && key) rc = verify_sign(key, buf_str(&object), err);
    mem_free(anchors.heads);
    signature_key_free(key);
    return rc;
}

static const char *verify_mistake(const struct verify_args *w)
{
    if (!w->anchor != !w->public_key) return "--anchor and --public-key belong together";
    if (!w->dir && !w->sign && !w->anchor)
        return "give --dir; a running master can only --sign, or be compared with an --anchor";
    if (w->dir && w->access.server) return "--dir and --server exclude each other";
    if (w->master && !w->dir) return "--master needs --dir";
    if (w->export && (!w->dir || !w->sign)) return "--export needs --dir and --sign";
    if ((w->since || w->until) && !w->export) return "--since and --until need --export";
    return NULL;
}

static int cmd_verify(int argc, char **argv)
{
    struct verify_args w = {0};
    const struct option_row rows[] = {
        {.name = "dir",
         OPTION_IN(w.dir),
         .help = "DIR  directory of a cluster, of one master, or of a backup"},
        {.name = "master", OPTION_IN(w.master), .help = "NAME  check only this master, such as m1"},
        {.name = "sign",
         OPTION_IN(w.sign),
         .help = "FILE  print the head of the hash chain, signed with this private key; all other "
                 "output goes to stderr"},
        {.name = "anchor",
         OPTION_IN(w.anchor),
         .help = "FILE  compare the log with the signed heads in this file, and report what was "
                 "altered since they were signed"},
        {.name = "public-key",
         OPTION_IN(w.public_key),
         .help = "FILE  public key for verifying the signed heads"},
        {.name = "export",
         OPTION_IN(w.export),
         .help = "print all events, followed by the signed head, for tools/check_export.py"},
        {.name = "since",
         OPTION_IN(w.since),
         .help = "REV  start the export at this revision or time"},
        {.name = "until",
         OPTION_IN(w.until),
         .help = "REV  end the export at this revision or time"},
        ACCESS_OPTIONS(w.access),
    };
    int rc = OPTIONS_PARSE("verify", about, rows, argc, argv, NULL);
    if (rc) return rc > 0 ? 0 : 2;
    const char *mistake = verify_mistake(&w);
    if (mistake) {
        fprintf(stderr, "logship verify: %s\nTry 'logship verify --help'.\n", mistake);
        return 2;
    }
    struct error err = {0};
    note_utc("verify", "since", w.since);
    note_utc("verify", "until", w.until);
    rc = verify_run(&w, &err);
    return rc && err.text[0] ? cli_fail("verify", &err) : rc != 0;
}

const struct verb verb_verify = {
    .name = "verify",
    .summary = "Verify the data on disk: checksums, hash chain, digests and signed heads",
    .run = cmd_verify};
