#include "client/credentials.h"

#include "base/clock.h"
#include "base/mem.h"
#include "base/text_file.h"
#include "proto/codec/base64.h"

/* A kubelet replaces a pod's token long before it expires, so client-go reads a token file this often. */
enum { TOKEN_FILE_MS = 60 * 1000 };

static int read_text(const struct kube_text *from, struct buf *storage, struct str *out,
                     struct error *err)
{
    *out = from->text;
    if (from->text.p || !from->file) return 0;
    int rc = text_file_read(from->file, storage, err);
    *out = buf_str(storage);
    return rc;
}

static int put_header(struct buf *out, const char *name, struct str value, struct error *err)
{
    for (size_t i = 0; i < value.n; i++)
        if ((unsigned char)value.p[i] < ' ')
            return error_set(err, E_INVALID, "the value for %s contains a line break", name);
    buf_printf(out, "%s: %.*s\r\n", name, STR_ARGS(value));
    return 0;
}

static int put_authorization(const struct kube_access *a, struct str token, struct buf *out,
                             struct error *err)
{
    buf_auto struct buf value = BUF_INIT, pair = BUF_INIT;
    int rc = 0;
    token = text_trim(token);
    if (token.n) {
        buf_printf(&value, "Bearer %.*s", STR_ARGS(token));
    } else if (a->username && a->password) {
        buf_printf(&pair, "%s:%s", a->username, a->password);
        buf_puts(&value, "Basic ");
        base64_encode(buf_str(&pair), &value);
    }
    if (value.len) rc = put_header(out, "Authorization", buf_str(&value), err);
    if (!rc && a->as) rc = put_header(out, "Impersonate-User", str_of(a->as), err);
    for (struct mp_iter it = mp_items(a->as_groups); !rc && mp_iter_next(&it);)
        rc = put_header(out, "Impersonate-Group", mp_str(it.value), err);
    return rc;
}

static int read_texts(const struct kube_access *a, struct plugin_demand demand,
                      struct credential_texts *out, struct error *err)
{
    *out = (struct credential_texts){.tls.insecure = a->insecure};
    if (a->auth_provider && !a->token.text.p && !a->token.file)
        return error_set(err, E_UNSUPPORTED,
                         "user '%s' has the auth-provider '%s', which Logship does not support: "
                         "use --token, or " KUBECTL_PROXY_REMEDY,
                         a->user, a->auth_provider);
    int rc = read_text(&a->ca, &out->ca, &out->tls.ca, err);
    if (!rc) rc = read_text(&a->cert, &out->cert, &out->tls.cert, err);
    if (!rc) rc = read_text(&a->key, &out->key, &out->tls.key, err);
    if (!rc) rc = read_text(&a->token, &out->token, &out->bearer, err);
    if (rc || a->exec.type != MP_MAP || out->bearer.p || out->tls.cert.p) return rc;
    demand.ca = out->tls.ca;
    rc = credential_plugin_ask(a, &demand, &out->packed, &out->plugin, err);
    if (rc) return error_wrap(err, rc, "the exec credential plugin");
    if (out->plugin.cert.n) out->tls.cert = out->plugin.cert, out->tls.key = out->plugin.key;
    out->bearer = out->plugin.token;
    return 0;
}

int credential_texts_read(const struct kube_access *a, struct credential_texts *out,
                          struct error *err)
{
    if (!a->proxy_url)
        return read_texts(a, (struct plugin_demand){.rejected_run = UINT64_MAX}, out, err);
    *out = (struct credential_texts){0};
    return error_set(
        err, E_UNSUPPORTED,
        "cluster '%s' is behind a proxy (proxy-url), which cannot be used here: remove "
        "proxy-url, and name a server that can be reached directly",
        a->cluster);
}

void credential_texts_free(struct credential_texts *t)
{
    buf_free(&t->ca);
    buf_free(&t->cert);
    buf_free(&t->key);
    buf_free(&t->token);
    buf_free(&t->packed);
}

/* Like kubectl, this sends none of a kubeconfig's credentials over plain HTTP, and runs no plugin for it. A token on
 * the command line is sent only if the URL says "http://", because a missing scheme is more often a mistake. */
static int load_for_plain_http(const struct kube_access *a, struct credentials *out,
                               struct error *err)
{
    const struct kube_access anonymous = {.as = a->as, .as_groups = a->as_groups};
    if (a->is_token_an_option && !strstr(a->server, "://"))
        return error_set(err, E_INVALID,
                         "%s has no scheme, so --token would be sent over plain HTTP: use "
                         "https://%s, or http://%s if that is intended",
                         a->server, a->server, a->server);
    struct str token = a->is_token_an_option ? a->token.text : (struct str){0};
    return put_authorization(&anonymous, token, &out->headers, err);
}

struct client_tls *client_tls_ref(struct client_tls *tls)
{
    if (tls) tls->references++;
    return tls;
}

void client_tls_unref(struct client_tls *tls)
{
    if (!tls || --tls->references) return;
    tls_config_free(tls->config);
    mem_free(tls);
}

static int load_tls(const struct tls_client_texts *texts, struct client_tls *earlier,
                    struct client_tls **out, struct error *err)
{
    const struct digest parts[] = {digest_of(str_not_null(texts->ca.p), texts->ca.n),
                                   digest_of(str_not_null(texts->cert.p), texts->cert.n),
                                   digest_of(str_not_null(texts->key.p), texts->key.n)};
    struct client_tls tls = {.texts = digest_of(parts, sizeof parts)};
    bool is_same = earlier && digest_equal(&earlier->texts, &tls.texts);
    int rc = is_same ? 0 : tls_config_from_texts(&tls.config, texts, err);
    if (!rc) *out = client_tls_ref(is_same ? earlier : mem_copy(&tls, sizeof tls));
    return rc;
}

static int load_for_https(const struct kube_access *a, enum plugin_wait wait,
                          const struct credentials *earlier, struct credentials *out,
                          struct error *err)
{
    const struct plugin_demand demand = {
        .rejected_run = earlier->is_rejected ? earlier->plugin_run : 0, .wait = wait};
    struct credential_texts texts;
    int rc = read_texts(a, demand, &texts, err);
    if (!rc) rc = load_tls(&texts.tls, earlier->tls, &out->tls, err);
    if (rc && a->user && a->cluster)
        error_wrap(err, rc, "user '%s' of cluster '%s'", a->user, a->cluster);
    if (!rc) rc = put_authorization(a, texts.bearer, &out->headers, err);
    out->plugin_run = texts.plugin.run;
    out->expires_ms = a->token.file ? clock_wall_ms() + TOKEN_FILE_MS : texts.plugin.expires_ms;
    credential_texts_free(&texts);
    return rc;
}

int credentials_load(const struct kube_access *a, bool secure, enum plugin_wait wait,
                     struct credentials *c, struct error *err)
{
    struct credentials fresh = {0};
    int rc = secure ? load_for_https(a, wait, c, &fresh, err) : load_for_plain_http(a, &fresh, err);
    /* A token file that is being replaced may be missing or empty for a moment, while its last token still works. */
    bool is_routine = c->expires_ms && !c->plugin_run && !c->is_rejected;
    if (is_routine && (rc || !str_starts(buf_str(&fresh.headers), "Authorization:"))) {
        c->expires_ms = fresh.expires_ms;
        credentials_free(&fresh);
        return 0;
    }
    credentials_free(rc ? &fresh : c);
    if (!rc) *c = fresh;
    return rc;
}

void credentials_free(struct credentials *c)
{
    client_tls_unref(c->tls);
    buf_free(&c->headers);
}

bool credentials_have_logship_ca(const struct kube_access *access)
{
    buf_auto struct buf storage = BUF_INIT;
    struct tls_peer ca = {0};
    struct str pem;
    bool is_own = !read_text(&access->ca, &storage, &pem, NULL) && pem.n &&
                  !tls_peer_of_pem(pem, &ca, NULL) &&
                  str_starts(str_of(ca.common_name), "logship-ca");
    tls_peer_clear(&ca);
    return is_own;
}
