/* Formats and parses hash chain heads and anchors (signed heads) as text. */
#include "history/verify/head.h"

#include "net/tls/signature.h"
#include "proto/codec/json.h"
#include "proto/record/layout.h"

#include <ctype.h>
#include <sodium.h>

enum { FORMAT = 1, HEAD_MAX = 4096 };

static const char signature_member[] = ",\"signature\":\"";

/* A head in its serialized form, with the cluster ID and the chain value as strings. */
struct head_text {
    struct chain_head head;
    int64_t format;
    struct str cluster, chain;
};
static const struct record_layout head_layout = LAYOUT_MAP(
    head_text, MEMBER(head_text, format, "format", .empty = RECORD_EMPTY_OMITTED),
    MEMBER(head_text, cluster, "cluster"), MEMBER(head_text, head.revision, "revision"),
    MEMBER_TIME_MS(head_text, head.time_ms, "time"), MEMBER(head_text, head.entry, "entry"),
    MEMBER(head_text, head.term, "term"), MEMBER(head_text, chain, "chain"));

void head_write(const struct chain_head *head, struct buf *out)
{
    char chain[DIGEST_HEX];
    digest_hex(&head->chain, chain);
    const struct head_text text = {*head, FORMAT, str_of(head->cluster), str_of(chain)};
    record_write_json(out, FIELD_STRUCT(NULL, &head_layout, &text));
}

bool head_read_hex(struct str hex, void *out, size_t n)
{
    size_t got;
    return hex.n == 2 * n && !sodium_hex2bin(out, n, hex.p, hex.n, NULL, &got, NULL) && got == n;
}

bool head_read_cluster(struct str id, char out[37])
{
    if (id.n != 36) return false;
    for (size_t i = 0; i < id.n; i++)
        if (!isxdigit((unsigned char)id.p[i]) && id.p[i] != '-') return false;
    memcpy(out, id.p, id.n);
    out[id.n] = '\0';
    return true;
}

int head_read(struct str json, struct chain_head *out, struct error *err)
{
    buf_auto struct buf packed = BUF_INIT;
    struct head_text t = {0};
    if (json.n > HEAD_MAX || json_parse(json.p, json.n, &packed, NULL))
        return error_set(err, E_INVALID, "this is not a valid log head");
    int rc = record_read(&head_layout, mp_read_buf(&packed), &t, NULL);
    if (t.format > FORMAT)
        return error_set(err, E_UNSUPPORTED, "a newer version of Logship wrote this log head");
    if (rc || !head_read_cluster(t.cluster, t.head.cluster) ||
        !head_read_hex(t.chain, &t.head.chain, sizeof t.head.chain))
        return error_set(err, E_INVALID, "this is not a valid log head");
    *out = t.head;
    return 0;
}

int anchor_write(struct str object, const struct signature_key *key, struct buf *out,
                 struct error *err)
{
    buf_auto struct buf signature = BUF_INIT;
    int rc = signature_make(key, object, &signature, err);
    if (rc) return rc;
    buf_append(out, object.p, object.n - 1);
    buf_printf(out, "%s%s\"}\n", signature_member, signature.data);
    return 0;
}

int anchor_read(struct str line, const struct signature_key *key, struct chain_head *out,
                struct error *err)
{
    buf_auto struct buf text = BUF_INIT;
    const char *at = line.n > HEAD_MAX || !line.n
                         ? NULL
                         : memmem(line.p, line.n, signature_member, strlen(signature_member));
    if (!at || !str_ends(line, "\"}"))
        return error_set(err, E_INVALID, "this is not a signed head");
    const char *signature = at + strlen(signature_member), *end = line.p + line.n - 2;
    if (signature > end) return error_set(err, E_INVALID, "this is not a signed head");
    buf_append(&text, line.p, (size_t)(at - line.p));
    buf_putc(&text, '}');
    if (!signature_check(key, buf_str(&text), (struct str){signature, (size_t)(end - signature)}))
        return error_set(err, E_DENIED, "it was changed, or signed with another key");
    return head_read(buf_str(&text), out, err);
}
