#include "client/catalog.h"

#include "base/mem.h"
#include "client/session.h"
#include "history/replay/event_line.h"
#include "net/http_client/http_client.h"

#include <strings.h>

static const char *copy(struct catalog *c, struct mp v)
{
    return arena_text(c->texts, mp_str(v).p ? mp_str(v) : STR(""));
}

static const char *short_names(struct catalog *c, struct mp resource)
{
    buf_auto struct buf all = BUF_INIT;
    buf_putc(&all, ' ');
    mp_each(it, mp_get(resource, "shortNames"))
        buf_printf(&all, "%.*s ", (int)mp_str(it.value).n, mp_str(it.value).p);
    return arena_text(c->texts, buf_str(&all));
}

/* The aggregated form of discovery has other names for some members. */
static struct mp either(struct mp resource, const char *plain, const char *aggregated)
{
    struct mp value = mp_get(resource, plain);
    return value.type ? value : mp_path(resource, aggregated);
}

void catalog_add_version(struct catalog *c, struct str group_version, struct mp list)
{
    if (!c->texts) c->texts = arena_new();
    const char *api_version = arena_text(c->texts, group_version.n ? group_version : STR(""));
    const char *slash = strchr(api_version, '/');
    struct str group = {api_version, slash ? (size_t)(slash - api_version) : 0};
    mp_each(it, mp_get(list, "resources")) {
        const char *name = copy(c, either(it.value, "name", "resource"));
        struct mp verbs = mp_get(it.value, "verbs");
        if (!*name || strchr(name, '/')) continue;
        buf_auto struct buf key = BUF_INIT;
        buf_printf(&key, "%s%s%.*s", name, group.n ? "." : "", STR_ARGS(group));
        mem_grow(c->types, c->count, c->cap, 64);
        c->types[c->count++] = (struct api_type){
            .key = arena_text(c->texts, buf_str(&key)),
            .group = arena_text(c->texts, group),
            .api_version = api_version,
            .resource = name,
            .kind = copy(c, either(it.value, "kind", "responseKind.kind")),
            .singular = copy(c, either(it.value, "singularName", "singularResource")),
            .short_names = short_names(c, it.value),
            .namespaced = mp_bool(mp_get(it.value, "namespaced"),
                                  mp_is(mp_get(it.value, "scope"), "Namespaced")),
            .listed = mp_list_has(verbs, STR("list")),
            .created = mp_list_has(verbs, STR("create")),
            .watched = mp_list_has(verbs, STR("watch")),
        };
    }
}

void catalog_add(struct catalog *c, struct mp list)
{
    catalog_add_version(c, mp_str(mp_get(list, "groupVersion")), list);
}

/* Returns whether `word` names the type, in a form such as "deployments", "deployments.apps" or
 * "deployments.v1.apps". */
static bool is_called(const struct api_type *t, const char *word)
{
    const char *dot = strchr(word, '.');
    size_t n = dot ? (size_t)(dot - word) : strlen(word);
    mem_auto char *name = mem_strndup(word, n), *spaced = mem_printf(" %s ", name);
    if (strcasecmp(name, t->resource) != 0 && strcasecmp(name, t->singular) != 0 &&
        strcasecmp(name, t->kind) != 0 && !strstr(t->short_names, spaced))
        return false;
    if (!dot) return true;
    const char *slash = strchr(t->api_version, '/');
    return api_group_is_called(dot + 1, t->group, slash ? slash + 1 : t->api_version);
}

const struct api_type *catalog_find_by_name(const struct catalog *c, const char *word)
{
    for (size_t i = 0; i < c->count; i++)
        if (is_called(&c->types[i], word)) return &c->types[i];
    return NULL;
}

const struct api_type *catalog_find_by_kind(const struct catalog *c, struct str api_version,
                                            struct str kind)
{
    for (size_t i = 0; i < c->count; i++)
        if (str_is(kind, c->types[i].kind) && str_is(api_version, c->types[i].api_version))
            return &c->types[i];
    return NULL;
}

bool catalog_is_first_version(const struct catalog *c, const struct api_type *t)
{
    for (const struct api_type *earlier = c->types; earlier < t; earlier++)
        if (strcmp(earlier->key, t->key) == 0) return false;
    return true;
}

void catalog_free(struct catalog *c)
{
    if (c->texts) arena_free(c->texts);
    mem_free(c->types);
    *c = (struct catalog){0};
}

int catalog_load(struct catalog *c, struct session *s, const char *prefix, struct error *err)
{
    session_answer_auto struct session_answer groups = {0}, types = {0};
    buf_auto struct buf path = BUF_INIT;
    buf_printf(&path, "%s/api/v1", prefix);
    int rc = session_fetch(s, SESSION_CALL(.path = path.data), &types, err);
    if (rc) return rc;
    catalog_add(c, mp_read_buf(&types.packed));
    buf_clear(&path);
    buf_printf(&path, "%s/apis", prefix);
    rc = session_fetch(s, SESSION_CALL(.path = path.data), &groups, err);
    struct mp list = mp_get(mp_read_buf(&groups.packed), "groups");
    for (struct mp_iter group = mp_items(list); !rc && mp_iter_next(&group);)
        for (struct mp_iter it = mp_items(mp_get(group.value, "versions"));
             !rc && mp_iter_next(&it);) {
            struct str version = mp_str(mp_get(it.value, "groupVersion"));
            buf_clear(&path);
            buf_printf(&path, "%s/apis/%.*s", prefix, STR_ARGS(version));
            rc = session_fetch(s, SESSION_CALL(.path = path.data), &types, err);
            if (!rc) catalog_add(c, mp_read_buf(&types.packed));
            if (!c->unavailable || types.status < 500) continue;
            buf_printf(c->unavailable, "%.*s\n", STR_ARGS(mp_str(mp_get(group.value, "name"))));
            rc = 0;
        }
    return rc;
}

char *object_text(struct mp object, const char *path)
{
    struct str s = mp_str(mp_path(object, path));
    return mem_strndup(s.p ? s.p : "", s.n);
}

void type_path(const struct api_type *t, const char *ns, const char *name, struct buf *out)
{
    buf_printf(out, "/%s/%s", *t->group ? "apis" : "api", t->api_version);
    if (t->namespaced && ns && *ns) {
        buf_puts(out, "/namespaces/");
        http_put_escaped(str_of(ns), "", out);
    }
    buf_printf(out, "/%s", t->resource);
    if (!name) return;
    buf_putc(out, '/');
    http_put_escaped(str_of(name), "", out);
}
