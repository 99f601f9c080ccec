#include "actors/objects/command/decision.h"

#include <assert.h>
#include <stdarg.h>
#include <stdio.h>

struct event *decision_event(struct decision *d, const struct actor *a, enum event_type type)
{
    assert(d->count < DECISION_EVENTS_MAX);
    struct event *e = &d->events[d->count++];
    *e =
        (struct event){.type = type, .kind = a->kind, .ns = istr_str(a->ns), .name = actor_name(a)};
    return e;
}

void decision_release(struct decision *d)
{
    for (unsigned i = 0; i < d->count; i++) {
        doc_unref(d->events[i].body);
        doc_unref(d->events[i].status);
    }
}

static void refuse(struct decision *d, int http, const char *reason, const char *intro,
                   const char *format, va_list args)
{
    char text[sizeof d->result.message];
    vsnprintf(text, sizeof text, format, args);
    result_refuse(&d->result, http, reason, "%s%s", intro, text);
}

/* Kubernetes normally names an object by its resource (pods "x", replicasets.apps "x"), but by its kind when it reports
 * the object as invalid (ReplicaSet.apps "x"). */
static void refuse_about(struct decision *d, const struct actor *a, int http, const char *reason,
                         const char *before, const char *after, const char *format, va_list args)
{
    char intro[400];
    const char *group = http == 422 ? a->kind->group : "";
    snprintf(intro, sizeof intro, "%s%s%s%s \"%s\"%s", before,
             http == 422 ? a->kind->kind : a->kind->key, group[0] ? "." : "", group, a->name,
             after);
    refuse(d, http, reason, intro, format, args);
}

void decision_conflict(struct decision *d, const struct actor *a, const char *format, ...)
{
    va_list args;
    va_start(args, format);
    refuse_about(d, a, 409, "Conflict", "Operation cannot be fulfilled on ", ": ", format, args);
    va_end(args);
}

void decision_forbidden(struct decision *d, const struct actor *a, const char *format, ...)
{
    va_list args;
    va_start(args, format);
    refuse_about(d, a, 403, "Forbidden", "", " is forbidden: ", format, args);
    va_end(args);
}

void decision_invalid(struct decision *d, const struct actor *a, const char *format, ...)
{
    va_list args;
    va_start(args, format);
    refuse_about(d, a, 422, "Invalid", "", " is invalid: ", format, args);
    va_end(args);
}
