/* Writes a verdict: the changes behind a symptom, as far as the client may see them, and how to undo them. */
#include "history/diagnosis/report.h"

#include "base/printable.h"
#include "history/diagnosis/window/recorded.h"
#include "history/query/release.h"
#include "history/query/sentence.h"
#include "history/replay/moment_fields.h"
#include "kube/recreate/digests.h"

#include <inttypes.h>
#include <stdlib.h>

enum { SAME_TIME_MS = 15 * MINUTE_MS, SHOWN_MAX = 5, SUSPECTS_SHOWN_MAX = 12 };

static bool may_see_change(struct report *r, const struct object_change *c)
{
    return report_reaches(r, c->of, c->event->revision) && report_may_see(r, c->of);
}

static bool may_see_all(struct report *r, const struct timelines *set)
{
    unsigned i = 0;
    while (i < set->count && report_may_see(r, set->items[i])) i++;
    return i == set->count;
}

/* The changes of one symptom that have been listed so far. */
struct listing {
    struct report *report;
    struct record_list lists[3];
    struct buf shown;  /* The revisions of the listed changes and of their releases, as uint64_t. */
    struct buf undone; /* Those of them that belong to the likely cause. */
    const char *label;
    bool leads;     /* The suspect that is being added belongs in the headline. */
    bool has_moved; /* The headline is about a Service that got another address. */
    struct buf summary;
    unsigned hidden;
};
enum { LIKELY, POSSIBLE, SAME_TIME };

static bool has_revision(const struct buf *revisions, uint64_t revision)
{
    for (size_t at = 0; at < revisions->len; at += sizeof revision)
        if (memcmp(revisions->data + at, &revision, sizeof revision) == 0) return true;
    return false;
}

static int by_revision(const void *revision, const void *change)
{
    uint64_t wanted = *(const uint64_t *)revision,
             own = ((const struct user_change *)change)->event->revision;
    return (wanted < own) - (wanted > own);
}

/* An undo through a recording leaves out what the recording could not bring back. */
static bool is_spared_by_undo(const struct report *r, const struct object *o)
{
    return r->describer.q->coverage && (o->id->kind == kind_namespace || o->id->kind == kind_crd ||
                                        digests_deletion_obstacle(doc_root(o->body)));
}

/* Returns the creation with which the same user followed up a deletion, as `kubectl replace --force` does, or NULL. */
static const struct object_change *recreation_after(const struct object_change *c)
{
    for (size_t i = 0; !unless_deleted(c->after) && i < c->of->count; i++) {
        const struct object_change *next = &c->of->changes[i];
        if (next->event->revision <= c->event->revision || next->before || !next->after) continue;
        bool is_prompt = next->event->time_ms < c->event->time_ms + MINUTE_MS;
        return is_prompt && events_have_same_user(c->event, next->event) ? next : NULL;
    }
    return NULL;
}

/* Undoing the creation of an object deletes it, unless the deletion of its predecessor is undone too. */
static void add_deleted(struct report *r, uint64_t revision, const struct buf *undone,
                        struct record_list *titles)
{
    struct window *w = &r->window;
    const struct user_change *u =
        bsearch(&revision, w->changes, w->change_count, sizeof *u, by_revision);
    if (!u || u->event->event.type != EVENT_CREATED) return;
    const struct object *o = unless_deleted(timeline_at(w, u->of, w->end.revision));
    timeline_each_event(e, u->of)
        if (e->revision < revision && has_revision(undone, e->revision) &&
            timeline_at(w, u->of, e->revision - 1))
            return;
    if (o && !is_spared_by_undo(r, o))
        record_list_add(titles, FIELD_TEXT(NULL, report_may_see(r, u->of)
                                                     ? timeline_title(w, u->of)
                                                     : "an object that you may not see"));
}

static void add_undo(struct report *r, struct record_list *members, const struct buf *revisions)
{
    buf_auto struct buf command = BUF_INIT;
    record_list_auto struct record_list list = {0}, deleted = {0};
    for (size_t at = 0; at < revisions->len; at += sizeof(uint64_t)) {
        uint64_t revision = *(const uint64_t *)(revisions->data + at);
        record_list_add(&list, FIELD_UINT(NULL, revision));
        add_deleted(r, revision, revisions, &deleted);
        buf_printf(&command, "%s%" PRIu64, at ? "," : "kubectl past undo --revision ", revision);
    }
    if (list.count)
        report_add_field(members, FIELD_MAP("undo", FIELD_LIST("revisions", &list),
                                            FIELD_TEXT("command", &command),
                                            OMIT_EMPTY(FIELD_LIST("deletes", &deleted))));
}

/* Sentences name a custom resource by its resource, whereas the window also knows its kind. */
static void put_change(struct report *r, const struct object_change *c, struct buf *text)
{
    buf_auto struct buf sentence = BUF_INIT, name = BUF_INIT;
    describer_put_sentence(&r->describer, c->event, c->before, c->after, &sentence);
    sentence_put_object(&c->event->event, &name);
    buf_printf(text, "%s%s", timeline_title(&r->window, c->of), sentence.data + name.len);
}

/* Describes the suspect, starting with the release or with `origin`, which is the change that is reported. */
static void put_suspect(struct report *r, const struct suspect *s,
                        const struct object_change *origin, const struct release *release,
                        struct buf *text)
{
    struct object_change *c = s->change;
    if (release->tool) {
        release_put_text(&r->describer, release, text);
        buf_puts(text, ": ");
    }
    put_change(r, origin, text);
    if (origin != c && may_see_change(r, c)) {
        buf_puts(text, "; then ");
        put_change(r, c, text);
    }
    if (origin == c && change_sets_back(&r->window, c))
        buf_puts(text, "; that is an older version of it");
}

/* Returns whether the object is a Service that got another address. */
static bool put_recreation(const struct object *old, const struct object *new, struct buf *text)
{
    struct str was = mp_str(object_field(old, "spec.clusterIP")),
               is = mp_str(object_field(new, "spec.clusterIP"));
    buf_puts(text, "; then it was created again");
    if (!was.n || !is.n || str_eq(was, is)) return false;
    buf_printf(text, ", with the address %.*s instead of %.*s", STR_ARGS(is), STR_ARGS(was));
    return true;
}

static void add_evidence(struct report *r, const struct suspect *s, struct record_list *members)
{
    buf_auto struct buf text = BUF_INIT;
    record_list_auto struct record_list facts = {0};
    if (!may_see_all(r, &s->via)) {
        report_add_field(members,
                         FIELD_TEXT("evidence", "it affects an object that you may not see"));
        return;
    }
    judge_put_evidence(s->facts, s->why, &text);
    for (unsigned i = 0; i < FACT_COUNT; i++)
        if (s->facts >> i & 1)
            record_list_add(&facts, RECORD(FIELD_TEXT("name", judge_rules[i].name),
                                           FIELD_INT("points", judge_rules[i].points)));
    report_add_field(members, FIELD_TEXT("evidence", &text));
    report_add_field(members, FIELD_LIST("facts", &facts));
}

static void listing_add(struct listing *l, int list, const struct suspect *s, struct str ns)
{
    struct report *r = l->report;
    struct object_change *c = s->origin && may_see_change(r, s->origin) ? s->origin : s->change;
    const struct past_event *e = c->event;
    if (has_revision(&l->shown, e->revision) ||
        l->lists[list].count == (list == POSSIBLE ? SUSPECTS_SHOWN_MAX : SHOWN_MAX))
        return;
    buf_auto struct buf text = BUF_INIT, revisions = BUF_INIT;
    record_list_auto struct record_list members = {0}, of_release = {0};
    struct release release = {0};
    bool is_visible = may_see_change(r, c) && (!s->sentence || may_see_change(r, s->change));
    /* A release that cannot be read is left out, and its change is described on its own. */
    if (is_visible && s->origin && !window_is_late(&r->window, 0))
        release_of(&r->describer, e, c->before, c->after, &release);
    if (release.revision_count)
        buf_append(&revisions, release.revisions, release.revision_count * sizeof(uint64_t));
    if (!has_revision(&revisions, e->revision))
        buf_append(&revisions, &e->revision, sizeof e->revision);
    const struct object_change *again = recreation_after(c);
    if (again && !has_revision(&revisions, again->event->revision))
        buf_append(&revisions, &again->event->revision, sizeof e->revision);
    buf_append(&l->shown, revisions.data, revisions.len);
    l->hidden += !is_visible && report_reaches(r, c->of, e->revision);
    if (s->sentence) buf_puts(&text, s->sentence);
    if (is_visible && !s->sentence) put_suspect(r, s, c, &release, &text);
    if (release.tool) release_add_fields(&r->describer, &release, &of_release);
    release_free(&release);
    if (!is_visible) return;
    if (again && put_recreation(c->before, again->after, &text))
        l->has_moved |= list == LIKELY || l->leads;
    if (event_is_partly_known(&r->window, e)) buf_clear(&revisions);
    if (s->origin && list != SAME_TIME) add_undo(r, &members, &revisions);
    if (s->origin && list == LIKELY) buf_append(&l->undone, revisions.data, revisions.len);
    if ((list == LIKELY || l->leads) && !l->summary.len) {
        buf_printf(&l->summary, "%s: %s", l->label, text.data);
        if (c->of->ns.n && !str_eq(c->of->ns, ns))
            buf_printf(&l->summary, " (in %.*s)", STR_ARGS(c->of->ns));
    }
    struct str caller =
        s->origin ? past_impersonator(&r->describer.callers, &e->txn) : (struct str){0};
    if (list != SAME_TIME) add_evidence(r, s, &members);
    record_list_add(
        &l->lists[list],
        RECORD(FIELD_TEXT("text", &text), MOMENT_FIELDS(e->revision, e->time_ms),
               FIELD_TEXT("resource", c->of->kind->key),
               OMIT_EMPTY(FIELD_TEXT("namespace", c->of->ns)), FIELD_TEXT("name", c->of->name),
               FIELD_IF(s->origin, FIELD_TEXT("who", e->txn.user)),
               FIELD_IF(caller.n, FIELD_MAP("caller", FIELD_TEXT("user", caller))),
               FIELD_IF(l->leads, FIELD_BOOL("leading", true)),

               OMIT_EMPTY(FIELD_MAP("release", FIELD_PAIRS(&of_release))), FIELD_PAIRS(&members)));
}

/* Lists the last change of each other object shortly before the symptom, for which there is no evidence at all. */
static void add_same_time(struct listing *l, const struct symptom *s)
{
    struct window *w = &l->report->window;
    struct timelines seen = {0};
    for (const struct user_change *u = w->changes; u->event; u++) {
        bool is_full = l->lists[SAME_TIME].count == SHOWN_MAX || seen.count == TIMELINES_MAX;
        if (is_full || u->event->time_ms <= s->from.ms - SAME_TIME_MS) break;
        bool is_elsewhere = u->of->ns.n && !str_eq(u->of->ns, s->subject->ns);
        bool creates_subject = u->of == s->subject && u->event->event.type == EVENT_CREATED;
        if (u->event->revision > s->from.revision || is_elsewhere || creates_subject ||
            timelines_have(&seen, u->of))
            continue;
        struct object_change *c = timeline_change(w, u->of, u->event->revision);
        timelines_add(&seen, u->of);
        if (c)
            listing_add(l, SAME_TIME, &(struct suspect){.change = c, .origin = c}, s->subject->ns);
    }
}

static const char *confidence_of(struct window *w, const struct verdict *v, bool is_likely)
{
    bool is_proven = !v->root->minor;
    /* An operator records no cause, so the way from its change back to a person is only inferred. */
    for (const struct suspect *s = v->suspects; is_likely && s < v->suspects + v->likely; s++)
        is_proven &= s->facts & FACT_PROVEN && (!s->origin || s->origin == s->change ||
                                                !event_is_by_user(w, s->change->event));
    if (is_likely) return is_proven ? "proven" : "likely";
    if (v->unfinished) return "unfinished";
    return v->leading || v->likely ? "suspect" : "none";
}

static void add_headline(struct listing *l, const struct verdict *v, bool is_likely,
                         struct record_list *members)
{
    record_list_auto struct record_list checked = {0};
    const char *unlisted = is_likely ? "hidden" : "unknown";
    if (!is_likely && v->likely)
        buf_puts(&l->summary, "Possibly intended, and nothing shows that it does harm");
    else if (!is_likely && !v->leading)
        buf_printf(&l->summary, "Cause unknown: %s",
                   may_see_all(l->report, &v->explained_by)
                       ? v->explanation
                       : "it depends on an object that you may not see");
    else if (!l->summary.len)
        buf_printf(&l->summary, "%s: a change that you may not see", l->label);
    for (enum verdict_check check = 0; check < CHECK_COUNT; check++)
        if (v->checked[check] && !v->unfinished)
            record_list_add(&checked, FIELD_TEXT(NULL, verdict_check_texts[check]));
    report_add_field(members, FIELD_TEXT("verdict", l->lists[LIKELY].count ? "likely" : unlisted));
    report_add_field(members,
                     FIELD_TEXT("confidence", confidence_of(&l->report->window, v, is_likely)));
    report_add_field(members, FIELD_TEXT("summary", &l->summary));
    report_add_field(members, FIELD_LIST("checked", &checked));
    report_add_field(members, FIELD_BOOL("logUsed", v->used_log));
    if (v->used_log)
        report_add_field(members, FIELD_TEXT("failure", failure_class_word(v->failure)));
}

void report_add_verdict(struct report *r, struct symptom *s, const char *label,
                        struct record_list *members)
{
    static const char *const names[] = {"likely", "possible", "sameTime"};
    struct listing l = {.report = r, .label = label};
    const struct verdict *v = verdict_of(&r->symptoms, s);
    size_t likely = label ? v->likely : 0;
    if (v->leading) l.label = "Suspect (cause unknown)";
    for (size_t i = 0; i < v->count; i++) {
        /* A visible suspect must not take the place of a stronger one that is hidden. */
        l.leads = i < v->leading && (!i || l.summary.len);
        listing_add(&l, i < likely ? LIKELY : POSSIBLE, &v->suspects[i], s->subject->ns);
    }
    l.leads = false;
    add_same_time(&l, s);
    add_headline(&l, v, likely, members);
    mem_auto char *incident = mem_printf("%" PRIu64, v->incident);
    report_add_field(members, FIELD_TEXT("incident", incident));
    add_undo(r, members, &l.undone);
    const struct timeline *t = s->subject;
    /* An undo leaves a Service its new address, on which other clients may rely by now. */
    if (l.has_moved && !s->to.revision &&
        (t->kind == kind_deployment || t->kind == kind_statefulset || t->kind == kind_daemonset)) {
        mem_auto char *command =
            printable_command("kubectl -n %.*s rollout restart %s/%.*s", STR_ARGS(t->ns),
                              t->kind->resource, STR_ARGS(t->name));
        report_add_field(members, FIELD_MAP("restart", FIELD_TEXT("command", command)));
    }
    for (size_t i = 0; i < COUNT_OF(names); i++) {
        report_add_field(members, FIELD_LIST(names[i], &l.lists[i]));
        record_list_free(&l.lists[i]);
    }
    report_add_field(members, FIELD_UINT("hidden", l.hidden));
    buf_free(&l.shown);
    buf_free(&l.undone);
    buf_free(&l.summary);
}
