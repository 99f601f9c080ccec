/* `logship keys` rotates the keys of a running cluster, performing each step on all masters
 * (master/keys/key_change.h). */
#include "cli/commands/commands.h"

#include "base/mem.h"
#include "master/keys/key_change.h"
#include "setup/machine/tokens.h"

#include <stdio.h>
#include <uv.h>

enum { KEYS_TRIES = 50, KEYS_TRIES_FOR_KEY = 600, KEYS_PAUSE_MS = 200, KEYS_SHOWN_DIGITS = 8 };

static const char about[] =
    "Rotate the keys of a running cluster that was created with 'logship init'. Nothing is\n"
    "restarted.\n\n"
    "  logship keys list          list each master's keys; the first of each kind is in use\n"
    "  logship keys rotate KIND   create and use a new key; the old key is still accepted\n"
    "  logship keys retire KIND   remove the old keys\n\n"
    "KIND is one of:\n"
    "  ca        Signs certificates. Masters and nodes get new certificates automatically,\n"
    "            including nodes that are currently offline. Before retiring the old key,\n"
    "            update your copies of admin.conf and replace other clients' certificates.\n"
    "  account   Signs service account tokens. Pods and token Secrets get new tokens. Before\n"
    "            retiring the old key, replace any tokens stored outside the cluster.\n"
    "  seal      Encrypts Secrets. Rotation re-encrypts all Secrets. After the old key is\n"
    "            retired, reading older Secret values and backups requires a copy of the\n"
    "            old seal.key.\n\n"
    "All masters must be running. If rotate or retire is interrupted, run it again.";

static const char *const after_rotating[KEY_KINDS] = {
    [KEYS_AUTHORITY] = "Copy admin.conf anew to where you have copies, and replace the "
                       "certificates of other clients.",
    [KEYS_ACCOUNT] = "Pods get new tokens within seconds, and most read them within a minute. "
                     "Replace the tokens\nthat are kept outside of the cluster.",
    [KEYS_SEAL] = "Keep a copy of seal.key as it is now: earlier backups need the old key, later "
                  "ones the new one."};

struct keys_command {
    struct access_options access;
    struct session *session;
    enum key_kind kind;
    struct session_answer masters;
};

static struct mp_iter keys_masters(const struct keys_command *c)
{
    return mp_items(mp_get(mp_read_buf(&c->masters.packed), "masters"));
}

static void keys_print(const struct keys_command *c)
{
    printf("%-8s %-9s %-10s %s\n", "MASTER", "KIND", "IN USE", "ALSO ACCEPTED");
    for (struct mp_iter it = keys_masters(c); mp_iter_next(&it);) {
        struct str name = mp_str(mp_get(it.value, "name"));
        for (struct mp_iter kind = mp_items(mp_get(it.value, "keys")); mp_iter_next(&kind);) {
            printf("%-8.*s %-9.*s", STR_ARGS(name), STR_ARGS(kind.key));
            for (struct mp_iter key = mp_items(kind.value); mp_iter_next(&key);)
                if (mp_str(key.value).n >= KEYS_SHOWN_DIGITS)
                    printf(" %-10.*s", KEYS_SHOWN_DIGITS, mp_str(key.value).p);
            puts(mp_bool(mp_get(it.value, "up"), false) ? "" : " (the master is down)");
        }
    }
}

static int keys_check_masters(const struct keys_command *c, struct error *err)
{
    for (struct mp_iter it = keys_masters(c); mp_iter_next(&it);) {
        struct str name = mp_str(mp_get(it.value, "name"));
        if (!mp_bool(mp_get(it.value, "up"), false))
            return error_set(
                err, E_CLOSED,
                "%.*s is down, and all masters must take part. Start it, or remove it: "
                "logship master remove %.*s",
                STR_ARGS(name), STR_ARGS(name));
        if (!mp_path(it.value, "keys.ca").count)
            return error_set(
                err, E_UNSUPPORTED,
                "%.*s does not manage its keys: run 'logship init --adopt' on its machine",
                STR_ARGS(name));
    }
    return 0;
}

/* Sends the request, and retries while the master reports E_BUSY. That can happen because a master's view of the other
 * masters lags slightly. */
static int keys_ask(struct session *s, const struct session_call *call, struct session_answer *out,
                    struct error *err)
{
    int rc = managed_ask(s, call, out, err);
    for (unsigned tries = 0; rc == E_BUSY && tries < KEYS_TRIES_FOR_KEY; tries++) {
        if (tries >= KEYS_TRIES && !strstr(err->text, KEY_CHANGE_GENERATING)) break;
        uv_sleep(KEYS_PAUSE_MS);
        rc = managed_ask(s, call, out, err);
    }
    return rc;
}

/* Performs one step of a key change on every master. `last` receives the response of the last master. */
static int keys_step(const struct keys_command *c, const char *step, struct str key,
                     struct str body, struct session_answer *last, struct error *err)
{
    mem_auto char *path = mem_printf("/logship/keys?%s=%s%s%.*s", step, key_kind_names[c->kind],
                                     key.n ? "&key=" : "", STR_ARGS(key));
    const struct session_call call = {
        .method = "POST", .path = path, .body = body, .content_type = "text/plain"};
    for (struct mp_iter it = keys_masters(c); mp_iter_next(&it);) {
        struct str name = mp_str(mp_get(it.value, "name")), api = mp_str(mp_get(it.value, "api"));
        mem_auto char *server = mem_printf("https://%.*s", STR_ARGS(api));
        struct access_options access = c->access;
        struct session *s = NULL;
        access.server = server;
        int rc = session_open(&access, "logship-keys", &s, err);
        if (!rc) rc = keys_ask(s, &call, last, err);
        session_close(s);
        if (rc) return error_wrap(err, rc, "at %.*s", STR_ARGS(name));
    }
    return 0;
}

static int keys_rewrite_secret(struct session *s, struct mp secret, struct error *err)
{
    struct session_answer session_answer_auto a = {0};
    struct str ns = mp_str(mp_get(secret, "namespace")), name = mp_str(mp_get(secret, "name"));
    mem_auto char *path =
        mem_printf("/api/v1/namespaces/%.*s/secrets/%.*s", STR_ARGS(ns), STR_ARGS(name));
    const struct session_call call = {.method = "PATCH",
                                      .path = path,
                                      .content_type = "application/merge-patch+json",
                                      .body = STR("{}")};
    int rc = keys_ask(s, &call, &a, err);
    if (!rc || a.status == 404) return 0;
    return error_wrap(err, rc, "Secret %.*s/%.*s cannot be encrypted anew", STR_ARGS(ns),
                      STR_ARGS(name));
}

/* Re-encrypts the Secrets that use an old key. An empty patch is enough, because any write encrypts a Secret with the
 * current key. */
static int keys_reencrypt(const struct keys_command *c, struct error *err)
{
    const struct session_call call = {.method = "GET", .path = "/logship/keys?secrets=old"};
    buf_auto struct buf before = BUF_INIT;
    for (size_t count = 0;;) {
        struct session_answer session_answer_auto a = {0};
        int rc = keys_ask(c->session, &call, &a, err);
        struct mp secrets = mp_get(mp_read_buf(&a.packed), "secrets");
        if (!rc && !secrets.count && count) printf("  %zu Secrets are encrypted anew\n", count);
        if (rc || !secrets.count) return rc;
        if (str_eq(secrets.raw, buf_str(&before)))
            return error_set(err, E_CONFLICT, "%u Secrets stay encrypted with an old key",
                             secrets.count);
        buf_clear(&before);
        buf_append(&before, secrets.raw.p, secrets.raw.n);
        for (struct mp_iter it = mp_items(secrets); !rc && mp_iter_next(&it); count++)
            rc = keys_rewrite_secret(c->session, it.value, err);
        if (rc) return rc;
    }
}

static int keys_rotate(const struct keys_command *c, struct error *err)
{
    struct session_answer session_answer_auto added = {0}, used = {0};
    buf_auto struct buf text = BUF_INIT;
    const char *kind = key_kind_names[c->kind];
    key_change_generate(c->kind, &text);
    int rc = keys_step(c, "add", (struct str){0}, buf_str(&text), &added, err);
    struct str key = mp_str(mp_get(mp_read_buf(&added.packed), "key"));
    if (!rc && key.n < KEYS_SHOWN_DIGITS) rc = error_set(err, E_INVALID, "the answer names no key");
    if (!rc) rc = keys_step(c, "use", key, (struct str){0}, &used, err);
    if (!rc) printf("  all masters use the new %s key %.*s\n", kind, KEYS_SHOWN_DIGITS, key.p);
    if (!rc && c->kind == KEYS_SEAL) rc = keys_reencrypt(c, err);
    if (!rc)
        printf("%s\nThen remove the old key:  logship keys retire %s\n", after_rotating[c->kind],
               kind);
    return rc;
}

static int keys_retire(const struct keys_command *c, struct error *err)
{
    struct session_answer session_answer_auto a = {0};
    int rc = c->kind == KEYS_SEAL ? keys_reencrypt(c, err) : 0;
    if (!rc) rc = keys_step(c, "retire", (struct str){0}, (struct str){0}, &a, err);
    if (!rc)
        printf("  all masters accept only the %s key that they use\n", key_kind_names[c->kind]);
    return rc;
}

static int keys_run(struct keys_command *c, struct str verb, struct error *err)
{
    const struct session_call call = {.method = "GET", .path = "/logship/keys"};
    int rc = session_open(&c->access, "logship-keys", &c->session, err);
    if (!rc) rc = managed_ask(c->session, &call, &c->masters, err);
    if (!rc && str_is(verb, "list")) keys_print(c);
    if (rc || str_is(verb, "list")) return rc;
    rc = keys_check_masters(c, err);
    if (rc) return rc;
    return str_is(verb, "rotate") ? keys_rotate(c, err) : keys_retire(c, err);
}

static int cmd_keys(int argc, char **argv)
{
    struct keys_command c = {0};
    int words = 0;
    const struct option_row rows[] = {ACCESS_OPTIONS(c.access)};
    int rc = OPTIONS_PARSE("keys", about, rows, argc, argv, &words);
    if (rc) return rc > 0 ? 0 : 2;
    struct str verb = str_of(words ? argv[1] : "");
    while (words == 2 && c.kind < KEY_KINDS && strcmp(argv[2], key_kind_names[c.kind]) != 0)
        c.kind++;
    bool changes =
        words == 2 && c.kind < KEY_KINDS && (str_is(verb, "rotate") || str_is(verb, "retire"));
    if (!changes && !(words == 1 && str_is(verb, "list"))) {
        fputs("logship keys: say 'list', or 'rotate' or 'retire' with one of ca, account and "
              "seal\nTry 'logship keys --help'.\n",
              stderr);
        return 2;
    }
    struct error err = {0};
    rc = keys_run(&c, verb, &err);
    session_answer_free(&c.masters);
    session_close(c.session);
    return rc ? cli_fail("keys", &err) : 0;
}

const struct verb verb_keys = {.name = "keys",
                               .summary = "Rotate the CA and other keys of a running cluster",
                               .run = cmd_keys};
