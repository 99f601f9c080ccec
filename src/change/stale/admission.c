/* Finds the pods that admission would treat differently after the undo. A pod's template is admitted in two forks
 * (forks.h): as the cluster was at the pod's creation, and as it will be. The pod is stale if the results differ, and
 * it does not already have the later one. */
#include "actors/admission/issuers/account_tokens.h"
#include "base/search.h"
#include "change/stale/forks.h"
#include "history/sandbox/trial/as_sent.h"
#include "proto/object/containers.h"
#include "proto/object/named.h"

/* ---- The request for a replacement */

/* The pods of one template share a request, so its name is only of the same form as theirs. */
static void put_request(const struct candidate *c, struct mp template, struct buf *out)
{
    struct mp own = mp_get(c->object, "metadata"), given = mp_get(template, "metadata");
    struct str prefix = stale_text(own, "generateName");
    mem_auto char *name = prefix.n ? mem_printf("%.*s0", STR_ARGS(prefix)) : NULL;
    record_list_auto struct record_list volumes = {0};
    struct mp listed = mp_path(template, "spec.volumes");
    mp_each(it, listed) record_list_add(&volumes, FIELD_VALUE(NULL, it.value));
    /* A StatefulSet adds these volumes, without which the template's mounts are invalid. */
    mp_path_each(it, c->owners->object, "spec.volumeClaimTemplates") {
        struct str claim = stale_text(it.value, "metadata.name");
        if (named_item(listed, claim).type == MP_END)
            record_list_add(&volumes, RECORD(FIELD_TEXT("name", claim),
                                             FIELD_MAP("persistentVolumeClaim",
                                                       FIELD_TEXT("claimName", claim))));
    }
    record_write(out,
                 RECORD(FIELD_MAP("metadata", FIELD_TEXT("name", name ? str_of(name) : c->name),
                                  FIELD_COPY("generateName", own), FIELD_COPY("namespace", own),
                                  FIELD_COPY("ownerReferences", own), FIELD_COPY("labels", given),
                                  FIELD_COPY("annotations", given)),
                        FIELD_EDIT("spec", mp_get(template, "spec"), FIELD_REMOVED("nodeName"),
                                   FIELD_REMOVED("ephemeralContainers"),
                                   OMIT_EMPTY(FIELD_LIST("volumes", &volumes)))));
}

/* Appends the least of a pod that admission accepts and treats in the same way. */
static void put_outline(struct mp pod, struct buf *out)
{
    record_list_auto struct record_list containers = {0}, init = {0};
    struct mp spec = mp_get(pod, "spec");
    pod_each_container(it, spec)
        record_list_add(it.list == CONTAINERS_INIT ? &init : &containers,
                        RECORD(FIELD_COPY("name", it.value), FIELD_COPY("image", it.value),
                               FIELD_COPY("resources", it.value),
                               FIELD_COPY("securityContext", it.value)));
    record_write(out, RECORD(FIELD_COPY("metadata", pod),
                             FIELD_MAP("spec", FIELD_LIST("containers", &containers),
                                       OMIT_EMPTY(FIELD_LIST("initContainers", &init)),
                                       FIELD_COPY("securityContext", spec),
                                       FIELD_COPY("serviceAccountName", spec),
                                       FIELD_COPY("runtimeClassName", spec))));
}

static bool list_has(struct mp list, struct mp element)
{
    mp_each(it, list)
        if (values_same(it.value, element)) return true;
    return false;
}

/* Appends the value without the parts that `admitted` has too, but `outline` does not. */
static void put_without_additions(struct mp value, struct mp outline, struct mp admitted,
                                  struct buf *out)
{
    record_list_auto struct record_list rest = {0};
    bool is_map = value.type == MP_MAP;
    if (!is_map && value.type != MP_ARRAY) {
        mp_put(out, value);
        return;
    }
    mp_each(it, value) {
        buf_auto struct buf part = BUF_INIT;
        struct str key = is_map ? it.key : stale_text(it.value, "name");
        struct mp own = is_map ? mp_get_str(outline, key) : named_item(outline, key),
                  got = is_map ? mp_get_str(admitted, key) : named_item(admitted, key);
        bool is_added = is_map
                            ? values_same(it.value, got)
                            : list_has(admitted, it.value) || str_starts(key, TOKEN_VOLUME_PREFIX);
        if (is_added && own.type == MP_END) continue;
        put_without_additions(it.value, own, is_map || own.type != MP_END ? got : own, &part);
        if (is_map)
            record_list_add_pair(&rest, key, FIELD_VALUE(NULL, &part));
        else
            record_list_add(&rest, FIELD_VALUE(NULL, &part));
    }
    record_write(out, is_map ? RECORD(FIELD_PAIRS(&rest)) : FIELD_LIST(NULL, &rest));
}

/* An operator keeps its template to itself. It is taken to be the pod, without what admission added at that time. */
static void put_guessed_request(const struct candidate *c, size_t state, struct buf *out)
{
    buf_auto struct buf whole = BUF_INIT, outline = BUF_INIT;
    put_request(c, c->object, &whole);
    doc_auto struct doc *stored = doc_from_buf(&whole);
    doc_auto struct doc *sent = body_as_sent(kind_pod, stored);
    put_outline(doc_root(sent), &outline);
    struct mp admitted = admission_forks_admit(c->search->forks, state, mp_read_buf(&outline)).pod;
    if (admitted.type != MP_END)
        put_without_additions(doc_root(sent), mp_read_buf(&outline), admitted, out);
}

/* ---- The comparison */

/* One part of a pod in four versions. */
struct pod_part {
    struct mp sent;
    struct mp then, undone; /* What admission made of the request, and what it will make of it. */
    struct mp actual;
};

/* The token's volume has a random name, so only the path of its mount is compared. */
static bool is_random(struct mp value)
{
    bool is_volume = mp_get(value, "projected").type == MP_MAP;
    return str_starts(mp_str(is_volume ? mp_get(value, "name") : value), TOKEN_VOLUME_PREFIX);
}

/* Returns whether the undo changes a field that the actual pod does not have as it will be. If so, its path is
 * appended, up to the first part that the request lacks. */
static bool part_is_stale(struct typed_view view, struct pod_part p, struct buf *path)
{
    if (values_same(p.then, p.undone) || is_random(p.then) || is_random(p.undone)) return false;
    enum members_shape shape = members_shape(view, p.then.type == MP_END ? p.undone : p.then);
    if (shape == MEMBERS_NONE) return !values_same(p.actual, p.undone);
    members_auto struct members sent = members_of(view, p.sent), then = members_of(view, p.then),
                                undone = members_of(view, p.undone),
                                actual = members_of(view, p.actual);
    for (uint32_t i = 0; i < then.all.count + undone.all.count; i++) {
        bool is_later = i >= then.all.count;
        struct str key =
            is_later ? undone.all.items[i - then.all.count].key : then.all.items[i].key;
        const struct pod_part member = {lookup_value(&sent.all, key), lookup_value(&then.all, key),
                                        lookup_value(&undone.all, key),
                                        lookup_value(&actual.all, key)};
        if (is_later && member.then.type != MP_END) continue;
        size_t length = path->len;
        bool is_stale = part_is_stale(members_enter(view, shape, key, path), member, path);
        if (!is_stale || p.sent.type == MP_END) path->len = length;
        if (is_stale) return true;
    }
    return false;
}

/* Compares the results in `state` and after the undo. The spec comes first, because it says more to a reader. */
static bool differs_from_undone(const struct candidate *c, size_t state, struct mp request,
                                struct buf *path)
{
    static const char *const parts[] = {"spec", "metadata"};
    const struct admitted then = admission_forks_admit(c->search->forks, state, request),
                          undone = admission_forks_admit(c->search->forks, 0, request);
    if (then.pod.type == MP_END || undone.refusal) return then.pod.type != MP_END;
    for (size_t i = 0; i < COUNT_OF(parts); i++) {
        buf_clear(path);
        struct typed_view view = members_enter(members_root(kind_pod->versions[0].type),
                                               MEMBERS_OF_MAP, str_of(parts[i]), path);
        const struct pod_part p = {mp_get(request, parts[i]), mp_get(then.pod, parts[i]),
                                   mp_get(undone.pod, parts[i]), mp_get(c->object, parts[i])};
        if (part_is_stale(view, p, path)) return true;
    }
    return false;
}

/* Finds the change with which the difference begins, by bisecting the states up to `state`. */
static void blame_change(struct candidate *c, size_t state, struct mp request, const char *refusal)
{
    buf_auto struct buf path = BUF_INIT;
    state = 1 + search_partition(i, state - 1, !differs_from_undone(c, i + 1, request, &path));
    differs_from_undone(c, state, request, &path);
    mem_auto char *effect = refusal
                                ? mem_printf("a new pod would be refused: %s", refusal)
                                : mem_printf(", which affects its %.*s", STR_ARGS(buf_str(&path)));
    if (refusal) c->obstacle = arena_text(c->search->memory, str_of(effect));
    candidate_blame(c, c->search->forks->changes[state - 1].step,
                    "was admitted after the change of", refusal ? "" : effect);
}

void stale_check_admission(struct candidate *c)
{
    struct stale_search *s = c->search;
    struct admission_forks *f = s->forks;
    buf_auto struct buf request = BUF_INIT, path = BUF_INIT;
    bool is_covered = true, involves_policies = false, has_template = c->template.type == MP_MAP;
    size_t state = 0;
    for (size_t i = 0; i < f->change_count; i++) {
        const struct admission_change *change = &f->changes[i];
        if (*change->ns && !str_is(c->ns, change->ns)) continue;
        if (!step_precedes_creation(change->step, c->object)) break;
        state = i + 1;
        is_covered &= admission_forks_cover(f, change, c->ns);
        involves_policies |= change->is_of_policies;
    }
    if (!state) return;
    if (is_covered && has_template) put_request(c, c->template, &request);
    if (is_covered && !has_template) put_guessed_request(c, state, &request);
    const struct mp sent = mp_read_buf(&request);
    /* The pod exists, so a fork that does not admit it as of that time is not like the cluster. */
    if (!request.len || admission_forks_admit(f, state, sent).pod.type == MP_END) {
        s->incomplete = true;
        return;
    }
    const struct admitted undone = admission_forks_admit(f, 0, sent);
    if (undone.pod.type == MP_END && !undone.refusal)
        s->incomplete = true;
    else if (differs_from_undone(c, state, sent, &path))
        blame_change(c, state, sent, undone.refusal);
    else /* A guessed template still has the labels and containers that a policy has added. */
        s->incomplete |= involves_policies && !has_template;
}
