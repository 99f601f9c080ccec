#include "bench/workload/workload_objects.h"

#include "base/mem.h"
#include "proto/codec/json.h"
#include "proto/codec/yaml.h"
#include "proto/codec/yaml_documents.h"
#include "proto/object/edit.h"
#include "proto/schema/schema.h"

#include <strings.h>

/* --- decoding as scheduler_perf does --- */

static const struct field *field_in_any_case(const struct type *type, struct str name)
{
    const struct field *exact = type_field(type, name);
    for (size_t i = 0; !exact && i < type->field_count; i++)
        if (strlen(type->fields[i].name) == name.n &&
            !strncasecmp(type->fields[i].name, name.p, name.n))
            return &type->fields[i];
    return exact;
}

static void put_typed_object(const struct type *type, struct mp object, struct buf *out);

static void put_typed_value(const struct field *f, struct mp value, struct buf *out)
{
    bool scalar = value.type == MP_INT || value.type == MP_DOUBLE || value.type == MP_BOOL;
    if (f->type && value.type == MP_MAP) {
        put_typed_object(f->type, value, out);
    } else if (f->scalar == SCALAR_STRING && scalar) {
        buf_auto struct buf text = BUF_INIT;
        json_write(value, &text);
        mp_put_str(out, buf_str(&text));
    } else {
        mp_put(out, value);
    }
}

/* scheduler_perf decodes templates into Go structs, which accepts field names in any case and numbers for strings. Its
 * templates rely on that, but an API server accepts neither. Unknown fields are left for the server to reject. */
static void put_typed_object(const struct type *type, struct mp object, struct buf *out)
{
    mp_put_map(out, object.count);
    mp_each(it, object) {
        const struct field *f = field_in_any_case(type, it.key);
        mp_put_str(out, f ? str_of(f->name) : it.key);
        bool list = f && f->shape == SHAPE_LIST && it.value.type == MP_ARRAY;
        bool map = f && f->shape == SHAPE_MAP && it.value.type == MP_MAP;
        if (!f) mp_put(out, it.value);
        if (f && !list && !map) put_typed_value(f, it.value, out);
        if (!list && !map) continue;
        (list ? mp_put_array : mp_put_map)(out, it.value.count);
        mp_each(item, it.value) {
            if (map) mp_put_str(out, item.key);
            put_typed_value(f, item.value, out);
        }
    }
}

static int decode_object(struct str document, size_t lines_before, const char *kind,
                         struct buf *out, struct error *err)
{
    buf_auto struct buf packed = BUF_INIT;
    const struct yaml_source source = {.text = document, .skipped = lines_before};
    int rc = yaml_parse_source(&source, &packed, err);
    if (rc) return rc;
    struct mp object = mp_read_buf(&packed), named = mp_get(object, "kind");
    if (object.type != MP_MAP) return error_set(err, E_INVALID, "it is not a Kubernetes object");
    if (kind && named.type != MP_END && !mp_is(named, kind))
        return error_set(err, E_INVALID, "this step needs a %s", kind);
    if (kind && named.type == MP_END) workload_object_set(&packed, FIELD_TEXT("kind", kind));
    if (kind) workload_object_set(&packed, FIELD_TEXT("apiVersion", "v1"));
    object = mp_read_buf(&packed);
    struct str api_version = mp_str(mp_get(object, "apiVersion"));
    struct str kind_name = mp_str(mp_get(object, "kind"));
    if (!api_version.n || !kind_name.n)
        return error_set(err, E_INVALID, "the object needs an apiVersion and a kind");
    const struct kind_version *version;
    if (kind_by_gvk(api_version, kind_name, &version))
        put_typed_object(version->type, object, out);
    else
        mp_put(out, object);
    return 0;
}

int workload_objects_expand(const struct go_template *t, const struct plan_step *step,
                            const char *kind, uint64_t index, struct buf *out, struct error *err)
{
    buf_auto struct buf data = BUF_INIT, text = BUF_INIT, objects = BUF_INIT;
    record_write(&data, FIELD_EDIT(NULL, step->template_params, FIELD_UINT("Index", index),
                                   FIELD_UINT("Count", step->count)));
    int rc = go_template_expand(t, mp_read_buf(&data), &text, err);
    struct str rest = buf_str(&text), document;
    const char *counted = rest.p;
    size_t lines = 0;
    uint32_t count = 0;
    for (; !rc && rest.n && yaml_documents_next(&rest, &document); count++) {
        for (; counted < document.p; counted++) lines += *counted == '\n';
        rc = decode_object(document, lines, kind, &objects, err);
    }
    if (rc) return rc;
    if (!count) return error_set(err, E_INVALID, "the template contains no object");
    if (count > 1 && step->opcode != STEP_CREATE_ANY && step->opcode != STEP_OPERATIONS)
        return error_set(err, E_INVALID,
                         "only a template of createAny may contain several objects");
    mp_put_array(out, count);
    mp_put_raw(out, buf_str(&objects));
    return 0;
}

/* --- editing --- */

void workload_object_set(struct buf *object, struct record_field value)
{
    buf_auto struct buf packed = BUF_INIT;
    struct buf edited = BUF_INIT;
    const char *path = value.name;
    value.name = NULL;
    record_write(&packed, value);
    edit_put(&edited, mp_read_buf(object), path, buf_str(&packed));
    buf_free(object);
    *object = edited;
}

void workload_object_set_entry(struct buf *object, const char *path, const char *key,
                               struct str value)
{
    struct mp map = mp_path(mp_read_buf(object), path);
    workload_object_set(object, FIELD_EDIT(path, map, FIELD_TEXT(key, value)));
}

void workload_object_name(struct mp object, uint64_t serial, struct buf *out)
{
    enum { PREFIX_MAX = 58, SUFFIX = 5, BASE = 36, SUFFIXES = BASE * BASE * BASE * BASE * BASE };
    struct mp metadata = mp_get(object, "metadata");
    struct str name = mp_str(mp_get(metadata, "name"));
    struct str prefix = mp_str(mp_get(metadata, "generateName"));
    buf_printf(out, "%.*s", STR_ARGS(name));
    if (name.n || !prefix.n) return;
    buf_append(out, prefix.p, prefix.n < PREFIX_MAX ? prefix.n : PREFIX_MAX);
    /* The factor is coprime to the base, so that the names are distinct, and as unordered as those of a server. */
    uint64_t digits = serial % SUFFIXES * 37370263 % SUFFIXES;
    for (int i = 0; i < SUFFIX; i++, digits /= BASE)
        buf_putc(out, "0123456789abcdefghijklmnopqrstuvwxyz"[digits % BASE]);
}

/* Appends the benchmark's taint, or its toleration, to the list at a dotted path. */
static void add_bench_taint(struct buf *object, const char *path)
{
    struct mp others = mp_path(mp_read_buf(object), path);
    workload_object_set(object, FIELD_ARRAY(path, FIELD_ITEMS_OF(others),
                                            RECORD(FIELD_TEXT("key", BENCH_LABEL),
                                                   FIELD_TEXT("effect", "NoSchedule"))));
}

/* --- pods --- */

static void name_priority_class(struct buf *spec, struct buf *priority_class)
{
    struct mp s = mp_read_buf(spec);
    int64_t priority = mp_i64(mp_get(s, "priority"), 0);
    bool never = mp_is(mp_get(s, "preemptionPolicy"), "Never");
    if (mp_str(mp_get(s, "priorityClassName")).n || (!priority && !never)) return;
    mem_auto char *name =
        mem_printf("bench-priority-%lld%s", (long long)priority, never ? "-never" : "");
    record_write(priority_class, RECORD(FIELD_TEXT("apiVersion", "scheduling.k8s.io/v1"),
                                        FIELD_TEXT("kind", "PriorityClass"),
                                        FIELD_MAP("metadata", FIELD_TEXT("name", name)),
                                        FIELD_INT("value", priority),
                                        FIELD_IF(never, FIELD_TEXT("preemptionPolicy", "Never"))));
    workload_object_set(spec, FIELD_TEXT("priorityClassName", name));
}

void workload_adapt_pod(struct buf *object, struct pod_adaptation how, struct buf *priority_class)
{
    bool is_pod = mp_is(mp_get(mp_read_buf(object), "kind"), "Pod");
    const char *path = is_pod ? "spec" : "spec.template.spec";
    struct mp original = mp_path(mp_read_buf(object), path);
    if (mp_get(original, "containers").type != MP_ARRAY) return;
    buf_auto struct buf spec = BUF_INIT;
    mp_put(&spec, original);
    name_priority_class(&spec, priority_class);
    if (how.confined) {
        workload_object_set_entry(&spec, "nodeSelector", BENCH_LABEL, STR("true"));
        add_bench_taint(&spec, "tolerations");
    }
    if (how.scheduler && !mp_str(mp_get(original, "schedulerName")).n)
        workload_object_set(&spec, FIELD_TEXT("schedulerName", how.scheduler));
    if (how.updated && is_pod) {
        workload_object_set(&spec, FIELD_BOOL("automountServiceAccountToken", false));
        if (!mp_str(mp_get(original, "serviceAccountName")).n)
            workload_object_set(&spec, FIELD_TEXT("serviceAccountName", "default"));
    }
    workload_object_set(object, FIELD_VALUE(path, &spec));
}

/* --- nodes --- */

void workload_adapt_node(struct buf *node, const struct plan_step *step, uint64_t index,
                         struct str name)
{
    if (step->opcode == STEP_CREATE_NODES)
        workload_object_set_entry(node, "metadata.labels", "kubernetes.io/hostname", name);
    if (step->label_key) {
        struct mp values = step->label_values;
        struct str value = values.count ? mp_at(values, (uint32_t)(index % values.count)).s : name;
        workload_object_set_entry(node, "metadata.labels", step->label_key, value);
    }
    struct mp status = mp_get(mp_read_buf(node), "status");
    if (status.type != MP_MAP && step->opcode == STEP_UPDATE_ANY) return;
    struct mp allocatable = mp_get(status, "allocatable");
    if (allocatable.type != MP_MAP) allocatable = mp_get(status, "capacity");
    record_list_auto struct record_list resources = {0};
    for (struct mp_iter it = mp_items(allocatable); it.map && mp_iter_next(&it);)
        if (mp_get_str(step->allocatable, it.key).type == MP_END)
            record_list_add_pair(&resources, it.key, FIELD_VALUE(NULL, it.value));
    mp_each(it, step->allocatable)
        record_list_add_pair(&resources, it.key, FIELD_VALUE(NULL, it.value));
    workload_object_set(
        node,
        FIELD_EDIT("status", status, FIELD_MAP("allocatable", FIELD_PAIRS(&resources)),
                   FIELD_IF(mp_get(status, "conditions").type != MP_ARRAY,
                            FIELD_ARRAY("conditions", RECORD(FIELD_TEXT("type", "Ready"),
                                                             FIELD_TEXT("status", "True"))))));
}

void workload_reserve_node(struct buf *object)
{
    if (mp_is(mp_get(mp_read_buf(object), "kind"), "Node")) add_bench_taint(object, "spec.taints");
}

void workload_csi_node(const struct plan_step *step, struct str name, struct buf *out)
{
    record_list_auto struct record_list drivers = {0};
    buf_auto struct buf plugins = BUF_INIT;
    mp_each(it, step->csi_allocatable)
        record_list_add(&drivers, RECORD(FIELD_TEXT("name", it.key), FIELD_TEXT("nodeID", name),
                                         FIELD_VALUE("allocatable", it.value)));
    mp_each(it, step->migrated_plugins)
        buf_printf(&plugins, "%s%.*s", plugins.len ? "," : "", STR_ARGS(it.value.s));
    record_write(
        out, RECORD(FIELD_TEXT("apiVersion", "storage.k8s.io/v1"), FIELD_TEXT("kind", "CSINode"),
                    FIELD_MAP("metadata", FIELD_TEXT("name", name),
                              FIELD_MAP("annotations",
                                        FIELD_TEXT("storage.alpha.kubernetes.io/migrated-plugins",
                                                   &plugins))),
                    FIELD_MAP("spec", FIELD_LIST("drivers", &drivers))));
}

/* The devices have the attributes that the selectors in scheduler_perf's templates expect. */
void workload_resource_slice(const struct plan_step *step, const char *node, struct buf *out)
{
    record_list_auto struct record_list devices = {0};
    for (uint64_t i = 0; i < step->count; i++) {
        mem_auto char *name = mem_printf("instance-%llu", (unsigned long long)i);
        record_list_add(
            &devices,
            RECORD(FIELD_TEXT("name", name),
                   FIELD_MAP("attributes", FIELD_MAP("model", FIELD_TEXT("string", "A100")),
                             FIELD_MAP("family", FIELD_TEXT("string", "GPU")),
                             FIELD_MAP("driverVersion", FIELD_TEXT("version", "1.2.3")),
                             FIELD_MAP("dra.example.com/numa", FIELD_UINT("int", i))),
                   FIELD_MAP("capacity", FIELD_MAP("memory", FIELD_TEXT("value", "1Gi")))));
    }
    mem_auto char *prefix = mem_printf("%s-", node);
    record_write(
        out,
        RECORD(FIELD_TEXT("apiVersion", "resource.k8s.io/v1"), FIELD_TEXT("kind", "ResourceSlice"),
               FIELD_MAP("metadata", FIELD_TEXT("generateName", prefix)),
               FIELD_MAP("spec", FIELD_TEXT("driver", step->name), FIELD_TEXT("nodeName", node),
                         FIELD_MAP("pool", FIELD_TEXT("name", node), FIELD_INT("generation", 0),
                                   FIELD_INT("resourceSliceCount", 1)),
                         FIELD_LIST("devices", &devices))));
}
