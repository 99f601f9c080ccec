#include "history/diagnosis/window/environment.h"

#include "proto/codec/base64.h"

struct environment {
    struct window *window;
    struct pod_start start;
    struct str container;
    struct map variables; /* The variables by "CONTAINER/NAME". */
    struct buf keys;      /* The keys of that map as struct str, in a stable order. */
};

static void variable_set(struct environment *e, struct pod_variable variable)
{
    struct window *w = e->window;
    struct pod_variable *kept = arena_new_of(w->arena, struct pod_variable);
    struct str key =
        str_of(window_printf(w, "%.*s/%.*s", STR_ARGS(e->container), STR_ARGS(variable.name)));
    buf_auto struct buf decoded = BUF_INIT;
    *kept = variable;
    if (variable.source && variable.source->kind == kind_secret &&
        base64_decode(variable.value, &decoded))
        kept->value = (struct str){arena_text(w->arena, buf_str(&decoded)), decoded.len};
    if (!map_put(&e->variables, key.p, key.n, kept)) buf_append(&e->keys, &key, sizeof key);
}

/* `map` has one of the two members. Sets the variable's source and key, and returns the source's data. */
static struct mp referenced_data(struct environment *e, struct mp map, const char *config_map,
                                 const char *secret, struct pod_variable *variable)
{
    struct window *w = e->window;
    bool is_secret = mp_get(map, secret).type == MP_MAP;
    struct mp reference = mp_get(map, is_secret ? secret : config_map);
    if (reference.type != MP_MAP) return (struct mp){0};
    variable->key = value_str(reference, "key");
    variable->source =
        window_timeline(w, is_secret ? kind_secret : kind_configmap, istr_str(e->start.pod->id->ns),
                        value_str(reference, "name"));
    return mp_get(object_contents(w, timeline_at(w, variable->source, e->start.revision)), "data");
}

static void environment_add_container(struct environment *e, struct mp container)
{
    e->container = value_str(container, "name");
    mp_path_each(from, container, "envFrom") {
        struct pod_variable v = {.is_imported = true};
        struct mp data = referenced_data(e, from.value, "configMapRef", "secretRef", &v);
        struct str prefix = value_str(from.value, "prefix");
        for (struct mp_iter it = mp_items(data);
             mp_iter_next(&it) && !window_is_late(e->window, 0);) {
            v.name =
                str_of(window_printf(e->window, "%.*s%.*s", STR_ARGS(prefix), STR_ARGS(it.key)));
            v.key = it.key;
            v.value = mp_str(it.value);
            variable_set(e, v);
        }
    }
    mp_path_each(it, container, "env") {
        struct pod_variable v = {value_str(it.value, "name"),
                                 .value = value_str(it.value, "value")};
        struct mp from = mp_get(it.value, "valueFrom");
        struct mp data = referenced_data(e, from, "configMapKeyRef", "secretKeyRef", &v);
        struct mp value = v.key.n ? mp_get_str(data, v.key) : (struct mp){0};
        /* A field of the pod, such as its name, differs between all pods, so the reference itself is compared. */
        if (from.type == MP_MAP) v.value = v.source ? mp_str(value) : from.raw;
        /* A reference to a variable that is not defined yet stays as it is, so the order of variables matters. */
        for (struct str rest = value_str(it.value, "value"), name;
             (rest = text_after(rest, "$(")).n && str_split(&rest, ')', &name);) {
            mem_auto char *key = mem_printf("%.*s/%.*s", STR_ARGS(e->container), STR_ARGS(name));
            v.unexpanded += !map_get(&e->variables, key, strlen(key));
        }
        if (!v.source || value.type != MP_END) variable_set(e, v);
    }
}

struct variable_difference *environment_compare(struct window *w, struct pod_start before,
                                                struct pod_start after)
{
    struct environment sides[] = {{w, .start = before}, {w, .start = after}};
    struct variable_difference *list = NULL;
    for (int side = 0; side < 2; side++)
        pod_each_container(c, object_field(sides[side].start.pod, "spec"))
            environment_add_container(&sides[side], c.value);
    for (int side = 0; side < 2; side++)
        for (size_t at = 0; at < sides[side].keys.len; at += sizeof(struct str)) {
            const struct str *key = (const struct str *)(sides[side].keys.data + at);
            const struct pod_variable *old = map_get(&sides[0].variables, key->p, key->n),
                                      *new = map_get(&sides[1].variables, key->p, key->n);
            if (old && new
                    ? side || (str_eq(old->value, new->value) && old->unexpanded == new->unexpanded)
                    : !old && !new)
                continue;
            struct variable_difference *d = arena_new_of(w->arena, struct variable_difference);
            *d = (struct variable_difference){old ? old->name : new->name, old, new, list};
            list = d;
        }
    for (int side = 0; side < 2; side++) {
        map_free(&sides[side].variables);
        buf_free(&sides[side].keys);
    }
    return list;
}
