/* Indexes live watches by topic (kind, namespace and name, or a pod's node), to find those that a change affects. */
#include "api/watch/watch.h"

#include "base/mem.h"

struct topic {
    struct list watches;
    size_t key_len;
    char key[];
};

/* Builds a key from the kind, namespace and name. Each string ends with a NUL, which no name can contain. "*" is the
 * wildcard. */
static void topic_key(struct buf *out, const struct kind *kind, const char *ns, const char *name)
{
    buf_clear(out);
    buf_append(out, &kind->index, sizeof kind->index);
    buf_append(out, ns, strlen(ns) + 1);
    buf_append(out, name, strlen(name) + 1);
}

/* This takes the place of the namespace in the topic of one node's pods. No namespace can have this name. */
static const char topic_of_node[] = "/node";

void topic_join(struct watch *w)
{
    buf_auto struct buf key = BUF_INIT;
    struct str node = filter_node(&w->filter, w->encoder.version->kind);
    mem_auto char *node_name = node.p ? mem_strndup(node.p, node.n) : NULL;
    if (node_name)
        topic_key(&key, kind_pod, topic_of_node, node_name);
    else
        topic_key(&key, w->encoder.version->kind, w->ns ? w->ns : "*", w->name ? w->name : "*");
    struct topic *t = map_get(&w->hub->topics, key.data, key.len);
    if (!t) {
        t = mem_alloc(sizeof *t + key.len);
        list_init(&t->watches);
        t->key_len = key.len;
        memcpy(t->key, key.data, key.len);
        map_put(&w->hub->topics, t->key, t->key_len, t);
    }
    list_push(&t->watches, &w->by_topic);
    w->topic = t;
}

void topic_leave(struct watch *w)
{
    struct topic *t = w->topic;
    if (!t) return;
    w->topic = NULL;
    list_remove(&w->by_topic);
    if (!list_empty(&t->watches)) return;
    map_del(&w->hub->topics, t->key, t->key_len);
    mem_free(t);
}

void topic_each(struct watch_hub *h, const struct feed_change *c,
                void (*visit)(struct watch *w, const struct feed_change *c, void *ctx), void *ctx)
{
    const struct ident *id = (c->after ? c->after : c->before)->id;
    istr from = c->before ? c->before->node : NULL, to = c->after ? c->after->node : NULL;
    /* No topic is visited twice, also for a cluster-scoped object and for one that is named "*". */
    const char *name = strcmp(id->name, "*") == 0 ? NULL : id->name;
    const char *keys[][2] = {{id->ns, name},      {id->ns, "*"},
                             {"*", name},         {"*", "*"},
                             {topic_of_node, to}, {topic_of_node, from == to ? NULL : from}};
    buf_auto struct buf key = BUF_INIT;
    for (size_t i = 0; i < COUNT_OF(keys) && h->topics.count; i++) {
        if (!keys[i][0] || !keys[i][1]) continue;
        topic_key(&key, id->kind, keys[i][0], keys[i][1]);
        struct topic *t = map_get(&h->topics, key.data, key.len);
        if (!t) continue;
        list_each(it, &t->watches) visit(container_of(it, struct watch, by_topic), c, ctx);
    }
}
