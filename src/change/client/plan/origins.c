/* Finds the line in the user's files from which Helm or Kustomize has rendered a field. Neither program records that,
 * so this is a guess, from the field's value and the names of its keys. */
#include "change/client/plan/gathering.h"

#include "base/files.h"
#include "base/mem.h"
#include "base/text_file.h"
#include "client/manifests.h"
#include "history/diagnosis/window/objects.h"
#include "proto/codec/json.h"
#include "proto/codec/yaml.h"

enum { NESTING_MAX = 8, KUSTOMIZATIONS_MAX = 200, SHORT_FILE_LINES = 200 };
/* A line may have a part of the value, the whole value, or the value under a similar key. */
enum { SCORE_PART = 1, SCORE_VALUE, SCORE_KEY };

/* A file of settings, such as values or a kustomization, or a manifest that a kustomization names. */
struct origin {
    struct yaml_place place;
    struct mp manifest; /* It is MP_END for settings. */
    struct origin *next;
};

static void origins_add(struct gathering *g, struct yaml_place place, struct mp manifest)
{
    struct origin *o = arena_new_of(g->memory, struct origin);
    place.file = arena_text(g->memory, str_of(place.file));
    /* The items of a List share one copy of its text. */
    place.text.p = place.item > 1 ? g->origins->place.text.p : arena_text(g->memory, place.text);
    *o = (struct origin){place, mp_read(arena_text(g->memory, manifest.raw), manifest.raw.n),
                         g->origins};
    g->origins = o;
}

void origins_add_values(struct gathering *g, const char *file)
{
    buf_auto struct buf text = BUF_INIT;
    if (!text_file_read(file, &text, NULL))
        origins_add(g, (struct yaml_place){file, .text = buf_str(&text)}, (struct mp){0});
}

static int origins_take_manifest(void *gathering, const struct yaml_place *place, struct mp object,
                                 struct error *)
{
    origins_add(gathering, *place, object);
    return 0;
}

/* Returns the path without the steps that ".." takes back, because a pull request knows a file by only one name. */
static const char *origins_join(struct gathering *g, const char *directory, struct str name)
{
    struct str head = str_of(directory);
    for (;; name = text_after(name, "/")) {
        while (head.n > 1 && head.p[head.n - 1] == '/') head.n--;
        if (str_starts(name, "./")) continue;
        if (!str_starts(name, "../") || !head.n || str_ends(head, "..") || str_is(head, ".")) break;
        while (head.n && head.p[head.n - 1] != '/') head.n--;
    }
    return plan_text(g->memory, "%.*s%s%.*s", STR_ARGS(head), head.n ? "/" : "", STR_ARGS(name));
}

static void origins_read_kustomization(struct gathering *g, const char *directory, int depth,
                                       int *left)
{
    buf_auto struct buf text = BUF_INIT, packed = BUF_INIT;
    const char *file = NULL;
    for (struct str rest = STR("kustomization.yaml|kustomization.yml|Kustomization"), name;
         str_split(&rest, '|', &name);)
        if (files_exists(origins_join(g, directory, name))) file = origins_join(g, directory, name);
    if (!file || depth == NESTING_MAX || --*left < 0 || text_file_read(file, &text, NULL) ||
        yaml_parse(str_not_null(text.data), text.len, &packed, NULL))
        return;
    if (!g->request.first_file) g->request.first_file = file;
    for (struct str rest = STR("bases|resources|components|patchesStrategicMerge|patches"), key;
         str_split(&rest, '|', &key);)
        mp_each(it, mp_get_str(mp_read_buf(&packed), key)) {
            struct str name =
                it.value.type == MP_MAP ? value_str(it.value, "path") : mp_str(it.value);
            const char *path = origins_join(g, directory, name);
            if (!name.n || !files_exists(path)) continue;
            if (files_exists(plan_text(g->memory, "%s/.", path)))
                origins_read_kustomization(g, path, depth + 1, left);
            else if (manifests_read(path, false, origins_take_manifest, g, NULL))
                origins_add_values(g, path); /* A JSON patch is no manifest, but has values too. */
        }
    origins_add(g, (struct yaml_place){file, .text = buf_str(&text)}, (struct mp){0});
}

void origins_add_kustomization(struct gathering *g, const char *directory)
{
    origins_read_kustomization(g, directory, 0, &(int){KUSTOMIZATIONS_MAX});
}

/* --- searching --- */

/* Splits a line such as `- key: "value" # comment`. Returns false for a comment or a line without a key. */
static bool line_split(struct str line, struct str *key, struct str *value)
{
    if (str_starts(line, "- ")) line = text_trim(text_after(line, "- "));
    const char *comment = line.n ? memmem(line.p, line.n, " #", 2) : NULL;
    if (comment) line.n = (size_t)(comment - line.p);
    if (!line.n || *line.p == '#' || !str_split(&line, ':', key) || !line.p) return false;
    *value = text_trim(line);
    if (value->n > 1 && strchr("\"'", *value->p)) *value = (struct str){value->p + 1, value->n - 2};
    return true;
}

/* Returns how strongly the line suggests that it is the source of the value. A number may be anywhere by chance. */
static int line_score(struct str line, struct str field, struct mp value, struct str text)
{
    enum { STEM = 4 };
    struct str key, given, last = key_of_path(field);
    if (!line_split(line, &key, &given) || !given.n) return 0;
    bool has_key =
        key.n >= STEM && last.n >= STEM ? !memcmp(key.p, last.p, STEM) : str_eq(key, last);
    if (str_eq(given, text))
        return has_key ? SCORE_KEY : value.type == MP_STR && text.n > 2 ? SCORE_VALUE : 0;
    return value.type == MP_STR && given.n > 3 && text_names(text, given) ? SCORE_PART : 0;
}

struct guess {
    const char *file;
    size_t line;
    int score;
};

static void origins_search_settings(const struct origin *o, struct str field, struct mp value,
                                    struct guess *best)
{
    buf_auto struct buf json = BUF_INIT;
    if (value.type <= MP_NIL || value.type >= MP_ARRAY) return;
    if (value.type != MP_STR) json_write(value, &json);
    struct str rest = o->place.text, line, text = value.type == MP_STR ? value.s : buf_str(&json);
    struct guess found = {0};
    size_t number = 0, equals = 0;
    while (text_line(&rest, &line)) {
        int score = line_score(line, field, value, text);
        number++;
        equals = score > found.score ? 1 : equals + (score == found.score);
        if (score > found.score) found = (struct guess){o->place.file, number, score};
    }
    /* The defaults of a large chart have nearly any word somewhere. */
    bool is_clear =
        equals == 1 && (found.score == SCORE_KEY || str_is(key_of_path(field), "image"));
    if (found.score > best->score && (is_clear || number <= SHORT_FILE_LINES)) *best = found;
}

/* A template is no YAML, so its lines are searched for the keys of the path, one after another. */
static struct guess origins_search_template(struct gathering *g, const struct plan_write *w,
                                            struct str field, struct mp value)
{
    buf_auto struct buf text = BUF_INIT;
    struct guess found = {origins_join(g, g->inputs->chart, text_after(w->template, "/")),
                          .line = 1};
    if (!w->template.n || text_file_read(found.file, &text, NULL)) return (struct guess){0};
    struct str rest = buf_str(&text), line, key, given;
    for (struct str wanted = STR("kind"); wanted.n;) {
        struct str ahead = rest;
        for (size_t number = found.line + (rest.p != text.data); text_line(&ahead, &line);
             number++) {
            if (!line_split(line, &key, &given) || !str_eq(key, wanted) ||
                (rest.p == text.data &&
                 !mp_is(mp_get(w->manifest, "kind"), arena_text(g->memory, given))))
                continue;
            found.line = number;
            found.score = value.type == MP_STR && str_eq(given, value.s) ? SCORE_KEY : 0;
            rest = ahead;
            break;
        }
        if (!path_next_key(&field, &wanted)) break;
    }
    return found;
}

const char *origins_find(struct plan_locator *locator, const struct plan_write *w, struct str field,
                         struct mp value, size_t *line)
{
    struct gathering *g = container_of(locator, struct gathering, locator);
    if (!w || w->place.file) return NULL;
    struct guess best =
        g->inputs->chart ? origins_search_template(g, w, field, value) : (struct guess){0};
    for (const struct origin *o = g->origins; o; o = o->next) {
        if (!o->manifest.type) {
            origins_search_settings(o, field, value, &best);
            continue;
        }
        /* Kustomize adds prefixes and suffixes to a name. Without a value, the earliest manifest is the best guess. */
        if (!mp_same(mp_get(o->manifest, "kind"), mp_get(w->manifest, "kind")) ||
            !mp_has_text(mp_path(w->manifest, "metadata.name"),
                         value_str(o->manifest, "metadata.name")))
            continue;
        int score = value.type && mp_has_part(o->manifest, value) ? SCORE_KEY : 0;
        if (score > best.score || !best.score)
            best = (struct guess){o->place.file, yaml_place_line(&o->place, field), score};
    }
    *line = best.line;
    return best.file;
}
