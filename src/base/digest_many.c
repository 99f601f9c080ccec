/* Computes several digests in parallel. Each vector lane (base/blake2b_lanes.h) is fed the blocks of one job, and takes
 * the next job when it has finished. */
#include "base/digest.h"

#include "base/blake2b_lanes.h"
#include "base/blake2b_rounds.h"

#include <string.h>

/* The job that one vector lane is hashing, and its progress. */
struct lane {
    const struct digest_job *job; /* The current job, or NULL if the lane is idle. */
    /* The index of the part that holds the next byte, and the offset of that byte in the part. */
    size_t part, at;
    uint64_t left, hashed; /* The number of bytes that remain, and the number already hashed. */
    unsigned char block[BLAKE2B_BLOCK];
};

struct lanes_state {
    const struct blake2b_vectors *vectors;
    struct blake2b_lanes words;
    struct lane lane[BLAKE2B_LANES_MAX];
};

static void lane_begin(struct lanes_state *s, unsigned i, const struct digest_job *job)
{
    struct lane *l = &s->lane[i];
    l->job = job;
    l->part = l->at = 0;
    l->left = l->hashed = 0;
    for (size_t k = 0; k < job->count; k++) l->left += job->parts[k].n;
    for (int k = 0; k < 8; k++) s->words.hash[k][i] = blake2b_initial[k];
    s->words.hash[0][i] ^= BLAKE2B_PARAMETERS;
}

static void lane_end(struct lanes_state *s, unsigned i)
{
    for (int k = 0; k < 4; k++) s->lane[i].job->out->lane[k] = s->words.hash[k][i];
    s->lane[i].job = NULL;
}

/* Returns how many consecutive whole blocks can be hashed directly from the current part, without copying. The last
 * block of the message is never counted. */
static size_t lane_whole(const struct lane *l)
{
    if (l->left <= BLAKE2B_BLOCK) return 0;
    size_t here = (l->job->parts[l->part].n - l->at) / BLAKE2B_BLOCK;
    size_t all = (l->left - 1) / BLAKE2B_BLOCK;
    return here < all ? here : all;
}

static void lane_skip(struct lane *l, size_t n)
{
    l->at += n;
    l->left -= n;
    l->hashed += n;
    while (l->left && l->at == l->job->parts[l->part].n) {
        l->part++;
        l->at = 0;
    }
}

/* Copies the next block, which may span several parts, into l->block. The last block is padded with zeros. */
static void lane_gather(struct lane *l)
{
    size_t have = 0, want = l->left < BLAKE2B_BLOCK ? l->left : BLAKE2B_BLOCK;
    memset(l->block, 0, sizeof l->block);
    while (have < want) {
        const struct digest_part *p = &l->job->parts[l->part];
        size_t take = p->n - l->at < want - have ? p->n - l->at : want - have;
        if (take) memcpy(l->block + have, (const unsigned char *)p->bytes + l->at, take);
        have += take;
        lane_skip(l, take);
    }
}

static void lanes_step(struct lanes_state *s)
{
    struct blake2b_lanes *w = &s->words;
    const unsigned char *readable = NULL;
    unsigned lanes = s->vectors->lanes;
    size_t whole = SIZE_MAX;
    for (unsigned i = 0; i < lanes; i++) {
        size_t n = s->lane[i].job ? lane_whole(&s->lane[i]) : SIZE_MAX;
        if (n < whole) whole = n;
    }
    for (unsigned i = 0; i < lanes; i++) {
        struct lane *l = &s->lane[i];
        w->block[i] = l->block;
        w->hashed[i] = l->hashed + BLAKE2B_BLOCK;
        w->last[i] = 0;
        if (!l->job) continue;
        if (whole) {
            readable = w->block[i] = (const unsigned char *)l->job->parts[l->part].bytes + l->at;
            lane_skip(l, whole * BLAKE2B_BLOCK);
        } else {
            lane_gather(l);
            w->hashed[i] = l->hashed;
            w->last[i] = l->left ? 0 : UINT64_MAX;
        }
    }
    /* Idle lanes are hashed too, so they need readable input. */
    for (unsigned i = 0; whole && i < lanes; i++)
        if (!s->lane[i].job) w->block[i] = readable;
    s->vectors->hash(w, whole ? whole : 1);
}

static void lanes_run(const struct blake2b_vectors *vectors, const struct digest_job *jobs,
                      size_t n)
{
    struct lanes_state s = {.vectors = vectors};
    unsigned busy = 0;
    for (size_t next = 0; next < n || busy;) {
        for (unsigned i = 0; i < vectors->lanes && next < n; i++) {
            if (s.lane[i].job) continue;
            lane_begin(&s, i, &jobs[next++]);
            busy++;
        }
        lanes_step(&s);
        for (unsigned i = 0; i < vectors->lanes; i++) {
            if (!s.lane[i].job || s.lane[i].left) continue;
            lane_end(&s, i);
            busy--;
        }
    }
}

void digest_many_in_lanes(const struct digest_job *jobs, size_t n, unsigned most_lanes)
{
    const struct blake2b_vectors *vectors = blake2b_vectors_find(most_lanes);
    if (vectors && n >= vectors->fewest) return lanes_run(vectors, jobs, n);
    for (size_t i = 0; i < n; i++) *jobs[i].out = digest_of_parts(jobs[i].parts, jobs[i].count);
}

void digest_many(const struct digest_job *jobs, size_t n)
{
    digest_many_in_lanes(jobs, n, BLAKE2B_LANES_MAX);
}
