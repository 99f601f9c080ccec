#include "history/diagnosis/window/paths.h"

#include "history/diagnosis/window/words.h"

bool path_next_key(struct str *rest, struct str *key)
{
    struct str subscript;
    while (str_starts(*rest, "[") && !str_starts(*rest, "[\"")) str_split(rest, ']', &subscript);
    if (!rest->n) return false;
    bool is_quoted = str_starts(*rest, "[\"");
    size_t start = is_quoted ? 2 : *rest->p == '.', end = start;
    for (; end < rest->n; end++) {
        char c = rest->p[end];
        if (is_quoted ? c == '"' : c == '.' || c == '[') break;
    }
    *key = (struct str){rest->p + start, end - start};
    while (is_quoted && end < rest->n && rest->p[end++] != ']') continue;
    *rest = (struct str){rest->p + end, rest->n - end};
    return true;
}

static bool path_begins_with(struct str path, struct str field)
{
    for (struct str wanted, key, label; field.n && str_split(&field, '.', &wanted);)
        if (!path_next_key(&path, &key) || !str_split(&key, '.', &label) || !str_eq(label, wanted))
            return false;
    return true;
}

unsigned path_find(struct str path, const char *fields)
{
    unsigned place = 1;
    for (struct str list = str_of(fields), field; list.n && str_split(&list, '|', &field);
         place++) {
        struct str rest = path, key;
        do {
            if (path_begins_with(rest, field)) return place;
        } while (path_next_key(&rest, &key));
    }
    return 0;
}

struct str path_container(struct str path)
{
    struct str key, name = {0};
    while (path_next_key(&path, &key))
        if (text_has(key, "containers|Containers")) {
            path = str_starts(path, "[name=") ? text_after(path, "=") : (struct str){0};
            str_split(&path, ']', &name);
            break;
        }
    return name;
}

struct str key_of_path(struct str path)
{
    struct str variable = text_after(path, "env[name="), key = {0};
    bool quoted = str_ends(path, "\"]");
    if (variable.n) str_split(&variable, ']', &key);
    if (key.n || (str_ends(path, "]") && !quoted)) return key;
    const char *end = path.p + path.n - (quoted ? 2 : 0),
               *start = memrchr(path.p, quoted ? '"' : '.', (size_t)(end - path.p));
    return start ? (struct str){start + 1, (size_t)(end - start - 1)} : path;
}

bool paths_overlap(struct str paths, struct str path)
{
    for (struct str rest = paths, other; rest.n && str_split(&rest, '\n', &other);) {
        size_t n = other.n < path.n ? other.n : path.n;
        const struct str *longer = other.n > n ? &other : &path;
        if (n && memcmp(other.p, path.p, n) == 0 &&
            (longer->n == n || longer->p[n] == '.' || longer->p[n] == '['))
            return true;
    }
    return false;
}
