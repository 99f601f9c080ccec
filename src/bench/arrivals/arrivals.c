#include "bench/arrivals/arrivals.h"

#include "base/mem.h"

#include <sodium.h>

struct arrivals *arrivals_new(void)
{
    struct arrivals *a = mem_new(struct arrivals);
    a->arena = arena_new();
    return a;
}

void arrivals_free(struct arrivals *a)
{
    if (!a) return;
    mem_free(a->pods);
    mem_free(a->nodes);
    mem_free(a->events);
    map_free(&a->templates);
    map_free(&a->prerequisites);
    buf_free(&a->notes);
    arena_free(a->arena);
    mem_free(a);
}

void arrivals_note(struct arrivals *a, const char *format, ...)
{
    va_list args;
    va_start(args, format);
    buf_vprintf(&a->notes, format, args);
    va_end(args);
    buf_putc(&a->notes, '\n');
}

struct mp arrivals_keep(struct arrivals *a, const struct buf *packed)
{
    return mp_read(arena_text(a->arena, buf_str(packed)), packed->len);
}

uint32_t arrivals_add_pod(struct arrivals *a, struct str name, const struct arrival_template *t,
                          double created_s)
{
    mem_grow(a->pods, a->pod_count, a->pod_cap, 64);
    a->pods[a->pod_count] = (struct arrival_pod){.name = arena_text(a->arena, name),
                                                 .template = t,
                                                 .created_s = created_s,
                                                 .deleted_s = ARRIVAL_NEVER,
                                                 .recorded = ARRIVAL_UNPLACED,
                                                 .given_node = ARRIVAL_NO_NODE};
    return (uint32_t)a->pod_count++;
}

uint32_t arrivals_add_node(struct arrivals *a, struct str name)
{
    mem_grow(a->nodes, a->node_count, a->node_cap, 64);
    a->nodes[a->node_count] = (struct arrival_node){.name = arena_text(a->arena, name)};
    return (uint32_t)a->node_count++;
}

void arrivals_add_event(struct arrivals *a, struct arrival_event event)
{
    mem_grow(a->events, a->event_count, a->event_cap, 64);
    a->events[a->event_count++] = event;
    if (event.type == ARRIVAL_NODE) a->nodes[event.index].state = event.state;
    a->end_s = fmax(a->end_s, event.at_s);
}

/* Times are rounded to microseconds, so that a sum of fractions equals the time that the trace means. */
static double time_round_s(double s)
{
    return round(s * 1e6) / 1e6;
}

double arrival_stay_end_s(const struct arrivals *a, uint32_t pod, struct arrival_stay stay)
{
    const struct arrival_pod *p = &a->pods[pod];
    return fmin(stay.until_s,
                a->runs_from_placement ? time_round_s(stay.from_s + p->duration_s) : p->deleted_s);
}

char *arrivals_sha256(const struct arrivals *a)
{
    enum { HEX_SIZE = 2 * crypto_hash_sha256_BYTES + 1 };
    crypto_hash_sha256_state state;
    unsigned char hash[crypto_hash_sha256_BYTES];
    buf_auto struct buf text = BUF_INIT;
    crypto_hash_sha256_init(&state);
    for (const struct arrival_event *e = a->events; e < a->events + a->event_count; e++) {
        buf_printf(&text, "%d %u %.6f ", e->type, e->index, e->at_s);
        if (e->type == ARRIVAL_NODE) {
            buf_printf(&text, "%d %d ", e->state->cordoned, e->state->removed);
            mp_put(&text, e->state->labels);
            mp_put(&text, e->state->taints);
            mp_put(&text, e->state->allocatable);
        } else if (e->type == ARRIVAL_CREATE) {
            const struct arrival_pod *pod = &a->pods[e->index];
            buf_printf(&text, "%u %.6f ", pod->given_node, pod->duration_s);
            mp_put(&text, pod->template->metadata);
            mp_put(&text, pod->template->spec);
        }
        crypto_hash_sha256_update(&state, (const unsigned char *)text.data, text.len);
        buf_clear(&text);
    }
    crypto_hash_sha256_final(&state, hash);
    return sodium_bin2hex(mem_alloc(HEX_SIZE), HEX_SIZE, hash, sizeof hash);
}

void arrivals_run_from_placement(struct arrivals *a)
{
    size_t unknown = 0;
    for (struct arrival_pod *pod = a->pods; pod < a->pods + a->pod_count; pod++) {
        const bool was_placed = pod->recorded.from_s != ARRIVAL_NEVER;
        unknown += a->has_recorded_times && !was_placed && pod->deleted_s != ARRIVAL_NEVER;
        pod->duration_s =
            time_round_s(pod->deleted_s - (was_placed ? pod->recorded.from_s : pod->created_s));
        pod->created_s = time_round_s(pod->created_s);
    }
    arrivals_drop_deletions(a);
    for (size_t i = 0; i < a->event_count; i++) a->events[i].at_s = time_round_s(a->events[i].at_s);
    a->runs_from_placement = true;
    if (unknown)
        arrivals_note(
            a, "%zu pods were never placed in the trace, and run for as long as they existed there",
            unknown);
}

void arrivals_drop_deletions(struct arrivals *a)
{
    size_t kept = 0;
    for (size_t i = 0; i < a->event_count; i++)
        if (a->events[i].type != ARRIVAL_DELETE) a->events[kept++] = a->events[i];
    a->event_count = kept;
    for (size_t i = 0; i < a->pod_count; i++) a->pods[i].deleted_s = ARRIVAL_NEVER;
}

/* Moves the initial pods that keep their nodes ahead of those that the scheduler places, so that it knows how much
 * space is left. */
static void arrivals_order_start(struct arrivals *a)
{
    buf_auto struct buf later = BUF_INIT;
    size_t kept = 0;
    for (size_t i = 0; i < a->event_count; i++) {
        struct arrival_event e = a->events[i];
        if (e.type == ARRIVAL_NODE && !later.len) {
            kept++;
        } else if (e.type != ARRIVAL_CREATE || !a->pods[e.index].initial) {
            break;
        } else if (a->pods[e.index].given_node != ARRIVAL_NO_NODE) {
            a->events[kept++] = e;
        } else {
            buf_append(&later, &e, sizeof e);
        }
    }
    if (later.len) memcpy(a->events + kept, later.data, later.len);
}

void arrivals_reschedule(struct arrivals *a)
{
    for (struct arrival_pod *pod = a->pods; pod < a->pods + a->pod_count; pod++)
        if (pod->initial && !pod->template->only_node) pod->given_node = ARRIVAL_NO_NODE;
    arrivals_order_start(a);
}

/* Removes the events of skipped nodes. A pod that was running on such a node is scheduled again, unless it belongs to
 * that node, as the pod of a DaemonSet does. */
static void arrivals_prune(struct arrivals *a)
{
    struct map skipped = {0};
    for (struct arrival_node *node = a->nodes; node < a->nodes + a->node_count; node++)
        if (node->skipped) map_put(&skipped, node->name, strlen(node->name), node);
    for (size_t i = 0; i < a->pod_count; i++) {
        struct arrival_pod *pod = &a->pods[i];
        const char *only = pod->template->only_node;
        if (only && map_get(&skipped, only, strlen(only))) pod->skipped = true;
        if (pod->given_node != ARRIVAL_NO_NODE && a->nodes[pod->given_node].skipped) {
            pod->given_node = ARRIVAL_NO_NODE;
            pod->skipped |= !pod->initial;
        }
    }
    map_free(&skipped);
    size_t kept = 0;
    for (size_t i = 0; i < a->event_count; i++) {
        struct arrival_event e = a->events[i];
        if (!(e.type == ARRIVAL_NODE ? a->nodes[e.index].skipped : a->pods[e.index].skipped))
            a->events[kept++] = e;
    }
    a->event_count = kept;
    arrivals_order_start(a);
}

int arrivals_skip_nodes(struct arrivals *a, const char *which, struct error *err)
{
    struct str value = str_of(which), key;
    str_split(&value, '=', &key);
    bool found = false;
    for (size_t i = 0; i < a->node_count; i++) {
        struct arrival_node *node = &a->nodes[i];
        struct mp label = mp_get_str(node->state->labels, key);
        if (value.p ? label.type == MP_STR && str_eq(label.s, value) : str_is(key, node->name))
            found = node->skipped = true;
    }
    if (!found)
        return error_set(err, E_NOTFOUND, "no node of the trace has the %s '%s'",
                         value.p ? "label" : "name", which);
    arrivals_prune(a);
    return 0;
}

/* Rebuilds the events, so that the nodes first[i] up to first[i + 1] go through the same states as node i. */
static void arrivals_copy_events(struct arrivals *a, const uint32_t *first)
{
    mem_auto struct arrival_event *old = a->events;
    size_t count = a->event_count;
    a->events = NULL;
    a->event_count = a->event_cap = 0;
    for (size_t i = 0; i < count; i++) {
        struct arrival_event e = old[i];
        arrivals_add_event(a, e);
        if (e.type != ARRIVAL_NODE) continue;
        for (e.index = first[old[i].index]; e.index < first[old[i].index + 1]; e.index++)
            arrivals_add_event(a, e);
    }
}

void arrivals_resize(struct arrivals *a, size_t count)
{
    size_t all = a->node_count, have = 0, rank = 0;
    for (size_t i = 0; i < all; i++) have += !a->nodes[i].skipped;
    if (!have) return;
    mem_auto uint32_t *first = mem_alloc((all + 1) * sizeof *first);
    for (size_t i = 0; i < all; i++) {
        first[i] = (uint32_t)a->node_count;
        if (a->nodes[i].skipped) continue;
        size_t share = (rank + 1) * count / have - rank * count / have;
        rank++;
        a->nodes[i].skipped = share == 0;
        for (size_t k = 1; k < share; k++) {
            mem_auto char *name = mem_printf("copy-%zu", a->node_count);
            uint32_t copy = arrivals_add_node(a, str_of(name));
            a->nodes[copy].copied = true;
        }
    }
    first[all] = (uint32_t)a->node_count;
    arrivals_copy_events(a, first);
    arrivals_prune(a);
}
