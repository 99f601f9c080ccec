/* Reads and changes libraft's configuration and a leader's replication progress. The progress is an array in the order
 * of the configuration's servers, so the two change together. */
#include "raft/adapter/libraft_internal.h"

#include <string.h>

static struct raft_server *progress_find_server(const struct libraft *r, uint64_t id)
{
    for (unsigned i = 0; i < r->raft.configuration.n; i++)
        if (r->raft.configuration.servers[i].id == id) return &r->raft.configuration.servers[i];
    return NULL;
}

const struct raft_configuration *libraft_configuration(const struct libraft *r)
{
    return &r->raft.configuration;
}

struct raft_configuration libraft_copy_configuration(const struct libraft *r)
{
    struct raft_configuration copy;
    raft_configuration_init(&copy);
    for (unsigned i = 0; i < r->raft.configuration.n; i++) {
        const struct raft_server *s = &r->raft.configuration.servers[i];
        raft_configuration_add(&copy, s->id, s->address, s->role);
    }
    return copy;
}

unsigned libraft_voters(const struct libraft *r)
{
    unsigned n = 0;
    for (unsigned i = 0; i < r->raft.configuration.n; i++)
        n += r->raft.configuration.servers[i].role == RAFT_VOTER;
    return n;
}

bool libraft_is_voter(const struct libraft *r, uint64_t id)
{
    const struct raft_server *s = progress_find_server(r, id);
    return s && s->role == RAFT_VOTER;
}

void libraft_set_role(struct libraft *r, uint64_t id, int role)
{
    struct raft_server *s = progress_find_server(r, id);
    if (s) s->role = role;
}

static bool progress_is_same_configuration(const struct raft_configuration *a,
                                           const struct raft_configuration *b)
{
    bool same = a->n == b->n;
    for (unsigned i = 0; same && i < a->n; i++)
        same = a->servers[i].id == b->servers[i].id && a->servers[i].role == b->servers[i].role &&
               strcmp(a->servers[i].address, b->servers[i].address) == 0;
    return same;
}

static void progress_rebuild(struct libraft *r, const struct raft_configuration *conf,
                             uint64_t kept)
{
    struct raft_progress *progress = raft_calloc(conf->n, sizeof *progress);
    for (unsigned i = 0; i < conf->n; i++) {
        uint64_t id = conf->servers[i].id;
        const struct raft_progress *old = libraft_find_progress(r, id);
        progress[i] = old && (kept >> id & 1) ? *old : libraft_new_progress(r);
    }
    raft_free(r->raft.leader_state.progress);
    r->raft.leader_state.progress = progress;
}

void libraft_set_configuration(struct libraft *r, struct raft_configuration *conf, uint64_t kept)
{
    /* libraft can only have set this index for the first entry, which is never truncated. */
    r->raft.configuration_uncommitted_index = 0;
    if (progress_is_same_configuration(conf, &r->raft.configuration)) {
        raft_configuration_close(conf);
        return;
    }
    if (libraft_state(r) == RAFT_LEADER) progress_rebuild(r, conf, kept);
    raft_configuration_close(&r->raft.configuration);
    r->raft.configuration = *conf;
}

struct raft_progress *libraft_find_progress(const struct libraft *r, uint64_t id)
{
    if (libraft_state(r) != RAFT_LEADER || !r->raft.leader_state.progress) return NULL;
    const struct raft_server *s = progress_find_server(r, id);
    return s ? &r->raft.leader_state.progress[s - r->raft.configuration.servers] : NULL;
}

struct libraft_progress libraft_progress(const struct libraft *r, uint64_t id)
{
    const struct raft_progress *p = libraft_find_progress(r, id);
    if (!p) return (struct libraft_progress){0};
    return (struct libraft_progress){.exists = true,
                                     .is_sending_snapshot = p->state == PROGRESS_SNAPSHOT,
                                     .next_index = p->next_index,
                                     .match_index = p->match_index};
}

void libraft_set_next_index(struct libraft *r, uint64_t id, uint64_t index)
{
    struct raft_progress *p = libraft_find_progress(r, id);
    if (p) p->next_index = index;
}

void libraft_send_soon(struct libraft *r, uint64_t id)
{
    struct raft_progress *p = libraft_find_progress(r, id);
    if (p) p->last_send = 0;
}

void libraft_probe_from_end(struct libraft *r, uint64_t id)
{
    struct raft_progress *p = libraft_find_progress(r, id);
    if (!p) return;
    p->state = PROGRESS_PROBE;
    p->snapshot_index = 0;
    p->next_index = libraft_last_index(r) + 1;
}

void libraft_forget_progress(struct libraft *r, uint64_t id)
{
    struct raft_progress *p = libraft_find_progress(r, id);
    if (!p) return;
    raft_time last_send = p->last_send;
    *p = libraft_new_progress(r);
    p->last_send = last_send;
}
