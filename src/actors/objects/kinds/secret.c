/* Decides commands for Secrets and ConfigMaps, rejecting changes to those that are marked immutable. */
#include "actors/objects/kinds/kinds_internal.h"

static const char *const immutable_fields[] = {"data", "stringData", "binaryData"};

static bool secret_may_change(const struct actor *a, const struct command *c, struct decision *out)
{
    struct mp old = doc_root(a->object->body), new = doc_root(c->body);
    bool immutable = mp_bool(mp_get(old, "immutable"), false);
    if (immutable && !mp_bool(mp_get(new, "immutable"), false)) {
        decision_invalid(out, a,
                         "immutable: Forbidden: field is immutable when `immutable` is set");
        return false;
    }
    for (unsigned i = 0; immutable && i < COUNT_OF(immutable_fields); i++) {
        struct mp before = mp_get(old, immutable_fields[i]),
                  after = mp_get(new, immutable_fields[i]);
        if ((before.type == MP_END && after.type == MP_END) || mp_same(before, after)) continue;
        decision_invalid(out, a, "%s: Forbidden: field is immutable when `immutable` is set",
                         immutable_fields[i]);
        return false;
    }
    return true;
}

void secret_decide(struct world *w, const struct actor *a, const struct command *c, int64_t now_ms,
                   struct decision *out)
{
    if (c->op == COMMAND_UPDATE && c->body) {
        if (!object_meets_preconditions(a, c, out) || !secret_may_change(a, c, out)) return;
    }
    object_decide(w, a, c, now_ms, out);
}
