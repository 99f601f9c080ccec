/* Collects what the masters and the nodes report about themselves. */
#include "setup/support/bundle.h"

#include "base/mem.h"
#include "base/progress_line.h"
#include "proto/codec/yaml_write.h"
#include "proto/node/program_version.h"
#include "proto/record/record.h"
#include "setup/settings/settings_text.h"

enum { SOURCE_CALL_MS = 30 * 1000, SOURCE_MAX = 64 << 20, NO_LEADER_RETRY_MS = 1000 };

struct source {
    const char *path, *file;
    bool is_optional; /* Only some processes have the path. */
};

/* The first row of each table is the cheapest, and shows whether the process answers at all. */
static const struct source master_sources[] = {
    {.path = "/logship/status", .file = "status.json"},
    {.path = PROCESS_PATH, .file = "process.json"},
    {.path = PROCESS_LOG_PATH, .file = "log.txt"},
    {.path = "/readyz?verbose", .file = "checks.txt"},
    {.path = "/metrics", .file = "metrics.txt"},
    {.path = PROCESS_MACHINE_PATH, .file = "machine.txt"},
    {.path = "/logship/recording", .file = "recording.json", .is_optional = true},
    {0},
};
static const struct source node_sources[] = {
    {.path = "/healthz", .file = "checks.txt"},
    {.path = PROCESS_PATH, .file = "process.json"},
    {.path = PROCESS_LOG_PATH, .file = "log.txt"},
    {.path = "/configz", .file = "settings.json"},
    {.path = "/metrics", .file = "metrics.txt"},
    {.path = PROCESS_JOURNAL_PATH, .file = "journal.txt", .is_optional = true},
    {0},
};

/* Returns whether the process has answered. A master's failing checks are a result, and not an error. */
static bool add_process(struct support_bundle *b, struct cluster_processes *c,
                        struct cluster_process *p)
{
    const bool is_node = p->role == PROCESS_NODE;
    const char *group = is_node ? "nodes" : "masters";
    const struct source *first = is_node ? node_sources : master_sources;
    for (const struct source *s = first; s->path; s++) {
        session_answer_auto struct session_answer a = {0};
        struct error why = {0};
        const struct session_call call = {.path = s->path,
                                          .is_text = str_ends(str_of(s->file), ".txt"),
                                          .total_ms = s == first ? 0 : SOURCE_CALL_MS,
                                          .body_max = SOURCE_MAX};
        int rc = cluster_process_fetch(c, p, call, &a, &why);
        if (!is_node && a.status >= 500 && strcmp(s->file, "checks.txt") == 0) rc = 0;
        mem_auto char *part = mem_printf("%s of %s", s->file, p->label);
        if (rc && s == first) {
            support_note(&b->silent, p->label, &why);
            return false;
        }
        if (session_lacks_path(&a))
            error_set(&why, rc, "it runs a version or program that does not serve this");
        if (!rc && call.is_text)
            support_add(b, group, p->name, s->file, buf_str(&a.text));
        else if (!rc)
            support_add_document(b, group, p->name, s->file, mp_read_buf(&a.packed));
        else if (!s->is_optional || a.status != 404)
            support_note(&b->missing, part, &why);
    }
    return true;
}

static void add_settings(struct support_bundle *b, struct cluster_processes *c)
{
    session_answer_auto struct session_answer a = {0};
    buf_auto struct buf shown = BUF_INIT, text = BUF_INIT;
    struct error why = {0};
    const struct session_call call = {
        .path = "/logship/settings", .total_ms = SOURCE_CALL_MS, .retry_ms = NO_LEADER_RETRY_MS};
    if (session_fetch(c->api, &call, &a, &why)) {
        support_note(&b->missing, "the cluster's settings", &why);
        return;
    }
    const struct mp state = mp_read_buf(&a.packed);
    settings_put_shown(mp_get(state, "settings"), NULL, false, &shown);
    settings_put_notes(state, "# ", &text);
    if (yaml_write(mp_read_buf(&shown), &text)) buf_puts(&text, "# A setting is not UTF-8.\n");
    support_add(b, "cluster", NULL, "settings.yaml", buf_str(&text));
}

/* Annotations are left out, because any program may keep anything in them. */
static int keep_bare_node(void *list, struct mp node, struct error *err)
{
    const struct mp metadata = mp_get(node, "metadata");
    (void)err;
    record_list_add(list, RECORD(FIELD_MAP("metadata", FIELD_COPY("name", metadata),
                                           FIELD_COPY("creationTimestamp", metadata),
                                           FIELD_COPY("labels", metadata)),
                                 FIELD_COPY("spec", node), FIELD_COPY("status", node)));
    return 0;
}

static bool is_chosen(const struct option_list *names, const char *name)
{
    for (size_t i = 0; i < names->count; i++)
        if (strcmp(names->items[i], name) == 0) return true;
    return !names->count;
}

static void note_unknown_nodes(struct support_bundle *b, struct mp nodes,
                               const struct option_list *names)
{
    for (size_t i = 0; i < names->count; i++) {
        bool exists = false;
        mp_each(it, nodes) exists |= mp_is(mp_path(it.value, "metadata.name"), names->items[i]);
        if (!exists)
            support_note(&b->silent, names->items[i],
                         &(struct error){.text = "there is no such node"});
    }
}

/* With resourceVersion=0, a master lists the nodes without a quorum. It reaches them only with one. */
static void add_nodes(struct support_bundle *b, struct cluster_processes *c,
                      const struct option_list *only)
{
    record_list_auto struct record_list list = {0};
    struct error why = {0};
    bool has_leader = mp_str(mp_get(cluster_processes_status(c), "leader")).n > 0;
    const struct session_call call = {.path = "/api/v1/nodes?resourceVersion=0",
                                      .total_ms = SOURCE_CALL_MS,
                                      .retry_ms = NO_LEADER_RETRY_MS};
    if (session_list(c->api, &call, &(struct session_listing){.item = keep_bare_node, .ctx = &list},
                     NULL, &why)) {
        support_note(&b->silent, "all nodes, which cannot be listed", &why);
        return;
    }
    const struct mp nodes = record_list_end(&list);
    uint64_t done = 0;
    support_add_document(b, "cluster", NULL, "nodes.json", nodes);
    note_unknown_nodes(b, nodes, only);
    error_set(&why, E_BUSY, "the masters reach nodes only while they have a quorum");
    mp_each(it, nodes) {
        struct cluster_process node = cluster_process_of_node(it.value);
        progress_line_count("node", ++done, nodes.count);
        if (!cluster_node_has_server(it.value) || !is_chosen(only, node.name)) continue;
        if (has_leader)
            b->nodes += add_process(b, c, &node);
        else
            support_note(&b->silent, node.label, &why);
    }
}

void support_add_cluster(struct support_bundle *b, struct cluster_processes *c,
                         const struct option_list *only_nodes)
{
    PROGRESS_LINE(step, "Asking the masters and nodes");
    for (size_t i = 0; i < c->master_count; i++) b->masters += add_process(b, c, &c->masters[i]);
    /* The nodes and Secrets of a recording are those of another cluster. */
    if (mp_bool(mp_get(cluster_processes_status(c), "recording"), false)) return;
    add_settings(b, c);
    add_nodes(b, c, only_nodes);
}
