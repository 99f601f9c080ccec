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

/* An operator records no cause. Its write follows from someone else's change since its previous write to the object, if
 * that has the same new value, is addressed to it, or is the only change of a source: the owner, a custom
 * resource that refers to the object, or an object with the same name in another namespace. */
static struct object_change *reacted_to(struct window *w, struct object_change *c)
{
    struct str author = c->event->txn.user;
    struct timeline *owner = timeline_owner(w, c->of);
    struct object_change *found = NULL;
    struct instant since = {0, c->event->time_ms - REACTION_MS};
    unsigned sources = 0;
    for (const struct object_change *earlier = c->of->changes; earlier < c; earlier++)
        if (!event_is_status(&earlier->event->event) && str_eq(earlier->event->txn.user, author))
            since.revision = earlier->event->revision;
    bool is_operator = owner && !kind_is_workload(owner->kind) &&
                       events_have_same_user(c->of->changes[0].event, c->event);
    if (!is_operator && !event_is_by_program(c->event)) return NULL;
    struct str account = text_after(author, ACCOUNT_PREFIX), home = {0};
    struct str program = event_automatic_manager(c->event).n ? author : account;
    if (account.n && str_split(&account, ':', &home) && home.n) window_load(w, home);
    for (const struct user_change *u = w->changes; u->event && u->event->time_ms >= since.ms; u++) {
        bool is_new = u->event->revision > since.revision;
        int64_t age_ms = c->event->time_ms - u->event->time_ms;
        bool is_own =
            u->of == c->of || (u->of->kind == kind_namespace && str_eq(u->of->name, c->of->ns));
        if (u->event->revision >= c->event->revision || str_eq(u->event->txn.user, author) ||
            (!is_new && age_ms > PROMPT_MS) || (u->of != owner && !is_own && age_ms > MINUTE_MS) ||
            window_is_late(w, 0))
            continue;
        struct object_change *earlier = timeline_change(w, u->of, u->event->revision);
        /* An unidentified program may be a person's tool, so coincidence must not lead from it to a named user. */
        bool is_guess =
            event_automatic_manager(c->event).n && !user_is_unidentified(u->event->txn.user);
        /* The same edit of another workload, such as a release to another stage, is no instruction to anybody. */
        if (!earlier || ((is_guess || (kind_has_pods(u->of->kind) && kind_has_pods(c->of->kind))) &&
                         u->of != owner && !is_own))
            continue;
        if (is_own ? is_new && instructs(w, earlier, program)
                   : changes_share_value(w, earlier, c, u->of == owner ? 1 : 4))
            return earlier;
        if (is_new && home.n && str_eq(u->of->ns, home) && cites_setting(w, earlier, c))
            return earlier;
        bool is_source = u->of == owner || is_source_of(w, earlier, c->of);
        if (is_source && is_new && (earlier->before || !c->before) &&
            change_touches(w, earlier, "spec|data")) {
            found = earlier;
            sources++;
        }
    }
    return sources == 1 ? found : NULL;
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
