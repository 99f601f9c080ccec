/* Input: a kind, and an answer of a storage driver or a record of a mount. What is taken can be written to the masters,
 * and names no path outside of the agent's directory; an error shows no secret. */
#include "node/csi/csi_internal.h"
#include "proto/codec/json.h"

#include <assert.h>

static void fuzz_plugin(struct str bytes)
{
    struct csi_driver d = {0};
    Csi__PluginInfo *info = csi__plugin_info__unpack(NULL, bytes.n, (const uint8_t *)bytes.p);
    if (info && csi_driver_from_plugin(info, "/socket", &d, NULL) == 0)
        assert(d.name[0] && !strchr(d.name, '/') && d.endpoint[0] == '/' && d.version);
    csi_answer_free(info);
}

static void fuzz_node(struct str bytes)
{
    struct csi_driver d = {0};
    struct doc *topology = NULL;
    Csi__NodeInfo *info = csi__node_info__unpack(NULL, bytes.n, (const uint8_t *)bytes.p);
    if (info && csi_driver_from_node(info, &d, &topology, NULL) == 0)
        assert(mp_valid(doc_bytes(topology).p, topology->len) && str_is_utf8(str_of(d.node_id)) &&
               d.most_volumes >= 0);
    doc_unref(topology);
    csi_answer_free(info);
}

static void fuzz_record(struct str bytes)
{
    struct buf buf_auto record = BUF_INIT;
    if (json_parse(bytes.p, bytes.n, &record, NULL) < 0 ||
        !csi_record_is_valid(mp_read_buf(&record)))
        return;
    struct arena *arena = arena_new();
    struct csi_paths p;
    csi_paths_of(&(struct csi){.options.root = "/root"}, mp_read_buf(&record), arena, &p);
    const char *const all[] = {p.staging,     p.staging_data, p.target,
                               p.target_data, p.pod_link,     p.device};
    for (size_t i = 0; i < sizeof all / sizeof *all; i++)
        assert(!all[i] || (str_starts(str_of(all[i]), "/root/p") && !strstr(all[i], "/../")));
    arena_free(arena);
}

/* The first line is the secret. */
static void fuzz_error(struct str bytes)
{
    struct buf buf_auto secrets = BUF_INIT, shown = BUF_INIT;
    struct str secret;
    if (!str_split(&bytes, '\n', &secret) || !secret.n || memchr(secret.p, '*', secret.n)) return;
    mp_put_str(&secrets, secret);
    csi_redact(bytes, &secrets, &shown);
    assert(!memmem(shown.data, shown.len, secret.p, secret.n));
    if (secret.n > 4 && shown.len >= 4)
        assert(memcmp(shown.data + shown.len - 4, secret.p, 4) != 0);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);
int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static void (*const kinds[])(struct str) = {fuzz_plugin, fuzz_node, fuzz_record, fuzz_error};
    if (size) kinds[data[0] % 4]((struct str){(const char *)data + 1, size - 1});
    return 0;
}
