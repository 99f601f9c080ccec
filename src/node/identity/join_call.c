#include "node/identity/join_call.h"

#include "base/files.h"
#include "base/mem.h"
#include "base/text_file.h"
#include "base/trace.h"
#include "net/http_client/http_client.h"
#include "proto/codec/json.h"

#include <stdio.h>

int join_call(const char *address, struct tls_config *tls, const char *path, struct str json,
              unsigned timeout_ms, struct buf *answer, struct error *err)
{
    buf_auto struct buf text = BUF_INIT;
    struct error why = {0};
    int status = http_fetch(address, tls, json.n ? "POST" : "GET", path,
                            json.n ? "Content-Type: application/json\r\n" : NULL, json.p, json.n,
                            timeout_ms, &text, &why);
    if (status == E_DENIED) return error_set(err, E_CORRUPT, "%s: %s", address, why.text);
    if (status < 0) return error_set(err, E_CLOSED, "%s does not answer: %s", address, why.text);
    buf_clear(answer);
    if (status == 401 || status == 404 || !text.len ||
        json_parse(text.data, text.len, answer, NULL))
        return error_set(err, E_INVALID,
                         "%s does not accept join tokens. If its cluster was not created by "
                         "'logship init', run 'logship init --adopt' on each of its masters first",
                         address);
    if (status == 200) return 0;
    struct mp refusal = mp_read_buf(answer);
    struct str message = mp_str(mp_get(refusal, "message"));
    bool passes = status == 429 || status == 503 || mp_is(mp_get(refusal, "reason"), "Busy");
    return error_set(err, passes ? E_BUSY : E_DENIED, "%.*s", STR_ARGS(message));
}

int join_save_certificate(struct key_list *holder, struct mp answer, const char *file,
                          struct error *err)
{
    while (holder->certificate_count) key_list_drop_certificate(holder, 0);
    int rc = key_list_read(holder, mp_str(mp_get(answer, "certificate")), err);
    if (!rc && key_list_find_certificate(holder, holder->keys[0]) != 0)
        rc = error_set(err, E_INVALID,
                       "the master did not send a certificate for this machine's key");
    return rc ? rc : key_list_save(holder, file, err);
}

int join_save_ca(struct mp answer, const char *ca_file, struct error *err)
{
    key_list_auto struct key_list trusted = {0};
    int rc = key_list_read(&trusted, mp_str(mp_get(answer, "authority")), err);
    if (!rc && (!trusted.certificate_count || trusted.key_count))
        rc = error_set(err, E_INVALID, "the master did not send its CA certificate");
    return rc ? rc : key_list_save(&trusted, ca_file, err);
}

static bool is_own_address(struct mp masters, const char *address)
{
    mp_each(it, masters)
        if (mp_is(mp_get(it.value, "api"), address)) return true;
    return false;
}

int join_save_masters(struct mp answer, const char *joined_at, const char *masters_file,
                      struct error *err)
{
    buf_auto struct buf text = BUF_INIT;
    struct mp masters = mp_get(answer, "masters");
    struct known_masters before = {0};
    mp_each(it, masters) {
        struct str api = mp_str(mp_get(it.value, "api")), node = mp_str(mp_get(it.value, "node"));
        if (api.n && node.n) buf_printf(&text, "%.*s %.*s\n", STR_ARGS(api), STR_ARGS(node));
    }
    if (!text.len) return 0;
    struct str cluster = mp_str(mp_get(answer, "address"));
    if (cluster.n) buf_printf(&text, "%.*s cluster\n", STR_ARGS(cluster));
    unsigned sites = 0;
    mp_each(it, mp_path(answer, "sites.addresses")) {
        struct str address = mp_str(it.value);
        if (address.n && !str_eq(address, cluster) && sites++ < KNOWN_SITES_MAX)
            buf_printf(&text, "%.*s site\n", STR_ARGS(address));
    }
    struct error problem = {0};
    /* The addresses before a malformed line are kept. */
    if (!joined_at && known_masters_load(&before, masters_file, &problem) == E_INVALID)
        trace_warn("node", "rewriting the invalid list of masters: %s", problem.text);
    if (joined_at && !is_own_address(masters, joined_at))
        buf_printf(&text, "%s joined\n", joined_at);
    for (unsigned i = 0; i < before.shared_count; i++)
        if (before.is_joined[i]) buf_printf(&text, "%s joined\n", before.shared[i]);
    return files_update(masters_file, buf_str(&text), 0644, err);
}

int known_masters_load(struct known_masters *out, const char *file, struct error *err)
{
    buf_auto struct buf text = BUF_INIT;
    int rc = text_file_read(file, &text, err);
    struct str rest = buf_str(&text), line;
    unsigned joined = 0;
    out->count = out->shared_count = 0;
    while (!rc && text_line(&rest, &line)) {
        char api[sizeof *out->api], node[sizeof *out->node];
        mem_auto char *copy = mem_strndup(line.p, line.n);
        if (!line.n || *copy == '#') continue;
        if (sscanf(copy, "%271s %271s", api, node) != 2)
            return error_set(err, E_INVALID,
                             "%s: each line must have a master's addresses for the API and for "
                             "nodes, such as 192.0.2.1:6443 192.0.2.1:7100",
                             file);
        bool is_joined = strcmp(node, "joined") == 0;
        if (!is_joined && strcmp(node, "cluster") != 0 && strcmp(node, "site") != 0) {
            if (out->count == KNOWN_MASTERS_MAX) continue;
            memcpy(out->api[out->count], api, sizeof api);
            memcpy(out->node[out->count++], node, sizeof node);
            continue;
        }
        /* The other entries are left for the addresses that the masters may publish later. */
        if (out->shared_count == KNOWN_SHARED_MAX || (is_joined && ++joined > KNOWN_JOINED_MAX))
            return error_set(err, E_INVALID,
                             "%s: at most %d lines may end in \"joined\", and one in \"cluster\": "
                             "remove the others",
                             file, KNOWN_JOINED_MAX);
        out->is_joined[out->shared_count] = is_joined;
        memcpy(out->shared[out->shared_count++], api, sizeof api);
    }
    return rc || out->count ? rc : error_set(err, E_INVALID, "%s lists no masters", file);
}
