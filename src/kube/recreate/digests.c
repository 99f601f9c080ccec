#include "kube/recreate/digests.h"

#include "kube/manifest/release_marks.h"
#include "proto/record/record.h"

struct digest_walk {
    struct mp annotations; /* The annotations of the wanted object itself. */
    enum digests_loss loss;
};

static void digests_put_map(struct digest_walk *w, struct mp wanted, struct mp recorded,
                            struct mp live, struct buf *out)
{
    record_list_auto struct record_list pairs = {0};
    bool are_annotations = wanted.raw.p == w->annotations.raw.p;
    mp_each(it, wanted) {
        buf_auto struct buf inner = BUF_INIT;
        struct mp value = it.value, known = mp_get_str(recorded, it.key);
        bool has_digest = secret_digest_is_in(value.raw);
        if (has_digest && value.type == MP_MAP) {
            digests_put_map(w, value, known, mp_get_str(live, it.key), &inner);
            value = mp_read_buf(&inner);
        } else if (has_digest) {
            enum digests_loss loss =
                are_annotations ? DIGESTS_LOSE_ANNOTATIONS : DIGESTS_LOSE_VALUES;
            bool is_copy = str_is(it.key, "kubectl.kubernetes.io/last-applied-configuration");
            if (!is_copy && !mp_same(value, known) && loss > w->loss) w->loss = loss;
            value = mp_get_str(live, it.key);
        }
        if (value.type != MP_END) record_list_add_pair(&pairs, it.key, FIELD_VALUE(NULL, value));
    }
    record_write(out, RECORD(FIELD_PAIRS(&pairs)));
}

enum digests_loss digests_replace(struct mp wanted, struct mp recorded, struct mp live,
                                  struct buf *out)
{
    struct digest_walk w = {.annotations = mp_path(wanted, "metadata.annotations")};
    digests_put_map(&w, wanted, recorded, live, out);
    return w.loss;
}

bool digests_are_of_helm(struct mp recorded)
{
    return release_of_helm_record(mp_str(mp_path(recorded, "metadata.name"))).n &&
           secret_digest_is_in(mp_get(recorded, "data").raw);
}

const char *digests_deletion_obstacle(struct mp recorded)
{
    buf_auto struct buf unused = BUF_INIT;
    const struct mp none = {0};
    if (digests_are_of_helm(recorded)) return DIGESTS_HELM_REASON;
    if (digests_replace(recorded, none, none, &unused) != DIGESTS_LOSE_VALUES) return NULL;
    return "the recording has only digests of its secret values, so they would be lost: delete it "
           "yourself";
}
