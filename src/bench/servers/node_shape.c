#include "bench/servers/node_shape.h"

#include "base/mem.h"
#include "base/str.h"
#include "setup/local/cluster_start.h"

#include <stdlib.h>

static int shape_take(struct node_shape *s, struct str part, const char *whole, struct error *err)
{
    struct str value = part, name;
    char **known = NULL;
    if (!str_split(&value, '=', &name) || !name.n || !value.p)
        return error_set(err, E_INVALID,
                         "--node-shape %s: write COUNT:cpu=64,memory=256Gi,pods=250,LABEL=VALUE",
                         whole);
    if (str_is(name, "cpu")) known = &s->cpu;
    if (str_is(name, "memory")) known = &s->memory;
    if (str_is(name, "pods")) known = &s->pods;
    if (known) {
        mem_free(*known);
        *known = mem_strndup(value.p, value.n);
        return 0;
    }
    s->labels.items = mem_resize(s->labels.items, (s->labels.count + 1) * sizeof *s->labels.items);
    s->labels.items[s->labels.count++] = mem_strndup(part.p, part.n);
    return 0;
}

int node_shape_parse(const char *text, struct node_shape *out, struct error *err)
{
    char *end;
    int rc = 0;
    out->count = strtoull(text, &end, 10);
    if (end == text || *text < '1' || *text > '9' || (*end && *end != ':') || out->count > 1000000)
        return error_set(err, E_INVALID, "--node-shape %s: it begins with a number of nodes", text);
    struct str rest = str_of(*end ? end + 1 : end), part;
    while (!rc && rest.n && str_split(&rest, ',', &part)) rc = shape_take(out, part, text, err);
    return rc;
}

void node_shape_free(struct node_shape *s)
{
    mem_free(s->cpu);
    mem_free(s->memory);
    mem_free(s->pods);
    for (size_t i = 0; i < s->labels.count; i++) mem_free((char *)s->labels.items[i]);
    mem_free(s->labels.items);
}

static int start_shape(const struct bench_request *b, const struct cluster_dir *d,
                       struct processes *p, unsigned number, const struct node_shape *s,
                       struct error *err)
{
    struct arg_list a = {0}; /* The argument strings live until the process exits. */
    mem_auto char *name = mem_printf("sim%u", number);
    arg_list_add(&a, "simnodes", NULL);
    arg_list_add_number(&a, "--count", s->count);
    arg_list_add(&a, "--prefix", mem_printf("sim%u-", number));
    if (s->cpu) arg_list_add(&a, "--cpu", mem_strdup(s->cpu));
    if (s->memory) arg_list_add(&a, "--memory", mem_strdup(s->memory));
    if (s->pods) arg_list_add(&a, "--pods", mem_strdup(s->pods));
    for (size_t i = 0; i < s->labels.count; i++)
        arg_list_add(&a, "--label", mem_strdup(s->labels.items[i]));
    arg_list_add_number(&a, "--start-ms", b->sim_delay);
    cluster_join_options(d, &a);
    return process_start(d, p, name, a.words.items, err);
}

int bench_start_nodes(const struct bench_request *b, const char *dir, struct error *err)
{
    struct cluster_dir d;
    struct processes p;
    int rc = cluster_dir_open(&d, dir, NULL, err);
    if (rc) return rc;
    processes_read(&d, &p);
    for (unsigned i = 0; !rc && i < b->shapes.count; i++) {
        struct node_shape s = {0};
        rc = node_shape_parse(b->shapes.items[i], &s, err);
        if (!rc) rc = start_shape(b, &d, &p, i, &s, err);
        node_shape_free(&s);
    }
    processes_free(&p);
    return rc;
}

char *bench_node_name(const struct bench_request *b, uint64_t k)
{
    for (unsigned i = 0; i < b->shapes.count; i++) {
        uint64_t count = strtoull(b->shapes.items[i], NULL, 10);
        if (k < count) return mem_printf("sim%u-%llu", i, (unsigned long long)k);
        k -= count;
    }
    return mem_printf("sim-%llu", (unsigned long long)k);
}
