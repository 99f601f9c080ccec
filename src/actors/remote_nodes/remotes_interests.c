/* Indexes the pods that were sent to nodes by the ConfigMaps and Secrets that they use, and sends them again when one
 * of those changes. An entry lasts as long as its pod, even if the leadership is lost. */
#include "actors/remote_nodes/remotes_internal.h"

/* The pods that use one ConfigMap or Secret. */
struct interest {
    struct list uses;
    size_t count;
    /* The first `due` uses have to be sent again. Each then moves to the end, so frequent changes starve no pod. */
    size_t due;
    struct list outdated; /* Links the interest into remotes.outdated while `due` is not 0. */
    size_t key_len;
    char key[];
};

struct interest_use {
    struct list link;
    struct interest *interest;
    struct using_pod *pod;
};

struct using_pod {
    struct ident *id;
    struct remote *remote;
    size_t count;
    struct interest_use uses[];
};

/* The key contains the addresses of the kind and the interned namespace, which are unique within a process. */
static void interest_key(struct buf *out, const struct kind *kind, istr ns, struct str name)
{
    buf_clear(out);
    buf_append(out, &kind, sizeof(struct kind *));
    buf_append(out, &ns, sizeof ns);
    buf_append(out, name.p, name.n);
}

static struct interest *interest_of(struct remotes *r, struct str key)
{
    struct interest *in = map_get(&r->interests, key.p, key.n);
    if (in) return in;
    in = mem_zalloc(sizeof *in + key.n);
    list_init(&in->uses);
    list_init(&in->outdated);
    in->key_len = key.n;
    memcpy(in->key, key.p, key.n);
    map_put(&r->interests, in->key, key.n, in);
    return in;
}

static void using_pod_free(struct remotes *r, struct using_pod *pod)
{
    if (!pod) return;
    for (size_t i = 0; i < pod->count; i++) {
        struct interest *in = pod->uses[i].interest;
        list_remove(&pod->uses[i].link);
        if (in->due > --in->count) in->due = in->count;
        if (in->count) continue;
        list_remove(&in->outdated);
        mem_free(map_del(&r->interests, in->key, in->key_len));
    }
    ident_unref(pod->id);
    mem_free(pod);
}

void interests_drop_pod(struct remotes *r, struct remote *remote, const struct ident *pod)
{
    using_pod_free(r, map_del(&remote->users, &pod->uid, sizeof pod->uid));
}

void interests_add_pod(struct remotes *r, struct remote *remote, const struct remote_message *m)
{
    buf_auto struct buf key = BUF_INIT;
    struct using_pod *pod = mem_alloc(sizeof *pod + m->reference_count * sizeof *pod->uses);
    *pod = (struct using_pod){
        .id = ident_ref(m->pod->id), .remote = remote, .count = m->reference_count};
    for (size_t i = 0; i < pod->count; i++) {
        interest_key(&key, m->references[i].kind, pod->id->ns, m->references[i].name);
        struct interest *in = interest_of(r, buf_str(&key));
        pod->uses[i] = (struct interest_use){.interest = in, .pod = pod};
        list_push(&in->uses, &pod->uses[i].link);
        in->count++;
    }
    using_pod_free(r, map_put(&remote->users, &pod->id->uid, sizeof pod->id->uid, pod));
}

void interests_note_change(struct remotes *r, const struct object *used)
{
    buf_auto struct buf key = BUF_INIT;
    interest_key(&key, used->id->kind, used->id->ns, object_name(used));
    struct interest *in = map_get(&r->interests, key.data, key.len);
    if (!in) return;
    if (!in->due) list_push(&r->outdated, &in->outdated);
    in->due = in->count;
}

bool interests_resend_one(struct remotes *r)
{
    struct list *first = list_shift(&r->outdated);
    if (!first) return false;
    struct interest *in = container_of(first, struct interest, outdated);
    if (--in->due) list_push(&r->outdated, first);
    struct interest_use *use = container_of(in->uses.next, struct interest_use, link);
    list_remove(&use->link);
    list_push(&in->uses, &use->link);
    struct object *pod = remotes_pod(r, use->pod->id);
    if (pod && use->pod->remote->edge) remotes_queue_pod(r, use->pod->remote, pod);
    return true;
}
