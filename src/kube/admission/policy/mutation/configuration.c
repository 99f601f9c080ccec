#include "kube/admission/policy/mutation/configuration.h"

#include "kube/apply/typed.h"
#include "kube/cel/container.h"
#include "kube/cel/write.h"
#include "proto/record/record.h"
#include "proto/schema/field_path.h"

static bool is_made_object(struct cel_value v)
{
    return v.kind == CEL_OBJECT && !v.in_place;
}

/* Lists and maps have no type names, so their items add nothing to the expected path. */
static int check_names(struct cel_run *run, struct cel_value v, struct buf *path, struct buf *wrong)
{
    bool named = is_made_object(v);
    if (v.in_place || (v.kind != CEL_LIST && !cel_is_mapping(v))) return 0;
    if (named && !str_eq(v.type->name, buf_str(path))) {
        buf_printf(wrong,
                   "type mismatch: unexpected type name \"%.*s\", expected \"%s\", which matches "
                   "field name path from root Object type",
                   STR_ARGS(v.type->name), path->data);
        return E_INVALID;
    }
    int rc = 0;
    for (struct cel_iter it = cel_items(v); !rc && cel_next(run, &it);) {
        size_t mark = path->len;
        if (named) buf_printf(path, ".%.*s", STR_ARGS(it.key.s));
        rc = check_names(run, it.value, path, wrong);
        path_cut(path, mark);
    }
    return rc;
}

int configuration_check_names(struct cel_run *run, struct cel_value v, struct buf *wrong)
{
    struct buf path buf_auto = BUF_INIT;
    if (!is_made_object(v)) return 0;
    buf_append(&path, v.type->name.p, v.type->name.n);
    return check_names(run, v, &path, wrong);
}

/* Appends the comma-separated paths of all atomic lists, maps and objects in `v` to `found`. */
static void find_atomic(struct typed_view view, struct mp v, struct buf *path, struct buf *found)
{
    if (v.type != MP_MAP && v.type != MP_ARRAY) return;
    enum view_kind kind = view_kind_of(view, v);
    if (kind == VIEW_LEAF) {
        buf_printf(found, "%s%s", found->len ? ", " : "", path_text(path));
        return;
    }
    unsigned i = 0;
    for (struct mp_iter it = mp_items(v); mp_iter_next(&it); i++) {
        size_t mark = path->len;
        if (v.type == MP_MAP)
            buf_printf(path, ".%.*s", STR_ARGS(it.key));
        else
            buf_printf(path, "[%u]", i);
        find_atomic(v.type == MP_MAP ? view_member(view, it.key) : view_element(view), it.value,
                    path, found);
        path_cut(path, mark);
    }
}

/* Appends the configuration without apiVersion and kind, so that the object keeps its own. */
static void put_without_kind(struct mp configuration, struct buf *out)
{
    record_write(
        out, FIELD_EDIT(NULL, configuration, FIELD_REMOVED("apiVersion"), FIELD_REMOVED("kind")));
}

int configuration_apply(struct cel_run *run, struct cel_value configuration, struct typed_view root,
                        struct mp object, struct buf *out, struct buf *wrong)
{
    struct buf written buf_auto = BUF_INIT, doc buf_auto = BUF_INIT, path buf_auto = BUF_INIT,
                       atomic buf_auto = BUF_INIT;
    struct error err = {0};
    if (!is_made_object(configuration)) {
        buf_printf(wrong, "unsupported return type from ApplyConfiguration expression: %s",
                   cel_kind_name(configuration.kind));
        return E_INVALID;
    }
    if (cel_write(run, configuration, &written, &err)) {
        buf_printf(wrong, "invalid return type: %s", err.text);
        return E_INVALID;
    }
    if (configuration_check_names(run, configuration, wrong)) return E_INVALID;
    put_without_kind(mp_read_buf(&written), &doc);
    find_atomic(root, mp_read_buf(&doc), &path, &atomic);
    if (atomic.len) {
        buf_printf(wrong,
                   "error applying patch: invalid ApplyConfiguration: may not mutate atomic "
                   "arrays, maps or structs: %s",
                   atomic.data);
        return E_INVALID;
    }
    typed_merge(root, object, mp_read_buf(&doc), out);
    return 0;
}
