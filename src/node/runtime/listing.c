/* Lists this node's sandboxes and containers in the runtime, and reads the exit status of containers. */
#include "node/runtime/runtime_internal.h"

#include "base/mem.h"
#include "proto/record/record.h"

#include <stdio.h>

enum { LIST_MS = 30000 };

void label_filter_make(const struct runtime *r, const char *uid, struct label_filter *out)
{
    *out = (struct label_filter){.node = CRI__ENTRY__INIT, .uid = CRI__ENTRY__INIT, .count = 1};
    out->node.key = (char *)LABEL_NODE;
    out->node.value = r->node;
    out->entries[0] = &out->node;
    if (!uid) return;
    out->uid.key = (char *)LABEL_UID;
    out->uid.value = (char *)uid;
    out->entries[out->count++] = &out->uid;
}

static const char *label_get(Cri__Entry **labels, size_t n, const char *key)
{
    for (size_t i = 0; i < n; i++) {
        if (!strcmp(labels[i]->key, key)) return labels[i]->value;
    }
    return "";
}
#define TEXT(to, from) snprintf((to), sizeof(to), "%s", (from))

static int list_sandboxes(struct runtime *r, const struct label_filter *labels,
                          struct runtime_list *out, struct error *err)
{
    static const struct cri_options options = {.timeout_ms = LIST_MS};
    Cri__SandboxFilter filter = CRI__SANDBOX_FILTER__INIT;
    Cri__ListPodSandboxRequest request = CRI__LIST_POD_SANDBOX_REQUEST__INIT;
    Cri__ListPodSandboxResponse *answer = NULL;
    filter.label_selector = (Cri__Entry **)labels->entries;
    filter.n_label_selector = labels->count;
    request.filter = &filter;
    int rc = cri_call(r->cri, CRI_LIST_POD_SANDBOX, &request, &options, &answer, err);
    if (rc < 0) return rc;
    out->sandboxes = mem_zalloc((answer->n_items + 1) * sizeof *out->sandboxes);
    for (size_t i = 0; i < answer->n_items; i++) {
        const Cri__SandboxListItem *item = answer->items[i];
        struct runtime_sandbox *s = &out->sandboxes[out->sandbox_count++];
        TEXT(s->id, item->id);
        TEXT(s->uid, label_get(item->labels, item->n_labels, LABEL_UID));
        s->ready = item->state == CRI__SANDBOX_STATE__SANDBOX_STATE_READY;
    }
    cri_answer_free(answer);
    return 0;
}

static int containers_request(struct runtime *r, const struct label_filter *labels,
                              Cri__ListContainersResponse **answer, struct error *err)
{
    static const struct cri_options options = {.timeout_ms = LIST_MS};
    Cri__ContainerFilter filter = CRI__CONTAINER_FILTER__INIT;
    Cri__ListContainersRequest request = CRI__LIST_CONTAINERS_REQUEST__INIT;
    filter.label_selector = (Cri__Entry **)labels->entries;
    filter.n_label_selector = labels->count;
    request.filter = &filter;
    return cri_call(r->cri, CRI_LIST_CONTAINERS, &request, &options, answer, err);
}

int runtime_list_annotations(struct runtime *r, const char *key, struct buf *out, struct error *err)
{
    record_list_auto struct record_list values = {0};
    struct label_filter labels;
    Cri__ListContainersResponse *answer = NULL;
    label_filter_make(r, NULL, &labels);
    int rc = containers_request(r, &labels, &answer, err);
    if (rc < 0) return rc;
    for (size_t i = 0; i < answer->n_containers; i++) {
        const Cri__ContainerListItem *item = answer->containers[i];
        const char *value = label_get(item->annotations, item->n_annotations, key);
        if (item->state != CRI__CONTAINER_STATE__CONTAINER_STATE_EXITED)
            record_list_add(&values, OMIT_EMPTY(FIELD_TEXT(NULL, value)));
    }
    record_write(out, FIELD_LIST(NULL, &values));
    cri_answer_free(answer);
    return 0;
}

static int list_containers(struct runtime *r, const struct label_filter *labels,
                           struct runtime_list *out, struct error *err)
{
    Cri__ListContainersResponse *answer = NULL;
    int rc = containers_request(r, labels, &answer, err);
    if (rc < 0) return rc;
    out->containers = mem_zalloc((answer->n_containers + 1) * sizeof *out->containers);
    for (size_t i = 0; i < answer->n_containers; i++) {
        const Cri__ContainerListItem *item = answer->containers[i];
        struct runtime_container *c = &out->containers[out->container_count++];
        TEXT(c->id, item->id);
        TEXT(c->uid, label_get(item->labels, item->n_labels, LABEL_UID));
        c->ended = item->state == CRI__CONTAINER_STATE__CONTAINER_STATE_EXITED ||
                   item->state == CRI__CONTAINER_STATE__CONTAINER_STATE_UNKNOWN;
    }
    cri_answer_free(answer);
    return 0;
}

int runtime_list(struct runtime *r, struct runtime_list *out, struct error *err)
{
    struct label_filter labels;
    *out = (struct runtime_list){0};
    label_filter_make(r, NULL, &labels);
    /* Containers are listed first, so that a sandbox that is missing from the later list is really gone. */
    int rc = list_containers(r, &labels, out, err);
    if (rc == 0) rc = list_sandboxes(r, &labels, out, err);
    if (rc < 0) runtime_list_free(out);
    return rc;
}

void runtime_list_free(struct runtime_list *list)
{
    mem_free(list->sandboxes);
    mem_free(list->containers);
    *list = (struct runtime_list){0};
}

/* --- the exit of a container --- */

bool runtime_exit(const struct runtime_pod *p, const char *container, unsigned attempt,
                  const char *id, struct container_exit *out)
{
    struct error err = {0};
    Cri__ContainerRequest request = CRI__CONTAINER_REQUEST__INIT;
    Cri__ContainerStatusResponse *answer = NULL;
    request.container_id = (char *)id;
    *out = (struct container_exit){.code = 255, .reason = "Unknown"};
    int rc = cri_call(p->runtime->cri, CRI_CONTAINER_STATUS, &request, NULL, &answer, &err);
    if (rc == E_NOTFOUND) {
        snprintf(out->message, sizeof out->message, "The container was removed");
        return true;
    }
    if (rc < 0) return false;
    const Cri__ContainerStatus *s = answer->status;
    bool ended = s && s->state != CRI__CONTAINER_STATE__CONTAINER_STATE_RUNNING &&
                 s->state != CRI__CONTAINER_STATE__CONTAINER_STATE_CREATED;
    if (ended) {
        struct pod_environment v;
        out->code = s->exit_code;
        out->started_s = s->started_at / 1000000000;
        out->finished_s = s->finished_at / 1000000000;
        TEXT(out->reason, s->reason);
        pod_environment_open(p, &v);
        termination_read(&v, container_spec(p->brief, str_of(container)), attempt,
                         s->exit_code != 0, out->message, sizeof out->message);
        pod_environment_close(&v);
        if (!out->message[0]) TEXT(out->message, s->message);
    }
    cri_answer_free(answer);
    return ended;
}
