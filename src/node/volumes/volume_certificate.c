/* Requests and renews the certificates of podCertificate volumes. Each certificate has its own key, which never leaves
 * the pod's directory on the tmpfs. The key is stored before its request is sent, and the request is named after it, so
 * neither a lost response nor a restart of the agent causes a second request. */
#include "base/clock.h"
#include "base/digest.h"
#include "base/mem.h"
#include "net/tls/pod_certificate.h"
#include "node/api/api_calls.h"
#include "node/host/paths.h"
#include "node/volumes/volumes_internal.h"
#include "proto/codec/base64.h"
#include "proto/object/condition.h"
#include "proto/record/record.h"
#include "proto/scalar/timefmt.h"

#include <unistd.h>

enum {
    /* A signer that answers within the sum of these doubling pauses does not send a new pod into its backoff. */
    FIRST_PAUSE_MS = 25,
    LAST_PAUSE_MS = 800,
    POLL_S = 10,
    POLL_OVERDUE_S = 60,
    OVERDUE_S = 600,
    /* This jitter keeps the certificates of many pods from being renewed in the same second. */
    SPREAD_S = 120,
};

/* The two files of a source. `issued` is a map with the fields key, chain, refreshAt and notAfter, and `pending` one
 * with key and stub. */
struct certificate {
    const struct volumes *v;
    struct mp source;
    char *issued_path, *pending_path;
    struct buf issued, pending;
};

static int certificate_read_file(const char *path, struct buf *out, struct error *err)
{
    int rc = path_read(path, out, err);
    if (rc == E_NOTFOUND || (!rc && !mp_valid(out->data, out->len))) buf_clear(out);
    return rc == E_NOTFOUND ? 0 : rc;
}

static int certificate_make_key(struct certificate *c, struct error *err)
{
    buf_auto struct buf key = BUF_INIT, stub = BUF_INIT, text = BUF_INIT;
    int rc = pod_certificate_make_key(mp_str(mp_get(c->source, "keyType")), &key, &stub, err);
    if (rc) return rc;
    base64_encode(buf_str(&stub), &text);
    record_write(&c->pending, RECORD(FIELD_TEXT("key", &key), FIELD_TEXT("stub", &text)));
    return path_replace(c->pending_path, buf_str(&c->pending), 0600, err);
}

static void certificate_forget_key(struct certificate *c)
{
    unlink(c->pending_path);
    buf_clear(&c->pending);
}

static struct str certificate_stub(const struct certificate *c)
{
    return mp_str(mp_get(mp_read_buf(&c->pending), "stub"));
}

static char *request_name(const struct certificate *c)
{
    char hex[DIGEST_HEX];
    struct str stub = certificate_stub(c);
    struct digest d = digest_of(stub.p, stub.n);
    digest_hex(&d, hex);
    return mem_printf("req-%.20s", hex);
}

static char *request_collection(const struct certificate *c)
{
    return mem_printf(CERTIFICATES_API "/namespaces/%.*s/podcertificaterequests",
                      STR_ARGS(c->v->pod->ns));
}

static int request_create(const struct certificate *c, struct error *err)
{
    const struct pod_context *pod = c->v->pod;
    struct str account = mp_str(mp_path(pod->body, "spec.serviceAccountName"));
    buf_auto struct buf of_account = BUF_INIT, of_node = BUF_INIT, body = BUF_INIT;
    mem_auto char *account_path = mem_printf("/api/v1/namespaces/%.*s/serviceaccounts/%.*s",
                                             STR_ARGS(pod->ns), STR_ARGS(account));
    mem_auto char *node_path = mem_printf("/api/v1/nodes/%s", pod->node);
    mem_auto char *name = request_name(c), *collection = request_collection(c);
    int rc = account.n ? api_get(c->v->api, account_path, &of_account, err)
                       : error_set(err, E_INVALID, "the pod has no service account");
    if (!rc) rc = api_get(c->v->api, node_path, &of_node, err);
    if (rc) return rc;
    struct record_field owner = RECORD(FIELD_TEXT("apiVersion", "v1"), FIELD_TEXT("kind", "Pod"),
                                       FIELD_TEXT("name", pod->name), FIELD_TEXT("uid", pod->uid));
    struct record_field spec = FIELD_MAP(
        "spec", FIELD_COPY("signerName", c->source), FIELD_TEXT("podName", pod->name),
        FIELD_TEXT("podUID", pod->uid), FIELD_TEXT("serviceAccountName", account),
        FIELD_VALUE("serviceAccountUID", mp_path(mp_read_buf(&of_account), "metadata.uid")),
        FIELD_TEXT("nodeName", pod->node),
        FIELD_VALUE("nodeUID", mp_path(mp_read_buf(&of_node), "metadata.uid")),
        FIELD_COPY("maxExpirationSeconds", c->source),
        FIELD_TEXT("stubPKCS10Request", certificate_stub(c)),
        FIELD_VALUE("unverifiedUserAnnotations", mp_get(c->source, "userAnnotations")));
    record_write(&body, RECORD(FIELD_TEXT("apiVersion", "certificates.k8s.io/v1"),
                               FIELD_TEXT("kind", "PodCertificateRequest"),
                               FIELD_MAP("metadata", FIELD_TEXT("name", name),
                                         FIELD_ARRAY("ownerReferences", owner)),
                               spec));
    rc = api_write(c->v->api, "POST", collection, buf_str(&body), NULL, err);
    return rc == E_CONFLICT ? 0 : rc;
}

/* The chain is checked against the key again, because the request could have been replaced by one of the same name. */
static int certificate_accept(struct certificate *c, struct mp status, struct error *err)
{
    buf_auto struct buf stub = BUF_INIT, issued = BUF_INIT;
    struct mp chain = mp_get(status, "certificateChain");
    struct certificate_validity validity;
    if (!base64_decode(certificate_stub(c), &stub)) buf_clear(&stub);
    int rc = pod_certificate_check_chain(mp_str(chain), buf_str(&stub), &validity, err);
    if (rc) return rc;
    struct str uid = c->v->pod->uid;
    int64_t refresh_s =
        time_parse_s(mp_str(mp_get(status, "beginRefreshAt"))) + crc32c(0, uid.p, uid.n) % SPREAD_S;
    record_write(&issued, RECORD(FIELD_COPY("key", mp_read_buf(&c->pending)),
                                 FIELD_VALUE("chain", chain), FIELD_INT("refreshAt", refresh_s),
                                 FIELD_INT("notAfter", validity.not_after_s)));
    rc = path_replace(c->issued_path, buf_str(&issued), 0600, err);
    if (rc) return rc;
    buf_clear(&c->issued);
    buf_append(&c->issued, issued.data, issued.len);
    certificate_forget_key(c);
    return 0;
}

/* Returns E_BUSY while the signer has not decided. A request that has vanished is sent again, so a denial lasts until
 * the request is deleted, which the masters do after a while. */
static int request_advance(struct certificate *c, struct error *err)
{
    buf_auto struct buf answer = BUF_INIT;
    mem_auto char *name = request_name(c), *collection = request_collection(c);
    mem_auto char *path = mem_printf("%s?fieldSelector=spec.nodeName%%3D%s,metadata.name%%3D%s",
                                     collection, c->v->pod->node, name);
    int rc = api_get(c->v->api, path, &answer, err);
    struct mp request = mp_at(mp_get(mp_read_buf(&answer), "items"), 0);
    if (!rc && request.type == MP_END) rc = request_create(c, err);
    if (rc)
        return error_wrap(err, rc == E_BUSY ? E_IO : rc, "while creating PodCertificateRequest");
    struct mp status = mp_get(request, "status"), decision = mp_at(mp_get(status, "conditions"), 0);
    if (condition_is_true(mp_get(status, "conditions"), STR("Issued")))
        return certificate_accept(c, status, err);
    if (decision.type == MP_END)
        return error_set(err, E_BUSY,
                         "credential bundle is not issued yet: PodCertificateRequest %s waits for "
                         "the signer %.*s",
                         name, STR_ARGS(mp_str(mp_get(c->source, "signerName"))));
    return error_set(err, E_DENIED, "PodCertificateRequest %s %s: reason=\"%.*s\" message=\"%.*s\"",
                     name, mp_is(mp_get(decision, "type"), "Denied") ? "was denied" : "failed",
                     STR_ARGS(mp_str(mp_get(decision, "reason"))),
                     STR_ARGS(mp_str(mp_get(decision, "message"))));
}

static int certificate_renew(struct certificate *c, struct error *err)
{
    int rc = certificate_read_file(c->pending_path, &c->pending, err);
    bool is_new = !rc && !c->pending.len;
    if (is_new) rc = certificate_make_key(c, err);
    if (rc) return rc;
    rc = request_advance(c, err);
    for (unsigned ms = FIRST_PAUSE_MS; is_new && rc == E_BUSY && ms <= LAST_PAUSE_MS; ms *= 2) {
        usleep(ms * 1000);
        rc = request_advance(c, err);
    }
    return rc == E_BUSY ? E_TIMEOUT : rc;
}

static int64_t certificate_time_s(const struct certificate *c, const char *field)
{
    return mp_i64(mp_get(mp_read_buf(&c->issued), field), 0);
}

/* The old certificate stays in the volume when a renewal fails, even after it has expired. */
static void certificate_note_failure(const struct certificate *c, int rc, const struct error *why,
                                     struct volume_certificate *out)
{
    int64_t now_s = clock_wall_s();
    bool is_overdue = rc == E_DENIED || now_s >= certificate_time_s(c, "refreshAt") + OVERDUE_S;
    out->due_s = now_s + (is_overdue ? POLL_OVERDUE_S : POLL_S);
    if (is_overdue)
        error_set(&out->warning, rc, "PodCertificate %s: %s",
                  now_s >= certificate_time_s(c, "notAfter") ? "expired" : "refresh overdue",
                  why->text);
}

static int certificate_get(struct certificate *c, struct volume_certificate *out, struct error *err)
{
    struct error why = {0};
    int rc = certificate_read_file(c->issued_path, &c->issued, err);
    if (rc) return rc;
    if (clock_wall_s() >= certificate_time_s(c, "refreshAt")) rc = certificate_renew(c, &why);
    if (!c->issued.len) return error_set(err, rc, "%s", why.text);
    /* A node whose clock is ahead would otherwise request one certificate after another. */
    int64_t soonest_s = clock_wall_s() + POLL_OVERDUE_S, due_s = certificate_time_s(c, "refreshAt");
    out->due_s = due_s > clock_wall_s() ? due_s : soonest_s;
    if (rc) certificate_note_failure(c, rc, &why, out);
    struct str key = mp_str(mp_get(mp_read_buf(&c->issued), "key"));
    struct str chain = mp_str(mp_get(mp_read_buf(&c->issued), "chain"));
    buf_append(&out->key, key.p, key.n);
    return pod_certificate_put_chain(chain, &out->chain, err);
}

int volume_certificate(const struct volumes *v, struct str volume, unsigned index, struct mp source,
                       struct volume_certificate *out, struct error *err)
{
    mem_auto char *dir = mem_printf("%s/certificates", v->memory);
    mem_auto char *issued = mem_printf("%s/%.*s.%u", dir, STR_ARGS(volume), index);
    mem_auto char *pending = mem_printf("%s.pending", issued);
    struct certificate c = {
        .v = v, .source = source, .issued_path = issued, .pending_path = pending};
    int rc = path_make_dir(dir, 0700, err);
    if (!rc) rc = certificate_get(&c, out, err);
    buf_free(&c.issued);
    buf_free(&c.pending);
    return rc;
}
