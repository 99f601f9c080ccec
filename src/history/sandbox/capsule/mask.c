#include "history/sandbox/capsule/mask.h"

#include "history/sandbox/capsule/mask_text.h"
#include "history/sandbox/capsule/mask_value.h"
#include "proto/object/edit.h"

#include <stdio.h>

struct masking {
    struct stand_ins *stand_ins;
    /* The masked capsule, or NULL during the first pass, which only learns names. */
    struct capsule *to;
};

static struct str masked_text(const struct masking *m, struct str text, struct buf *own)
{
    if (!text.n) return text;
    mask_text(m->stand_ins, text, own);
    return buf_str(own);
}

/* The name and the spec of a CRD define a kind, so they are not masked. */
static struct str masked_name(const struct masking *m, const struct kind *kind, struct str name,
                              struct buf *own)
{
    if (kind == kind_crd) return name;
    name = masked_text(m, name, own);
    return name.n > ACTOR_NAME_MAX ? (struct str){name.p, ACTOR_NAME_MAX} : name;
}

static struct doc *masked_doc(const struct masking *m, const struct kind *kind, struct doc *d)
{
    buf_auto struct buf out = BUF_INIT;
    if (!d) return NULL;
    mask_document(m->stand_ins, doc_root(d), &out);
    if (kind != kind_crd) return doc_from_buf(&out);
    return edit_doc(d, "metadata", mp_get(mp_read_buf(&out), "metadata").raw);
}

static void mask_object(void *ctx, const struct object *o)
{
    const struct masking *m = ctx;
    const struct kind *kind = o->id->kind;
    buf_auto struct buf name = BUF_INIT, node = BUF_INIT;
    struct doc *whole = status_whole(o->status);
    struct doc *body = masked_doc(m, kind, o->body), *status = masked_doc(m, kind, whole);
    struct object_texts texts = {.name = masked_name(m, kind, object_name(o), &name),
                                 .node = masked_text(m, istr_str(o->node), &node)};
    if (m->to && o->id->ns) texts.ns = str_of(m->to->head.ns);
    if (m->to) capsule_put(m->to, o, texts, doc_ref(body), doc_ref(status));
    doc_unref(body);
    doc_unref(status);
    doc_unref(whole);
}

static int mask_event(void *ctx, const struct entry_head *head, const struct txn *txn,
                      uint64_t revision, const struct event *original)
{
    const struct masking *m = ctx;
    buf_auto struct buf user = BUF_INIT, caller = BUF_INIT, name = BUF_INIT, node = BUF_INIT;
    struct buf texts[4] = {{0}};
    struct txn own = *txn;
    struct event e = *original;
    (void)revision;
    mask_user(m->stand_ins, txn->user, &user);
    own.user = buf_str(&user);
    if (txn->caller.doc.type == MP_MAP) mask_caller(m->stand_ins, txn->caller.doc, &caller);
    own.caller.doc = mp_read_buf(&caller);
    if (m->to && e.ns.p) e.ns = str_of(m->to->head.ns);
    e.name = masked_name(m, e.kind, e.name, &name);
    e.node = masked_text(m, e.node, &node);
    for (int i = 0; i < 4; i++) e.condition.all[i] = masked_text(m, e.condition.all[i], &texts[i]);
    e.body = masked_doc(m, e.kind, e.body);
    e.status = masked_doc(m, e.kind, e.status);
    if (m->to) capsule_add(m->to, head, &own, &e);
    doc_unref(e.body);
    doc_unref(e.status);
    for (int i = 0; i < 4; i++) buf_free(&texts[i]);
    return 0;
}

static void mask_all(struct masking *m, const struct capsule *c)
{
    capsule_each_object(c->state, mask_object, m);
    capsule_events(c, mask_event, m, NULL);
}

struct capsule *capsule_mask(const struct capsule *c, const char *const *words,
                             unsigned counts[STAND_IN_CLASSES])
{
    buf_auto struct buf ns = BUF_INIT;
    struct masking m = {stand_ins_new(), NULL};
    for (; words && *words; words++)
        stand_ins_register_word(m.stand_ins, STAND_IN_WORD, str_of(*words));
    mask_all(&m, c);
    stand_ins_begin(m.stand_ins);
    m.to = capsule_new(&c->head, c->state->cluster, c->state->revision);
    m.to->state->format = c->state->format;
    m.to->head.masked = true;
    mask_text(m.stand_ins, str_of(c->head.ns), &ns);
    snprintf(m.to->head.ns, sizeof m.to->head.ns, "%s", ns.data);
    mask_all(&m, c);
    capsule_finish(m.to);
    memcpy(counts, m.stand_ins->used, sizeof m.stand_ins->used);
    stand_ins_free(m.stand_ins);
    return m.to;
}
