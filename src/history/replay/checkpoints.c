#include "history/replay/checkpoints.h"

#include "base/mem.h"
#include "store/store.h"

/* A replay saves a checkpoint at each of these distances, in revisions, before its target, provided that it has to
 * replay at least as many revisions to get there. */
static const uint64_t distances[] = {16384, 2048};

void checkpoints_clear(struct checkpoints *c)
{
    while (c->count) world_image_free(c->images[--c->count]);
}

static struct world_image *take_out(struct checkpoints *c, unsigned at)
{
    struct world_image *image = c->images[at];
    for (c->count--; at < c->count; at++) c->images[at] = c->images[at + 1];
    return image;
}

static void add(struct checkpoints *c, struct world *w)
{
    if (c->count == CHECKPOINTS_MAX) world_image_free(take_out(c, 0));
    c->images[c->count++] = world_image_take(w);
}

/* Returns the newest checkpoint at or before this revision, or NULL if there is none or a keyframe is closer. */
static const struct world_image *find(struct checkpoints *c, struct store *s, uint64_t revision)
{
    unsigned best = c->count;
    uint64_t nearest = keyframe_find_before(s, revision).revision;
    for (unsigned i = 0; i < c->count; i++) {
        if (c->images[i]->revision < nearest || c->images[i]->revision > revision) continue;
        nearest = c->images[i]->revision;
        best = i;
    }
    if (best == c->count) return NULL;
    struct world_image *image = take_out(c, best);
    return c->images[c->count++] = image;
}

static int begin(struct checkpoints *c, const struct checkpoint_replay *wanted, struct replay **out,
                 struct error *err)
{
    const struct world_image *image = find(c, wanted->store, wanted->revision);
    if (image && !replay_open_at(out, wanted->store, world_borrow(image), wanted->left, NULL))
        return 0;
    int rc = replay_open_for(out, wanted->store, wanted->revision, wanted->left, err);
    if (rc) return rc;
    checkpoints_clear(c);
    if (replay_world(*out)->revision) add(c, replay_world(*out));
    return 0;
}

int checkpoints_replay(struct checkpoints *c, const struct checkpoint_replay *wanted,
                       struct world **out, struct log_range *lost, struct error *err)
{
    struct replay *r = NULL;
    int rc = begin(c, wanted, &r, err);
    if (rc) return rc;
    struct world *w = replay_world(r);
    replay_trust(r, wanted->trusted);
    replay_accept_loss(r);
    for (size_t i = 0; !rc && i < COUNT_OF(distances); i++) {
        if (w->revision + 2 * distances[i] > wanted->revision) continue;
        rc = replay_towards(r, wanted->revision - distances[i], wanted->revision, err);
        /* No checkpoint is saved at the target itself, because the target may be in the middle of an entry. Nor
         * is one saved after a loss, because a replay from it would not know of that. */
        if (rc || w->revision == wanted->revision || replay_lost(r).last) break;
        world_share_statuses(w);
        add(c, w);
    }
    if (!rc) rc = replay_to(r, wanted->revision, err);
    *lost = replay_lost(r);
    if (rc)
        replay_close(r);
    else
        *out = replay_finish(r);
    return rc;
}
