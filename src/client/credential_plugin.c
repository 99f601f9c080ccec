#include "client/credential_plugin.h"

#include "base/arena.h"
#include "base/clock.h"
#include "base/mem.h"
#include "base/progress_line.h"
#include "node/host/exec.h"
#include "proto/codec/base64.h"
#include "proto/codec/json.h"
#include "proto/record/record.h"
#include "proto/scalar/timefmt.h"
#include "terminal/options.h"

#include <pthread.h>
#include <unistd.h>

enum {
    PLUGIN_UNATTENDED_MS = 2 * 60 * 1000,
    PLUGIN_ATTENDED_MS = 15 * 60 * 1000, /* A person may need this long to enter a device code. */
    /* If this machine's clock is ahead, each result looks expired. It is then used for a while, or until the server
     * rejects it, instead of running the plugin for each request. */
    PLUGIN_VALID_MIN_MS = 1000,
    PLUGIN_SKEWED_MS = 60 * 1000,
};

/* One configuration of a plugin, with its latest result. It lives as long as the process. */
struct plugin {
    struct plugin *next;
    struct buf config; /* The map from plugin_describe, which never changes. */
    struct buf printed;
    struct error failure; /* Only one caller gets it, and the next one runs the plugin again. */
    int64_t expires_ms;
    uint64_t runs;
    bool is_running;
};

static struct plugin *plugins;
static pthread_mutex_t plugins_lock = PTHREAD_MUTEX_INITIALIZER;
static pthread_cond_t plugin_ended = PTHREAD_COND_INITIALIZER;

int credential_plugin_parse(struct str json, struct buf *packed, struct plugin_answer *out,
                            struct error *err)
{
    int64_t expires_us = 0;
    if (json_parse(str_not_null(json.p), json.n, packed, NULL))
        return error_set(err, E_INVALID, "it did not print an ExecCredential in JSON");
    struct mp status = mp_get(mp_read_buf(packed), "status");
    /* Without a readable time, the credentials are used until the server rejects them. */
    bool expires = time_parse(mp_str(mp_get(status, "expirationTimestamp")), &expires_us);
    *out = (struct plugin_answer){.token = mp_str(mp_get(status, "token")),
                                  .cert = mp_str(mp_get(status, "clientCertificateData")),
                                  .key = mp_str(mp_get(status, "clientKeyData")),
                                  .expires_ms = expires && expires_us > 0 ? expires_us / 1000 : 0};
    if (!out->token.n && !(out->cert.n && out->key.n))
        return error_set(err, E_INVALID, "it printed neither a token nor a certificate and key");
    return 0;
}

/* Writes everything on which the plugin's result depends. As in kubectl, a relative path is relative to the kubeconfig,
 * and a bare name is looked up in PATH. */
static void plugin_describe(const struct kube_access *a, struct str ca, struct buf *out)
{
    buf_auto struct buf ca_data = BUF_INIT;
    struct str name = mp_str(mp_get(a->exec, "command"));
    bool is_relative = name.n && name.p[0] != '/' && memchr(name.p, '/', name.n);
    mem_auto char *command = mem_printf("%s%.*s", is_relative ? a->exec_dir : "", STR_ARGS(name));
    if (ca.n) base64_encode(ca, &ca_data);
    const struct record_field cluster = FIELD_MAP(
        "cluster", FIELD_TEXT("server", a->server),
        OMIT_EMPTY(FIELD_TEXT("tls-server-name", a->tls_server_name)),
        OMIT_EMPTY(FIELD_BOOL("insecure-skip-tls-verify", a->insecure)),
        OMIT_EMPTY(FIELD_TEXT("certificate-authority-data", &ca_data)),
        OMIT_EMPTY(FIELD_TEXT("proxy-url", a->proxy_url)),
        a->exec_config.type ? FIELD_VALUE("config", a->exec_config) : FIELD_NULL("config"));
    record_write(out,
                 RECORD(FIELD_TEXT("command", command), FIELD_VALUE("exec", a->exec),
                        FIELD_IF(mp_bool(mp_get(a->exec, "provideClusterInfo"), false), cluster)));
}

/* A background job that read from its terminal would be stopped, and this process with it. */
static bool plugin_may_read_terminal(void)
{
    pid_t foreground = tcgetpgrp(STDIN_FILENO);
    return isatty(STDIN_FILENO) && (foreground < 0 || foreground == getpgrp());
}

static const char *plugin_word(struct arena *memory, struct mp text)
{
    return arena_text(memory, mp_str(text).n ? mp_str(text) : STR(""));
}

static struct option_list plugin_environment(struct arena *memory, struct mp config,
                                             bool is_interactive)
{
    struct mp exec = mp_get(config, "exec");
    struct option_list env = {0};
    buf_auto struct buf info = BUF_INIT;
    buf_puts(&info, "KUBERNETES_EXEC_INFO=");
    record_write_json(&info, RECORD(FIELD_TEXT("kind", "ExecCredential"),
                                    FIELD_TEXT("apiVersion", mp_get(exec, "apiVersion")),
                                    FIELD_MAP("spec", FIELD_COPY("cluster", config),
                                              FIELD_BOOL("interactive", is_interactive))));
    option_list_add(&env, arena_text(memory, buf_str(&info)));
    mp_each(it, mp_get(exec, "env")) {
        mem_auto char *pair = mem_printf("%s=%s", plugin_word(memory, mp_get(it.value, "name")),
                                         plugin_word(memory, mp_get(it.value, "value")));
        option_list_add(&env, arena_text(memory, str_of(pair)));
    }
    return env;
}

/* A plugin that always wants a terminal is tried without one too, because it may have stored a token. */
static int plugin_execute(struct mp config, struct buf *printed, struct error *err)
{
    struct mp exec = mp_get(config, "exec"), mode = mp_get(exec, "interactiveMode");
    bool is_interactive = !mp_is(mode, "Never") && plugin_may_read_terminal();
    bool is_attended = isatty(STDIN_FILENO) || isatty(STDERR_FILENO);
    struct arena *memory = arena_new();
    struct option_list words = {0}, env = plugin_environment(memory, config, is_interactive);
    option_list_add(&words, plugin_word(memory, mp_get(config, "command")));
    mp_each(it, mp_get(exec, "args")) option_list_add(&words, plugin_word(memory, it.value));
    const struct exec_options options = {.env = env.items,
                                         .timeout_ms = is_attended ? PLUGIN_ATTENDED_MS
                                                                   : PLUGIN_UNATTENDED_MS,
                                         .shares_stdin = is_interactive,
                                         .shares_stderr = true};
    mem_auto char *found = exec_find(words.items[0]);
    struct str hint = mp_str(mp_get(exec, "installHint"));
    int rc = found ? exec_run(words.items, &options, printed, err)
                   : error_set(err, E_NOTFOUND, "'%s' is not installed%s%.*s", words.items[0],
                               hint.n ? ": " : "", STR_ARGS(hint));
    if (rc && found && mp_is(mode, "Always") && !is_interactive)
        error_wrap(err, rc, "it needs a terminal, so run this command in the foreground of one");
    mem_free(words.items);
    mem_free(env.items);
    arena_free(memory);
    return rc;
}

/* The caller has set is_running, and does not hold the lock. */
static void *plugin_run(void *plugin)
{
    struct plugin *p = plugin;
    buf_auto struct buf printed = BUF_INIT, packed = BUF_INIT;
    struct plugin_answer answer = {0};
    struct error err = {0};
    progress_line_pause(); /* The plugin may prompt. */
    int rc = plugin_execute(mp_read_buf(&p->config), &printed, &err);
    progress_line_resume();
    if (!rc) rc = credential_plugin_parse(buf_str(&printed), &packed, &answer, &err);
    int64_t now_ms = clock_wall_ms();
    bool is_skewed = answer.expires_ms && answer.expires_ms < now_ms + PLUGIN_VALID_MIN_MS;
    pthread_mutex_lock(&plugins_lock);
    buf_free(&p->printed);
    if (!rc) buf_append(&p->printed, printed.data, printed.len);
    p->failure = err;
    p->expires_ms = is_skewed ? now_ms + PLUGIN_SKEWED_MS : answer.expires_ms;
    p->runs++;
    p->is_running = false;
    pthread_cond_broadcast(&plugin_ended);
    pthread_mutex_unlock(&plugins_lock);
    return NULL;
}

/* --- the shared results; these functions need the lock --- */

static struct plugin *plugin_find(struct str config)
{
    for (struct plugin *p = plugins; p; p = p->next)
        if (str_eq(buf_str(&p->config), config)) return p;
    struct plugin *p = mem_new(struct plugin);
    buf_append(&p->config, config.p, config.n);
    p->next = plugins;
    return plugins = p;
}

static void plugin_start(struct plugin *p, enum plugin_wait wait)
{
    pthread_t thread;
    p->is_running = true;
    if (wait == PLUGIN_POLL && !pthread_create(&thread, NULL, plugin_run, p)) {
        pthread_detach(thread);
        return;
    }
    pthread_mutex_unlock(&plugins_lock);
    plugin_run(p);
    pthread_mutex_lock(&plugins_lock);
}

static int plugin_await(struct plugin *p, const struct plugin_demand *demand, struct error *err)
{
    uint64_t rejected_run = demand->rejected_run < p->runs ? demand->rejected_run : p->runs;
    while (!p->failure.code) {
        bool has_expired = p->expires_ms && clock_wall_ms() >= p->expires_ms;
        if (p->printed.len && p->runs > rejected_run && !has_expired) return 0;
        if (!p->is_running)
            plugin_start(p, demand->wait);
        else if (demand->wait == PLUGIN_POLL)
            return error_set(err, E_BUSY, "it is still running");
        else
            pthread_cond_wait(&plugin_ended, &plugins_lock);
    }
    int rc = error_set(err, p->failure.code, "%s", p->failure.text);
    p->failure.code = 0;
    return rc;
}

int credential_plugin_ask(const struct kube_access *a, const struct plugin_demand *demand,
                          struct buf *packed, struct plugin_answer *out, struct error *err)
{
    buf_auto struct buf config = BUF_INIT;
    plugin_describe(a, demand->ca, &config);
    pthread_mutex_lock(&plugins_lock);
    struct plugin *p = plugin_find(buf_str(&config));
    int rc = plugin_await(p, demand, err);
    if (!rc) rc = credential_plugin_parse(buf_str(&p->printed), packed, out, err);
    if (!rc) out->expires_ms = p->expires_ms, out->run = p->runs;
    pthread_mutex_unlock(&plugins_lock);
    return rc;
}
