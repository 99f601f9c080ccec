#include "api/write/equal_pods.h"

#include "base/mem.h"
#include "proto/scalar/names.h"

enum { KEPT = 8, BODY_MAX = 64 * 1024 };

/* A cached request and its result. The request body is `before`, then the pod's name if it has one, then `after`. */
struct equal_pod {
    struct buf text; /* The storage for the entry's strings. */
    struct str target, manager, before, after;
    istr user;
    int64_t now_s;
    struct object_parts made; /* The result. made.body is NULL if the entry is unused. */
};

struct equal_pods {
    struct equal_pod pods[KEPT];
    unsigned next; /* Selects the entry to replace next. */
    uint64_t found;
};

struct equal_pods *equal_pods_new(void)
{
    return mem_new(struct equal_pods);
}

static void equal_pod_clear(struct equal_pod *p)
{
    doc_unref(p->made.body);
    doc_unref(p->made.status);
    buf_free(&p->text);
    *p = (struct equal_pod){0};
}

void equal_pods_forget(struct equal_pods *e)
{
    for (unsigned i = 0; i < KEPT; i++) equal_pod_clear(&e->pods[i]);
}

void equal_pods_free(struct equal_pods *e)
{
    if (e) equal_pods_forget(e);
    mem_free(e);
}

static bool has_prefix(struct str s, struct str prefix)
{
    return s.n >= prefix.n && memcmp(s.p, prefix.p, prefix.n) == 0;
}

static bool equal_pod_matches(const struct equal_pod *p, const struct pod_request *r,
                              struct str *name)
{
    size_t fixed = p->before.n + p->after.n;
    if (!p->made.body || p->now_s != r->now_s || p->user != r->user || r->body.n < fixed ||
        !has_prefix(r->body, p->before) || !str_eq(p->target, r->target) ||
        !str_eq(p->manager, r->manager))
        return false;
    *name = (struct str){r->body.p + p->before.n, r->body.n - fixed};
    if (!str_eq((struct str){name->p + name->n, p->after.n}, p->after)) return false;
    return p->made.name.n ? !name_check_dns_subdomain(*name) : !name->n;
}

bool equal_pods_find(struct equal_pods *e, const struct pod_request *r, struct object_parts *out)
{
    struct str name;
    for (unsigned i = 0; i < KEPT; i++) {
        const struct equal_pod *p = &e->pods[i];
        if (!equal_pod_matches(p, r, &name)) continue;
        e->found++;
        *out = p->made;
        out->name = name;
        doc_ref(out->body);
        doc_ref(out->status);
        return true;
    }
    return false;
}

uint64_t equal_pods_hits(const struct equal_pods *e)
{
    return e->found;
}

/* Finds the offset of NAME in "name": "NAME", provided that the quoted name occurs nowhere else. A body with \u escapes
 * is not accepted, because it could spell the pod's name differently, and the match would then be some other field. */
static bool find_name(struct str body, struct str name, size_t *at)
{
    buf_auto struct buf quoted = BUF_INIT;
    static const char key[] = "\"name\"";
    buf_printf(&quoted, "\"%.*s\"", STR_ARGS(name));
    const char *found = memmem(body.p, body.n, quoted.data, quoted.len);
    if (!found || (memchr(body.p, '\\', body.n) && memmem(body.p, body.n, "\\u", 2))) return false;
    size_t begin = (size_t)(found - body.p), behind = begin + quoted.len, colon = begin;
    if (memmem(body.p + behind, body.n - behind, quoted.data, quoted.len)) return false;
    while (colon && strchr(" \t\r\n", body.p[colon - 1])) colon--;
    *at = begin + 1;
    return colon >= sizeof key && body.p[colon - 1] == ':' &&
           memcmp(body.p + colon - sizeof key, key, sizeof key - 1) == 0;
}

static struct str keep_text(struct buf *text, struct str s)
{
    struct str kept = {text->data + text->len, s.n};
    buf_append(text, s.p, s.n);
    return kept;
}

void equal_pods_keep(struct equal_pods *e, const struct pod_request *r,
                     const struct object_parts *made)
{
    size_t at = r->body.n;
    if (r->body.n > BODY_MAX || (made->name.n && !find_name(r->body, made->name, &at))) return;
    struct equal_pod *p = &e->pods[e->next++ % KEPT];
    equal_pod_clear(p);
    /* Reserve all the space first, because growing the buffer would invalidate the strings that point into it. */
    buf_reserve(&p->text, r->body.n + r->target.n + r->manager.n + made->name.n +
                              made->generate_name.n + made->node.n + 1);
    struct str body = keep_text(&p->text, r->body);
    p->before = (struct str){body.p, at};
    at += made->name.n;
    p->after = (struct str){body.p + at, body.n - at};
    p->target = keep_text(&p->text, r->target);
    p->manager = keep_text(&p->text, r->manager);
    p->user = r->user;
    p->now_s = r->now_s;
    p->made = (struct object_parts){.body = doc_ref(made->body), .status = doc_ref(made->status)};
    p->made.name = keep_text(&p->text, made->name);
    p->made.generate_name = keep_text(&p->text, made->generate_name);
    if (made->node.n) p->made.node = keep_text(&p->text, made->node);
}
