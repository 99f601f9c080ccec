#include "history/erasure/old_documents.h"

struct written {
    struct digest digest;
    size_t chain;
};

static void add_document(struct old_documents *o, int part, const struct doc *d, bool given,
                         bool stays)
{
    if (!d) {
        o->chain[part] = 0;
        return;
    }
    bool *chains = (bool *)o->chains.data;
    bool same = o->chain[part] && !given && digest_equal(&o->last[part], doc_digest(d));
    if (same) return;
    if (given || !o->chain[part]) {
        o->chain[part] = (int64_t)o->chains.len + 1;
        buf_append(&o->chains, &stays, sizeof stays);
    } else if (stays) {
        chains[o->chain[part] - 1] = true;
    }
    const struct written w = {*doc_digest(d), (size_t)o->chain[part] - 1};
    buf_append(&o->written, &w, sizeof w);
    o->last[part] = *doc_digest(d);
}

void old_documents_add(struct old_documents *o, const struct object *version,
                       const bool given[PARTS], bool stays)
{
    add_document(o, PART_BODY, version ? version->body : NULL, given[PART_BODY], stays);
    add_document(o, PART_STATUS, version ? status_doc(version->status) : NULL, given[PART_STATUS],
                 stays);
}

static void keep(struct old_documents *o, const struct digest *d)
{
    map_put(&o->kept, d, sizeof *d, o);
}

void old_documents_decide(struct old_documents *o, const struct object *present)
{
    const struct written *all = (const struct written *)o->written.data;
    bool *chains = (bool *)o->chains.data, more = true;
    size_t count = o->written.len / sizeof *all;
    const struct doc *status = present ? status_doc(present->status) : NULL;
    if (present) keep(o, doc_digest(present->body));
    if (status) keep(o, doc_digest(status));
    while (more) {
        more = false;
        for (size_t i = 0; i < count; i++) {
            bool kept = map_get(&o->kept, &all[i].digest, sizeof all[i].digest) != NULL;
            if (kept == chains[all[i].chain]) continue;
            chains[all[i].chain] = more = true;
            if (!kept) keep(o, &all[i].digest);
        }
    }
}

bool old_documents_is_old(const struct old_documents *o, const struct doc *d)
{
    return !map_get(&o->kept, doc_digest(d), sizeof(struct digest));
}

void old_documents_free(struct old_documents *o)
{
    buf_free(&o->written);
    buf_free(&o->chains);
    map_free(&o->kept);
}
