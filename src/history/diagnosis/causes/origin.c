/* Traces a change back through controllers and operators to the person who set it off. */
#include "history/diagnosis/causes/analysis.h"
#include "history/query/cause.h"
#include "proto/log/recording.h"

enum { LINKS_MAX = 16, REACTION_MS = 10 * MINUTE_MS };

bool change_loses_node(const struct object_change *c)
{
    return c->of->kind == kind_node && c->before && c->after &&
           status_condition_is_true(c->before->status, "Ready") &&
           !status_condition_is_true(c->after->status, "Ready");
}

static void put_new_words(void *out, const struct difference *d)
{
    if (!str_starts(d->path, "metadata")) put_own_words(d->after, d->before, false, out);
}

static void put_new_keys(void *out, const struct difference *d)
{
    if (str_starts(d->path, "metadata.annotations") || str_starts(d->path, "metadata.labels"))
        buf_printf(out, "%.*s ", STR_ARGS(text_after(d->path, "[\"")));
    if (!str_is(d->path, "metadata.annotations")) return;
    mp_each(it, d->after) buf_printf(out, "%.*s ", STR_ARGS(it.key));
}

/* Returns whether the change set a label or annotation with the program's name in it, such as `downscaler/uptime`. */
static bool instructs(struct window *w, const struct object_change *c, struct str program)
{
    buf_auto struct buf keys = BUF_INIT;
    object_each_difference(w, c->before, c->after, put_new_keys, &keys);
    if (text_names(buf_str(&keys), text_after(program, ":"))) return true;
    for (struct str rest = program, word; text_next_word(&rest, "", &word);)
        if (word.n > strlen("system") && text_names(buf_str(&keys), word)) return true;
    return false;
}

/* Returns whether both changes bring in the same word of at least this length. */
static bool changes_share_value(struct window *w, const struct object_change *earlier,
                                const struct object_change *later, size_t shortest)
{
    buf_auto struct buf one = BUF_INIT, other = BUF_INIT;
    object_each_difference(w, earlier->before, earlier->after, put_new_words, &one);
    object_each_difference(w, later->before, later->after, put_new_words, &other);
    for (struct str rest = buf_str(&one), word; text_next_word(&rest, "-_.", &word);)
        if (word.n >= shortest && text_names(buf_str(&other), word)) return true;
    return false;
}

static void put_new_text(void *out, const struct difference *d)
{
    value_put_text(d->after, out);
}

/* Returns whether a program gives the setting that `earlier` changed as the reason for its own change. */
static bool cites_setting(struct window *w, const struct object_change *earlier,
                          const struct object_change *later)
{
    enum { SHORTEST_KEY = 8 };
    buf_auto struct buf paths = BUF_INIT, text = BUF_INIT;
    object_each_difference(w, earlier->before, earlier->after, put_difference_path, &paths);
    object_each_difference(w, later->before, later->after, put_new_text, &text);
    for (struct str rest = buf_str(&paths), path; rest.n && str_split(&rest, '\n', &path);)
        if (str_starts(path, "data") && key_of_path(path).n >= SHORTEST_KEY &&
            text_names(buf_str(&text), key_of_path(path)))
            return true;
    return false;
}

/* Returns whether the change is to a custom resource that refers to `t`, or to a namesake of `t`. */
static bool is_source_of(struct window *w, const struct object_change *c, const struct timeline *t)
{
    struct timelines used = {0};
    if (c->of->kind->custom)
        value_add_references(w, object_field(c->after, "spec"), c->of->ns, &used);
    bool is_namesake = c->of != t && c->of->kind == t->kind && str_eq(c->of->name, t->name);
    return timelines_have(&used, t) || (is_namesake && !kind_has_pods(t->kind));
}

/* A write of an operator, and what is known about that operator. */
struct reaction {
    struct window *window;
    struct object_change *change;
    struct timeline *owner;
    struct str program; /* The name by which labels and annotations would address it. */
    struct str home;    /* The namespace of its ServiceAccount, which has its settings. */
    uint64_t since;     /* The revision of its previous write to the object. */
};

enum influence { INFLUENCE_NONE, INFLUENCE_POSSIBLE, INFLUENCE_SHOWN };

static bool is_object_or_its_namespace(const struct reaction *r, const struct timeline *t)
{
    const struct timeline *object = r->change->of;
    return t == object || (t->kind == kind_namespace && str_eq(t->name, object->ns));
}

/* Returns whether `t` runs the operator that manages the object for its owner. A new version may rewrite them all. */
static bool is_operator_itself(const struct reaction *r, struct timeline *t)
{
    if (!r->owner || !r->owner->kind->custom || !r->home.n || !str_eq(t->ns, r->home)) return false;
    if (!kind_is_workload(t->kind) || t == r->change->of) return false;
    return str_eq(pod_account(timeline_template(r->window, t, r->change->event->revision)),
                  text_after(r->program, ":"));
}

/* Returns whether the change touched an annotation or label whose prefix is the object's API group, as
 * "autoscaling.keda.sh/paused" is for a ScaledObject. */
static bool annotates_for_operator(struct window *w, const struct object_change *c)
{
    buf_auto struct buf keys = BUF_INIT;
    if (!c->before || !c->of->kind->custom) return false;
    object_each_difference(w, c->before, c->after, put_new_keys, &keys);
    mem_auto char *domain = mem_printf("%s/", c->of->kind->group);
    return text_has(buf_str(&keys), domain);
}

/* Decides without comparing any versions, which is cheap, whether the operator can have reacted to it. */
static bool may_have_prompted(const struct reaction *r, const struct user_change *u)
{
    const struct past_event *write = r->change->event;
    int64_t age_ms = write->time_ms - u->event->time_ms;
    if (u->event->revision >= write->revision || str_eq(u->event->txn.user, write->txn.user))
        return false;
    if (u->event->revision <= r->since && age_ms > PROMPT_MS) return false;
    if (u->of == r->owner || is_object_or_its_namespace(r, u->of)) return true;
    /* An unidentified program may be a person's tool, so coincidence must not lead from it to a named user. */
    if (event_automatic_manager(write).n && !user_is_unidentified(u->event->txn.user)) return false;
    if (is_operator_itself(r, u->of)) return true;
    /* The same edit of another workload, such as a release to another stage, is no instruction to anybody. */
    if (kind_has_pods(u->of->kind) && kind_has_pods(r->change->of->kind)) return false;
    return age_ms <= MINUTE_MS;
}

static enum influence influence_of(const struct reaction *r, const struct object_change *earlier)
{
    struct window *w = r->window;
    const struct object_change *c = r->change;
    bool is_owner = earlier->of == r->owner, is_new = earlier->event->revision > r->since;
    if (is_operator_itself(r, earlier->of)) {
        bool is_upgrade =
            is_new && c->before && earlier->before && change_touches(w, earlier, "image");
        return is_upgrade ? INFLUENCE_POSSIBLE : INFLUENCE_NONE;
    }
    if (!is_object_or_its_namespace(r, earlier->of)) {
        if (changes_share_value(w, earlier, c, is_owner ? 1 : 4)) return INFLUENCE_SHOWN;
    } else if (is_new && instructs(w, earlier, r->program)) {
        return INFLUENCE_SHOWN;
    }
    if (!is_new) return INFLUENCE_NONE;
    bool is_setting = r->home.n && str_eq(earlier->of->ns, r->home);
    if (is_setting && cites_setting(w, earlier, c)) return INFLUENCE_SHOWN;
    if (!is_owner && !is_source_of(w, earlier, c->of)) return INFLUENCE_NONE;
    if (annotates_for_operator(w, earlier)) return INFLUENCE_SHOWN;
    /* A new source explains only a new object. */
    if (!earlier->before && c->before) return INFLUENCE_NONE;
    return change_touches(w, earlier, "spec|data") ? INFLUENCE_POSSIBLE : INFLUENCE_NONE;
}

static bool is_by_operator(const struct reaction *r)
{
    const struct object_change *c = r->change;
    if (event_is_by_program(c->event)) return true;
    return r->owner && !kind_is_workload(r->owner->kind) &&
           events_have_same_user(c->of->changes[0].event, c->event);
}

/* An operator records no cause. Its write follows from someone else's change since its previous write to the object, if
 * that has the same new value, is addressed to it, or is the only change of a source: the owner, the operator's own
 * image, a custom resource that refers to the object, or an object with the same name in another namespace. */
static struct object_change *reacted_to(struct window *w, struct object_change *c)
{
    struct reaction r = {w, c, .owner = timeline_owner(w, c->of)};
    struct str author = c->event->txn.user, account = text_after(author, ACCOUNT_PREFIX);
    if (!is_by_operator(&r)) return NULL;
    for (const struct object_change *earlier = c->of->changes; earlier < c; earlier++)
        if (!event_is_status(&earlier->event->event) && str_eq(earlier->event->txn.user, author))
            r.since = earlier->event->revision;
    r.program = event_automatic_manager(c->event).n ? author : account;
    if (str_split(&account, ':', &r.home) && r.home.n) window_load(w, r.home);

    struct object_change *source = NULL;
    unsigned sources = 0;
    int64_t oldest_ms = c->event->time_ms - REACTION_MS;
    for (const struct user_change *u = w->changes; u->event && u->event->time_ms >= oldest_ms;
         u++) {
        if (!may_have_prompted(&r, u) || window_is_late(w, 0)) continue;
        struct object_change *earlier = timeline_change(w, u->of, u->event->revision);
        enum influence influence = earlier ? influence_of(&r, earlier) : INFLUENCE_NONE;
        if (influence == INFLUENCE_SHOWN) return earlier;
        if (influence == INFLUENCE_NONE) continue;
        source = earlier;
        sources++;
    }
    return sources == 1 ? source : NULL;
}

static struct object_change *change_of(struct window *w, const struct past_event *e)
{
    return timeline_change(w, window_timeline(w, e->event.kind, e->event.ns, e->event.name),
                           e->revision);
}

/* Returns the change that a built-in controller recorded as its cause. */
static struct object_change *recorded_cause(struct window *w, struct object_change *c)
{
    struct past_events found = {0};
    /* A request to delete a namespace or a CRD also writes its status, which is what controllers react to. */
    if (c > c->of->changes && c->event->event.type == EVENT_STATUS &&
        c[-1].event->event.type == EVENT_DELETING &&
        str_eq(c->event->txn.user, c[-1].event->txn.user))
        return c - 1;
    if (c->event->txn.cause && c->event->txn.cause < c->event->revision && !w->rc)
        w->rc =
            past_event_at(w->describer->log, c->event->txn.cause, &found, &w->describer->q->err);
    struct object_change *cause = found.count ? change_of(w, &found.items[0]) : NULL;
    past_events_clear(&found);
    /* An autoscaler follows its metrics, unless its limits have just been changed. */
    if (!cause || !text_has(c->event->txn.user, "autoscaler")) return cause;
    return cause->before && change_touches(w, cause, "minReplicas|maxReplicas|metrics") ? cause
                                                                                        : NULL;
}

struct object_change *origin_of(struct window *w, const struct past_event *e)
{
    struct object_change *first = change_of(w, e), *c = first;
    if (!first) return NULL;
    for (int step = 0; c && !first->is_traced && step < LINKS_MAX; step++) {
        bool by_user = event_is_by_user(w, c->event);
        if (by_user || change_loses_node(c)) first->origin = c;
        if (!by_user && change_loses_node(c)) break;
        bool by_add_on = !c->event->txn.cause && !event_is_status(&c->event->event) &&
                         event_is_bookkeeping(w, c->event);
        c = by_user || by_add_on ? reacted_to(w, c) : recorded_cause(w, c);
    }
    first->is_traced = true;
    return first->origin;
}
