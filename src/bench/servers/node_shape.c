#include "bench/servers/node_shape.h"

#include "base/mem.h"
#include "base/str.h"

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
    option_list_add(&s->labels, mem_strndup(part.p, part.n));
    return 0;
}

int node_shape_parse(const char *text, struct node_shape *out, struct error *err)
{
    char *end;
    int rc = 0;
    out->count = strtoull(text, &end, 10);
    if (end == text || *text < '1' || *text > '9' || (*end && *end != ':') || out->count > 1000000)
        return error_set(err, E_INVALID,
                         "--node-shape %s: the value must start with the number of nodes", text);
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
