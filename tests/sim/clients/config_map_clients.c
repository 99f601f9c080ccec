/* Clients that read and write the config maps judged by checks/linearizability.c, over HTTP: PUT
 * with and without a version, merge and JSON patches, deletes with preconditions. Connections
 * break at any point. */
#include "clients/api_client.h"

#define KEYS_PATH "/api/v1/namespaces/default/configmaps"

struct config_map_client {
    struct api_client client;
    unsigned number;
    size_t op; /* position in the history + 1, 0: none */
    uint64_t known[64], values[64];
};

struct config_map_clients {
    struct config_map_client *clients;
    unsigned count;
};

static void key_next(void *arg);

static struct op *key_op(struct config_map_client *c)
{
    return &c->client.sim->history.ops[c->op - 1];
}

static void key_think(struct config_map_client *c)
{
    struct sim *s = c->client.sim;
    c->op = 0;
    sim_after(s, NULL, random_below(s, 6 * s->profile.think_us), key_next, c);
}

static void key_count(struct sim *s, const struct op *op)
{
    if (!op->returned_us)
        s->history.open++;
    else if (op->http >= 400)
        s->history.refused++;
    else if (op->kind == OP_READ || op->kind == OP_LIST)
        s->counts.reads++;
    else
        s->history.acknowledged++;
}

static void key_learn(struct config_map_client *c, struct op *op, struct mp doc)
{
    op->revision = answer_revision(doc);
    str_to_u64(mp_str(mp_path(doc, "data.v")), &op->seen_value);
    op->removed = op->kind == OP_DELETE && op->http < 400;
    /* If the command was repeated and had been carried out before, the answer has no uid. */
    if (op->removed) uid_parse(mp_str(mp_path(doc, "details.uid")), &op->uid);
    c->known[op->key] = op->http < 400 && !op->removed ? op->revision : 0;
    c->values[op->key] = op->http < 400 && !op->removed ? op->seen_value : 0;
}

static void key_answered(void *arg, const struct api_answer *a)
{
    struct config_map_client *c = arg;
    struct sim *s = c->client.sim;
    struct op *op = key_op(c);
    op->returned_us = op_has_outcome(op, a->http) ? s->now_us : 0;
    op->seen_limit = s->truth.revision;
    op->http = a->http;
    if (op->returned_us && a->http < 500) key_learn(c, op, a->doc);
    key_count(s, op);
    sim_log(s, "%s %s k%d = %llu (if r%llu, was %llu) at m%u: %d r%llu", c->client.name,
            op_names[op->kind], op->key,
            (unsigned long long)(op->kind == OP_READ ? op->seen_value : op->value),
            (unsigned long long)op->precondition, (unsigned long long)op->tested, c->client.at + 1,
            a->http, (unsigned long long)op->revision);
    if (!a->http || a->http == 503) api_client_reconnect(&c->client);
    key_think(c);
}

/* --- requests --- */

static void key_version(struct buf *b, const struct op *op)
{
    if (op->precondition)
        buf_printf(b, ",\"resourceVersion\":\"%llu\"", (unsigned long long)op->precondition);
}

static void key_put(struct config_map_client *c, const struct op *op, const char *target)
{
    bool create = op->kind == OP_CREATE;
    buf_auto struct buf b = BUF_INIT;
    buf_printf(&b, "{\"metadata\":{\"name\":\"k%d\"", op->key);
    key_version(&b, op);
    buf_printf(&b, "},\"data\":{\"text\":\"%s\",\"v\":\"%llu\"}}", sim_padding(c->client.sim),
               (unsigned long long)op->value);
    api_client_call(&c->client, create ? "POST" : "PUT", create ? KEYS_PATH : target,
                    "application/json", b.data, key_answered, c);
}

static void key_merge(struct config_map_client *c, const struct op *op, const char *target)
{
    buf_auto struct buf b = BUF_INIT;
    buf_printf(&b, "{\"metadata\":{\"labels\":{\"by\":\"%s\"}", c->client.name);
    key_version(&b, op);
    buf_printf(&b, "},\"data\":{\"v\":\"%llu\"}}", (unsigned long long)op->value);
    api_client_call(&c->client, "PATCH", target, "application/merge-patch+json", b.data,
                    key_answered, c);
}

static void key_test(struct config_map_client *c, struct op *op, const char *target)
{
    buf_auto struct buf b = BUF_INIT;
    op->tested = c->values[op->key];
    op->precondition = 0;
    buf_printf(&b,
               "[{\"op\":\"test\",\"path\":\"/data/v\",\"value\":\"%llu\"},"
               "{\"op\":\"replace\",\"path\":\"/data/v\",\"value\":\"%llu\"}]",
               (unsigned long long)op->tested, (unsigned long long)op->value);
    api_client_call(&c->client, "PATCH", target, "application/json-patch+json", b.data,
                    key_answered, c);
}

static void key_delete(struct config_map_client *c, const struct op *op, const char *target)
{
    buf_auto struct buf b = BUF_INIT;
    if (op->precondition)
        buf_printf(&b, "{\"preconditions\":{\"resourceVersion\":\"%llu\"}}",
                   (unsigned long long)op->precondition);
    api_client_call(&c->client, "DELETE", target, b.len ? "application/json" : NULL, b.data,
                    key_answered, c);
}

static void key_update(struct config_map_client *c, struct op *op, const char *target)
{
    uint64_t how = random_below(c->client.sim, 3);
    if (how == 0 && c->values[op->key])
        key_test(c, op, target);
    else if (how == 1)
        key_merge(c, op, target);
    else
        key_put(c, op, target);
}

static struct op key_choose(struct config_map_client *c)
{
    static const enum op_kind mix[] = {OP_READ,   OP_READ,   OP_READ,   OP_UPDATE, OP_UPDATE,
                                       OP_UPDATE, OP_UPDATE, OP_CREATE, OP_CREATE, OP_DELETE};
    struct sim *s = c->client.sim;
    struct op op = {.kind = mix[random_below(s, sizeof mix / sizeof *mix)],
                    .client = c->number,
                    .key = (int)random_below(s, s->key_count),
                    .value = ++s->next_value,
                    .invoked_us = s->now_us,
                    .over_http = true};
    if (op.kind == OP_UPDATE || op.kind == OP_DELETE)
        op.precondition = random_chance(s, 600) ? c->known[op.key] : 0;
    return op;
}

static void key_next(void *arg)
{
    struct config_map_client *c = arg;
    struct sim *s = c->client.sim;
    if (!s->clients_active) return;
    if (random_chance(s, 50)) api_client_reconnect(&c->client);
    c->op = history_begin(s, key_choose(c)) + 1;
    struct op *op = key_op(c);
    mem_auto char *target = mem_printf(KEYS_PATH "/k%d", op->key);
    if (op->kind == OP_READ)
        api_client_call(&c->client, "GET", target, NULL, NULL, key_answered, c);
    else if (op->kind == OP_DELETE)
        key_delete(c, op, target);
    else if (op->kind == OP_UPDATE)
        key_update(c, op, target);
    else
        key_put(c, op, target);
}

void config_map_clients_start(struct sim *s)
{
    struct config_map_clients *all = s->api_clients->keys = mem_new(struct config_map_clients);
    all->count = (unsigned)random_between(s, 1, 4);
    all->clients = mem_zalloc(all->count * sizeof *all->clients);
    for (unsigned i = 0; i < all->count; i++) {
        struct config_map_client *c = &all->clients[i];
        mem_auto char *name = mem_printf("h%u", i + 1);
        api_client_init(&c->client, s, name);
        c->number = 100 + i;
        key_think(c);
    }
}
