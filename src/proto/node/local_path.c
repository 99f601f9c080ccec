#include "proto/node/local_path.h"

static struct mp annotation(struct mp volume, const char *key)
{
    return mp_get(mp_path(volume, "metadata.annotations"), key);
}

static bool is_plain_name(struct str name)
{
    if (!name.n || name.p[0] == '-') return false;
    for (size_t i = 0; i < name.n; i++) {
        char c = name.p[i];
        if (!(c >= 'a' && c <= 'z') && !(c >= '0' && c <= '9') && c != '-') return false;
    }
    return true;
}

static bool is_directory(struct str path)
{
    struct str rest = path, last = {0}, name;
    unsigned names = 0;
    while (str_split(&rest, '/', &name)) {
        if (!is_plain_name(name)) return false;
        last = name;
        names++;
    }
    return names && names <= 2 && str_starts(last, "pvc-");
}

struct str local_path_directory(struct mp volume)
{
    struct str path = mp_str(mp_path(volume, "spec.local.path"));
    bool ours = mp_is(annotation(volume, PROVISIONED_BY), LOCAL_PATH_PROVISIONER);
    return ours && is_directory(path) ? path : (struct str){0};
}

struct str local_path_node(struct mp volume)
{
    if (!local_path_directory(volume).n) return (struct str){0};
    return mp_str(annotation(volume, LOCAL_PATH_NODE));
}

bool local_path_should_delete(struct mp volume, struct str phase)
{
    return local_path_node(volume).n && str_is(phase, "Released") &&
           mp_is(mp_path(volume, "spec.persistentVolumeReclaimPolicy"), "Delete");
}
