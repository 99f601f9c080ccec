#include "history/diagnosis/causes/verdict.h"

#include "actors/remote_nodes/pod_references.h"
#include "base/mem.h"
#include "history/diagnosis/causes/clue.h"

#include <stdlib.h>

enum { DEEDS_MAX = 500, AGAIN_MS = 5 * MINUTE_MS };

struct hearing {
    struct inquiry in;
    struct candidate *items;
    size_t count, cap;
};

static void hearing_add(struct hearing *h, struct candidate c, const struct suspect *suspect)
{
    struct suspect *kept = arena_new_of(h->in.scene->arena, struct suspect);
    *kept = *suspect;
    c.data = kept;
    mem_grow(h->items, h->count, h->cap, 16);
    h->items[h->count++] = c;
}

/* --- one change --- */

static bool loses_node(const struct object_change *c)
{
    return c->after && node_is_ready(c->before) && !node_is_ready(c->after);
}

/* The losses that follow this one closely, or with `step` -1 those before it. */
static unsigned losses_beside(const struct object_change *loss, int step)
{
    const struct history *h = loss->of;
    unsigned count = 0;
    for (ptrdiff_t i = loss - h->changes + step; i >= 0 && i < (ptrdiff_t)h->count; i += step) {
        if (llabs(h->changes[i].event->time_ms - loss->event->time_ms) > AGAIN_MS) break;
        if (loses_node(&h->changes[i])) count++, loss = &h->changes[i];
    }
    return count;
}

static const char *lost_node_sentence(struct scene *s, const struct object_change *first)
{
    unsigned times = losses_beside(first, -1) + 1 + losses_beside(first, 1);
    bool silent =
        mp_is(mp_get(status_condition(first->after->status, "Ready"), "status"), "Unknown");
    return scene_printf(s, "Node %.*s %s%s", STR_ARGS(first->of->name),
                        silent ? "was lost" : "became not ready",
                        times > 1 ? scene_printf(s, ": it came and went %u times", times) : "");
}

static void tell_more(struct clue *clue, struct suspect *suspect)
{
    struct str class = mp_str(object_field(clue->in->preemptor, "spec.priorityClassName"));
    if (clue->of->kind == kind_node && loses_node(clue->change)) {
        suspect->sentence = lost_node_sentence(clue->scene, clue->change);
        suspect->has_author = false;
    } else if (is_the_trouble(clue) && clue->trouble->fight) {
        suspect->sentence = clue->trouble->fight;
    } else if (is_taker(clue) && class.n) {
        suspect->detail =
            scene_printf(clue->scene, "its pods have the priority class %.*s", STR_ARGS(class));
    } else if (kind_is_workload(clue->of->kind) && change_sets_back(clue->scene, clue->change)) {
        suspect->detail = "that is an older version of it";
    }
}

/* Its creation, and what was created for it, are no news. */
static bool came_with_workload(const struct inquiry *in, struct history *of,
                               const struct past_event *e)
{
    return e->event.type == EVENT_CREATED &&
           (of == in->trouble->subject ||
            clue_is_setup(&(struct object_change){.of = of, .event = e}, in));
}

static void consider(struct hearing *h, struct scene *s, struct history *of,
                     const struct past_event *e)
{
    const struct trouble *t = h->in.trouble;
    struct clue clue = {.in = &h->in, .trouble = t, .scene = s, .of = of, .event = e};
    if (e->revision > t->onset.revision) return;
    const struct connection *c = connection_of(&clue);
    if (!c && (e->time_ms < t->onset.ms - BEFORE_TROUBLE_MS || !scene_is_deed(s, e))) return;
    if (!c && came_with_workload(&h->in, of, e)) return;
    struct suspect suspect = {s, of, e, c ? c->evidence : NULL, .has_author = true};
    if (c) tell_more(&clue, &suspect);
    hearing_add(h,
                (struct candidate){.revision = e->revision,
                                   .object = of,
                                   .rule = c,
                                   .author = suspect.has_author ? e->txn.user : (struct str){0},
                                   .weight = c ? c->weight : WEIGHT_NONE,
                                   .size = c ? clue.size : 0},
                &suspect);
}

/* --- where changes are looked for --- */

static void consider_recent(struct hearing *h)
{
    struct scene *s = h->in.scene;
    const struct trouble *t = h->in.trouble;
    unsigned count = 0;
    for (const struct deed *d = s->deeds; d && d < s->deeds + s->deed_count && count < DEEDS_MAX;
         d++)
        if (d->event->revision <= t->onset.revision &&
            (!d->of->ns.n || str_eq(d->of->ns, t->subject->ns)))
            count++, consider(h, s, d->of, d->event);
}

/* The last changes of an object, also those from before the scene. */
static void consider_object(struct hearing *h, const struct kind *kind, struct str name)
{
    enum { LAST_MAX = 8 };
    struct scene *s = h->in.scene;
    struct history *of = name.n ? scene_history(s, kind, h->in.trouble->subject->ns, name) : NULL;
    unsigned count = 0;
    for (size_t i = of ? history_fold(s, of) : 0; i-- && count < LAST_MAX;) {
        const struct object_change *c = &of->changes[i];
        if (c->event->revision <= h->in.trouble->onset.revision &&
            (scene_is_deed(s, c->event) || (kind == kind_node && loses_node(c))))
            count++, consider(h, s, of, c->event);
    }
}

static void consider_reference(void *ctx, const struct kind *kind, struct str name)
{
    struct hearing *h = ctx;
    if (h->in.trouble->reason == TROUBLE_CONFIG || text_names(h->in.trouble->message, name))
        consider_object(h, kind, name);
}

/* What stands after this word in the message, up to a mark of punctuation. */
static struct str name_after(struct str message, const char *word)
{
    const char *at = message.n ? memmem(message.p, message.n, word, strlen(word)) : NULL;
    struct str name = {at ? at + strlen(word) : NULL, 0};
    while (at && name.p + name.n < message.p + message.n && !strchr(" ,:\"'", name.p[name.n]))
        name.n++;
    return name;
}

static void consider_named(struct hearing *h)
{
    static const struct {
        const char *before, *key;
    } names[] = {
        {" quota: ", "resourcequotas"},
        {"serviceaccount \"", "serviceaccounts"},
        {"PriorityClass with name ", "priorityclasses.scheduling.k8s.io"},
        {"RuntimeClass \"", "runtimeclasses.node.k8s.io"},
        {"persistentvolumeclaim \"", "persistentvolumeclaims"},
        {"ValidatingAdmissionPolicy '", "validatingadmissionpolicies.admissionregistration.k8s.io"},
        {"with binding '", "validatingadmissionpolicybindings.admissionregistration.k8s.io"},
    };
    const struct trouble *t = h->in.trouble;
    for (size_t i = 0; i < COUNT_OF(names); i++)
        consider_object(h, kind_by_key(str_of(names[i].key)),
                        name_after(t->message, names[i].before));
    if (h->in.pod.type == MP_MAP) pod_references_each(h->in.pod, consider_reference, h);
    if (h->in.workload) consider_object(h, h->in.workload->kind, h->in.workload->name);
    if (t->reason == TROUBLE_NODE && t->pod) consider_object(h, kind_node, istr_str(t->pod->node));
}

static void consider_lost_nodes(struct hearing *h, const struct troubles *all)
{
    enum trouble_reason reason = h->in.trouble->reason;
    for (size_t i = 0; (reason == TROUBLE_FULL || reason == TROUBLE_PLACEMENT) && i < all->count;
         i++)
        for (const struct trouble *t = all->items[i]; t && t->subject->kind == kind_node;
             t = t->others)
            if (t->made_by) consider(h, all->scene, t->subject, t->made_by->event);
}

/* --- troubles that follow from others --- */

static bool calls_webhook_at(const struct inquiry *in, const struct history *service)
{
    static const char *const keys[] = {
        "mutatingwebhookconfigurations.admissionregistration.k8s.io",
        "validatingwebhookconfigurations.admissionregistration.k8s.io"};
    const struct str everywhere = {0};
    for (int i = 0; i < 2 && text_has(in->trouble->message, "failed calling webhook"); i++)
        scene_each(h, in->scene, kind_by_key(str_of(keys[i])), everywhere)
        {
            for (struct mp_iter it =
                     mp_items(history_field(in->scene, h, in->trouble->onset.revision, "webhooks"));
                 mp_iter_next(&it);)
                if (text_names(in->trouble->message, mp_str(mp_get(it.value, "name"))) &&
                    str_eq(mp_str(mp_path(it.value, "clientConfig.service.name")), service->name) &&
                    str_eq(mp_str(mp_path(it.value, "clientConfig.service.namespace")),
                           service->ns))
                    return true;
        }
    return false;
}

struct inheritance {
    int most;             /* weight; 0: it does not follow from that */
    const char *evidence; /* NULL: that of the other trouble */
};

static struct inheritance inheritance_of(const struct inquiry *in, const struct trouble *other)
{
    const struct trouble *t = in->trouble;
    bool is_down =
        other->reason == TROUBLE_PORT || (other->reason == TROUBLE_ENDPOINTS && !other->ready);
    if (t->reason == TROUBLE_ENDPOINTS) {
        bool behind = other->reason <= TROUBLE_REFUSED && trouble_affects(t, other->subject);
        return (struct inheritance){behind ? WEIGHT_PROOF + 2 : 0, NULL};
    }
    if (other->onset.revision > t->onset.revision) return (struct inheritance){0};
    if (t->reason == TROUBLE_FULL && other->reason == TROUBLE_PREEMPTED &&
        other->subject == t->subject)
        return (struct inheritance){WEIGHT_PROOF, NULL};
    if (t->reason == TROUBLE_PILE_UP && other->reason <= TROUBLE_REFUSED &&
        other->subject == t->subject)
        return (struct inheritance){WEIGHT_STRONG + 8, NULL};
    if (t->reason == TROUBLE_REFUSED && is_down && calls_webhook_at(in, other->subject))
        return (struct inheritance){WEIGHT_STRONG,
                                    "it took down the Service of the webhook that does not answer"};
    if (t->reason != TROUBLE_CRASH && t->reason != TROUBLE_PROBE && t->reason != TROUBLE_PILE_UP)
        return (struct inheritance){0};
    if (other->reason == TROUBLE_NETWORK && trouble_affects(other, t->subject))
        return (struct inheritance){
            other->named ? WEIGHT_STRONG + 8 : WEIGHT_FITS + 7,
            "it cut these pods off from a Service, and they failed after that"};
    if (other->reason == TROUBLE_CERTIFICATE && other->subject == t->subject)
        return (struct inheritance){WEIGHT_STRONG + 8,
                                    "it gave these pods a certificate that cannot be used"};
    if (other->reason == TROUBLE_RIGHTS && trouble_affects(other, t->subject))
        return (struct inheritance){
            WEIGHT_STRONG,
            "it took rights from the account of these pods, and they failed after that"};
    if (is_down && str_eq(other->subject->ns, t->subject->ns) &&
        !service_selects(history_at(in->scene, other->subject, other->onset.revision - 1),
                         mp_path(in->pod, "metadata.labels")) &&
        pod_names_service(in->scene, in->pod, t->subject->ns, other->subject->name,
                          t->onset.revision))
        return (struct inheritance){WEIGHT_STRONG, "it took down a Service that these pods name"};
    return (struct inheritance){0};
}

static void inherit(struct hearing *h, const struct troubles *all, struct trouble *other)
{
    const struct trouble *t = h->in.trouble;
    if (other == t || !trouble_may_follow(t, other)) return;
    struct inheritance rule = inheritance_of(&h->in, other);
    const struct trouble_verdict *v = rule.most ? verdict_of(all, other) : NULL;
    for (size_t i = 0; v && i < v->count && v->items[i].weight; i++) {
        struct candidate c = v->items[i];
        struct suspect suspect = *(const struct suspect *)c.data;
        bool likely = c.standing == STANDING_LIKELY;
        int most = likely ? rule.most : WEIGHT_FITS - 1;
        if (c.revision > t->from.revision || (!likely && rule.evidence)) continue;
        if (c.weight > most) c.weight = most;
        if (rule.evidence) suspect.evidence = rule.evidence;
        hearing_add(h, c, &suspect);
    }
}

/* --- the verdict --- */

static struct inquiry inquiry_new(struct scene *s, const struct trouble *t)
{
    struct inquiry in = {.scene = s, .trouble = t, .pod_name = STR("")};
    if (t->subject->kind == kind_pod || kind_is_workload(t->subject->kind))
        in.workload = history_top_owner(s, t->subject);
    else if (t->reason == TROUBLE_UNSEEN && t->affected_count)
        in.workload = t->affected[0];
    if (!in.workload) return in;
    struct history *maker =
        t->source && kind_is_workload(t->source->kind) ? t->source : in.workload;
    in.pod = t->pod ? doc_root(t->pod->body)
                    : object_pod_template(history_at(s, maker, t->onset.revision));
    if (t->pod) in.pod_name = object_name(t->pod);
    return in;
}

const struct trouble_verdict *verdict_of(const struct troubles *all, struct trouble *t)
{
    struct scene *s = all->scene;
    if (t->verdict) return t->verdict;
    t->verdict = arena_new_of(
        s->arena, struct trouble_verdict); /* empty for troubles that lead back to this one */
    struct hearing h = {.in = inquiry_new(s, t)};
    inquiry_find_takers(&h.in);
    if (t->made_by) consider(&h, s, t->made_by->of, t->made_by->event);
    for (const struct taker *k = h.in.takers; k < h.in.takers + h.in.taker_count; k++)
        consider(&h, k->scene, k->change->of, k->change->event);
    consider_recent(&h);
    consider_named(&h);
    consider_lost_nodes(&h, all);
    for (size_t i = 0; i < all->count; i++) inherit(&h, all, all->items[i]);
    t->verdict->count = rank_candidates(h.items, h.count);
    t->verdict->items = arena_array(s->arena, struct candidate, h.count + 1);
    if (h.count) memcpy(t->verdict->items, h.items, t->verdict->count * sizeof *h.items);
    mem_free(h.items);
    return t->verdict;
}
