/* Reconciles one namespace and name: collects the exports of all clusters, writes the ServiceImport, and writes the
 * status of this cluster's ServiceExport. */
#include "actors/controllers/multicluster/multicluster_internal.h"
#include "kube/multicluster/export.h"
#include "proto/codec/json.h"
#include "proto/object/condition.h"
#include "proto/object/object_fields.h"

/* The specs of the peers' exports, as JSON. A new leader uses them until the peers have answered, so that the import
 * keeps its IP and its ports across an election during which a peer is silent. */
#define REMOTE_EXPORTS_ANNOTATION "logship.io/remote-exports"
/* This message identifies the conditions that this controller has written. */
#define EXPORTED_MESSAGE "Logship offers the Service to the cluster set"
#define REFUSED_MESSAGE  "Logship cannot export the Service; see the condition Valid"

/* --- collecting the exports --- */

static void add_exporter(struct import_work *w, struct str cluster, struct mp spec,
                         const struct peer_cluster *peer, const struct peer_slices *slices)
{
    w->exporters[w->exporter_count++] =
        (struct exporter){.source = {cluster, spec}, .peer = peer, .slices = slices};
}

/* Appends a map with the specs that the ServiceImport remembers. They are checked again because users can edit them. */
static void put_remembered(const struct object *import, struct buf *out)
{
    record_list_auto struct record_list specs = {0};
    buf_auto struct buf parsed = BUF_INIT;
    struct mp annotations =
        import ? doc_path(import->body, "metadata.annotations") : (struct mp){0};
    struct str json = mp_str(mp_get(annotations, REMOTE_EXPORTS_ANNOTATION));
    if (!json.n || json_parse(json.p, json.n, &parsed, NULL)) return;
    for (struct mp_iter it = mp_items(mp_read_buf(&parsed)); it.map && mp_iter_next(&it);) {
        buf_auto struct buf spec = BUF_INIT;
        if (!export_spec_copy(it.value, &spec, NULL))
            record_list_add_pair(&specs, it.key, FIELD_VALUE(NULL, &spec));
    }
    record_write(out, RECORD(FIELD_PAIRS(&specs)));
}

/* `remembered` is storage that must live as long as `w`. */
static void add_peer_exporters(struct import_work *w, struct buf *remembered)
{
    const struct multicluster *c = w->controller;
    for (unsigned i = 0; i < c->peer_count; i++) {
        struct peer_cluster *p = c->peers[i];
        struct str id = object_name(p->member);
        const struct export_entry *e =
            export_entries_find(p->exports, p->export_count, istr_str(w->item->ns), w->name);
        if (e) add_exporter(w, id, mp_path(e->whole, "spec.body"), p, peer_slices_of(p, e));
        if (p->table) continue;
        if (!remembered->len) put_remembered(w->import, remembered);
        struct mp spec = mp_get_str(mp_read_buf(remembered), id);
        if (spec.type == MP_MAP) add_exporter(w, id, spec, p, NULL);
    }
}

static void merge_exporters(struct import_work *w)
{
    struct import_source sources[CLUSTERSET_MEMBERS_MAX];
    for (unsigned i = 0; i < w->exporter_count; i++) sources[i] = w->exporters[i].source;
    merged_import_make(sources, w->exporter_count, &w->merged);
}

/* --- the ServiceImport --- */

static struct doc *import_body(const struct import_work *w)
{
    record_list_auto struct record_list remote = {0};
    buf_auto struct buf json = BUF_INIT;
    struct mp oldest = w->merged.oldest.spec;
    struct mp old = doc_root(w->import ? w->import->body : NULL);
    struct mp derived = doc_path(w->derived && !w->unready ? w->derived->body : NULL, "spec");
    bool has_ips = mp_is(mp_get(oldest, "type"), "ClusterSetIP") && derived.type == MP_MAP &&
                   !mp_is(mp_get(derived, "clusterIP"), "None");
    for (const struct exporter *e = w->exporters; e < w->exporters + w->exporter_count; e++)
        if (e->peer)
            record_list_add_pair(&remote, e->source.cluster, FIELD_VALUE(NULL, e->source.spec));
    record_write_json(&json, RECORD(FIELD_PAIRS(&remote)));
    return RECORD_DOC(
        FIELD_EDIT("metadata", mp_get(old, "metadata"),
                   FIELD_EDIT("labels", mp_get(oldest, "labels"),
                              FIELD_TEXT(CLUSTERSET_IMPORTED_LABEL, "true")),
                   FIELD_EDIT("annotations", mp_get(oldest, "annotations"),
                              FIELD_TEXT(REMOTE_EXPORTS_ANNOTATION, &json))),
        FIELD_MAP("spec", FIELD_COPY("type", oldest), FIELD_VALUE("ports", &w->merged.ports),
                  FIELD_IF(has_ips, FIELD_VALUE("ips", mp_get(derived, "clusterIPs"))),
                  FIELD_COPY("ipFamilies", has_ips ? derived : oldest),
                  FIELD_COPY("sessionAffinity", oldest),
                  FIELD_COPY("sessionAffinityConfig", oldest),
                  FIELD_COPY("internalTrafficPolicy", oldest),
                  FIELD_COPY("trafficDistribution", oldest)));
}

static void write_import_status(const struct import_work *w)
{
    record_list_auto struct record_list clusters = {0};
    for (unsigned i = 0; i < w->exporter_count; i++)
        record_list_add(&clusters, RECORD(FIELD_TEXT("cluster", w->exporters[i].source.cluster)));
    struct doc *status = status_update_condition(
        multicluster_status_of(w->import), "Ready", w->unready ? STR("False") : STR("True"),
        str_of(w->unready ? w->unready : "Ready"), buf_str(&w->message),
        controller_wall_s(w->item->queue->system));
    multicluster_write_status(w->item, w->import,
                              replace_field(status, FIELD_LIST("clusters", &clusters)));
}

/* The ServiceImport comes first, because it owns the derived Service, whose IPs it then receives. */
static void write_import(struct import_work *w)
{
    if (w->import) derived_service_reconcile(w);
    bool has_slices = w->import && derived_slices_reconcile(w);
    multicluster_write(w->item, w->item->kind, w->name, w->import, import_body(w));
    if (has_slices) write_import_status(w);
    /* The queue's pause does not apply between the turns of one reconciliation. */
    if (w->import && !has_slices) w->item->paused_until_ms = 0;
}

/* The ServiceImport goes last, so that a new leader finds it and finishes the work. */
static void remove_import(struct import_work *w)
{
    derived_slices_reconcile(w);
    if (clusterset_is_imported(w->derived)) multicluster_delete(w->item, w->derived);
    if (!work_item_has_sent(w->item)) multicluster_delete(w->item, w->import);
}

/* --- the ServiceExport --- */

/* `invalid` is the reason why the export is not valid, or NULL. */
static void write_export_status(const struct import_work *w, const struct object *export,
                                const char *invalid, const char *why, bool is_import_foreign)
{
    bool has_conflict = !invalid && w->merged.reasons.len;
    const struct {
        const char *type;
        bool is_true;
        const char *reason, *message;
    } conditions[] = {
        {"Valid", !invalid, invalid ? invalid : "Valid",
         invalid ? why : "the Service can be exported"},
        {"Ready", !invalid, invalid ? "Failed" : "Ready",
         invalid ? REFUSED_MESSAGE : EXPORTED_MESSAGE},
        {"Conflict", has_conflict || is_import_foreign,
         is_import_foreign ? "ForeignImport"
         : has_conflict    ? w->merged.reasons.data
                           : "NoConflicts",
         is_import_foreign ? "this cluster has a ServiceImport with this name that Logship did not "
                             "create; delete it to import the Service here"
         : has_conflict    ? w->merged.message.data
                           : "all clusters agree"},
    };
    struct doc *status = multicluster_status_of(export);
    for (size_t i = 0; i < COUNT_OF(conditions); i++)
        status = status_update_condition(
            status, conditions[i].type, conditions[i].is_true ? STR("True") : STR("False"),
            str_of(conditions[i].reason), str_of(conditions[i].message),
            controller_wall_s(w->item->queue->system));
    multicluster_write_status(w->item, export, status);
}

/* After the cluster has left, its conditions would claim that the Service is still exported. */
static void clear_export_status(const struct import_work *w, const struct object *export)
{
    struct mp message = mp_get(status_condition(export->status, "Ready"), "message");
    if (mp_is(message, EXPORTED_MESSAGE) || mp_is(message, REFUSED_MESSAGE))
        multicluster_write_status(w->item, export, doc_empty());
}

void service_import_reconcile(struct multicluster *c, struct work_item *item)
{
    struct world *world = c->reconciler.world;
    buf_auto struct buf own_spec = BUF_INIT, remembered = BUF_INIT;
    char derived_name[CLUSTERSET_NAME];
    struct error err = {0};
    const char *invalid = NULL;
    struct import_work w = {.controller = c, .item = item, .name = work_item_name(item)};
    const struct object *ns = world_get(world, kind_namespace, NULL, istr_str(item->ns));
    const struct object *export =
        world_get(world, clusterset_kind(CLUSTERSET_EXPORT), item->ns, w.name);
    if (!ns || ns->deleted_s) return;
    if (export && export->deleted_s) export = NULL;
    w.derived_name = clusterset_derived_name(w.name, derived_name);
    w.import = world_get(world, item->kind, item->ns, w.name);
    w.derived = world_get(world, kind_service, item->ns, w.derived_name);
    if (export && c->id[0])
        invalid = export_spec_make(export, world_get(world, kind_service, item->ns, w.name),
                                   &own_spec, &err);
    if (own_spec.len) add_exporter(&w, str_of(c->id), mp_read_buf(&own_spec), NULL, NULL);
    add_peer_exporters(&w, &remembered);
    if (w.exporter_count) merge_exporters(&w);

    bool is_foreign = w.import && !clusterset_is_imported(w.import);
    if (!is_foreign && w.exporter_count && !(w.import && w.import->deleted_s))
        write_import(&w);
    else if (!is_foreign && !w.exporter_count && (w.import || w.derived))
        remove_import(&w);
    if (export && c->id[0])
        write_export_status(&w, export, invalid, err.text, is_foreign);
    else if (export)
        clear_export_status(&w, export);
    merged_import_free(&w.merged);
    buf_free(&w.message);
}
