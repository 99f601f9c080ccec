#include "client/mcp/conceal.h"

#include "base/mem.h"
#include "kube/manifest/release_marks.h"

static const char hidden_value[] = "(hidden)";

/* These members hold values in a manifest, a changed field, or an item of an undo plan. */
static const char *const value_members[] = {"data",        "stringData", "binaryData", "sealed",
                                            "annotations", "old",        "new",        "value"};
static const char *const omitted_members[] = {"managedFields",
                                              "kubectl.kubernetes.io/last-applied-configuration"};

static bool is_one_of(struct str key, const char *const *names, size_t count)
{
    for (size_t i = 0; i < count; i++)
        if (str_is(key, names[i])) return true;
    return false;
}

/* With HELM_DRIVER=configmap, a ConfigMap holds all manifests of a release, including its Secrets. */
static bool is_helm_release(struct mp map)
{
    return str_starts(mp_str(mp_get(map, "name")), HELM_RECORD_PREFIX) ||
           str_starts(mp_str(mp_path(map, "metadata.name")), HELM_RECORD_PREFIX);
}

/* Returns whether the map is a Secret's manifest, or a record about a Secret. */
static bool is_about_secret(struct mp map)
{
    return mp_is(mp_get(map, "resource"), "secrets") || mp_is(mp_get(map, "kind"), "Secret") ||
           is_helm_release(map);
}

/* A changed field can lie within an embedded Secret, whose `kind` is then not part of the change. */
static bool is_secret_path(struct mp map)
{
    struct str path = mp_str(mp_get(map, "path"));
    static const char *const marks[] = {".stringData", ".data.", ".data[", "last-applied"};
    for (size_t i = 0; path.n && i < COUNT_OF(marks); i++)
        if (memmem(path.p, path.n, marks[i], strlen(marks[i]))) return true;
    return str_ends(path, ".data");
}

/* Hides a value, but keeps the keys if it is a map. */
static void put_hidden(struct mp v, struct buf *out)
{
    if (v.type != MP_MAP) {
        mp_put_z(out, hidden_value);
        return;
    }
    mp_put_map(out, v.count);
    mp_each(it, v) {
        mp_put_str(out, it.key);
        mp_put_z(out, hidden_value);
    }
}

/* Returns whether the values of this map are secret. A record about another object, such as the cause of a Secret's
 * symptom, does not inherit that from the enclosing one. */
static bool holds_secrets(struct mp map, bool inherited)
{
    struct str path = mp_str(mp_get(map, "path"));
    if (is_about_secret(map) || is_about_secret(mp_get(map, "object")) || is_secret_path(map))
        return true;
    if (str_is(path, "type") || str_starts(path, "metadata.labels")) return false;
    return inherited && mp_get(map, "resource").type != MP_STR;
}

static void put_concealed(struct mp v, bool secret, struct buf *out)
{
    if (v.type == MP_ARRAY) {
        mp_put_array(out, v.count);
        mp_each(it, v) put_concealed(it.value, secret, out);
        return;
    }
    if (v.type != MP_MAP) {
        mp_put(out, v);
        return;
    }
    secret = holds_secrets(v, secret);
    /* The text of a line in `blame` contains its value. So does a sentence about a ConfigMap, but not one about a
     * Secret. */
    bool hides_text = mp_get(v, "path").type != MP_END ||
                      (is_helm_release(v) && !mp_is(mp_get(v, "resource"), "secrets"));
    size_t mark = mp_begin(out);
    uint32_t count = 0;
    mp_each(it, v) {
        if (is_one_of(it.key, omitted_members, COUNT_OF(omitted_members))) continue;
        mp_put_str(out, it.key);
        count++;
        if (secret && (is_one_of(it.key, value_members, COUNT_OF(value_members)) ||
                       (hides_text && str_is(it.key, "text"))))
            put_hidden(it.value, out);
        else
            put_concealed(it.value, secret, out);
    }
    mp_end_map(out, mark, count);
}

void mcp_conceal(struct mp response, struct buf *out)
{
    put_concealed(response, false, out);
}
