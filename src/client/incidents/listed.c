#include "client/incidents/listed.h"

#include "base/mem.h"
#include "client/catalog.h"
#include "proto/log/recording.h"
#include "proto/record/record.h"
#include "proto/scalar/timefmt.h"

#include <inttypes.h>

int64_t listed_time_ms(struct mp item, const char *path)
{
    int64_t us = 0;
    return time_parse(mp_str(mp_path(item, path)), &us) ? us / 1000 : 0;
}

static char *symptom_key(struct mp item)
{
    struct str resource = mp_str(mp_get(item, "resource")), ns = mp_str(mp_get(item, "namespace")),
               name = mp_str(mp_get(item, "name")), reason = mp_str(mp_get(item, "reason"));
    return mem_printf("%.*s/%.*s/%.*s/%.*s/%" PRId64, STR_ARGS(resource), STR_ARGS(ns),
                      STR_ARGS(name), STR_ARGS(reason), mp_i64(mp_path(item, "from.revision"), 0));
}

/* Older masters do not name incidents, so their symptoms are grouped by cause. */
static char *incident_id(struct mp item)
{
    int64_t cause = mp_i64(mp_get(mp_at(mp_get(item, "likely"), 0), "revision"), 0);
    if (mp_str(mp_get(item, "incident")).n) return object_text(item, "incident");
    return cause ? mem_printf("%" PRId64, cause) : symptom_key(item);
}

static struct listed_incident *listed_incident_of(struct listed_incidents *all, struct mp item)
{
    mem_auto char *id = incident_id(item);
    for (size_t i = 0; i < all->count; i++)
        if (strcmp(all->items[i].id, id) == 0) return &all->items[i];
    mem_grow(all->items, all->count, all->cap, 16);
    all->items[all->count] = (struct listed_incident){.id = mem_strdup(id)};
    return &all->items[all->count++];
}

/* The master measures the duration, so that it does not depend on this machine's clock. */
static int64_t symptom_lasted_ms(struct mp item)
{
    struct mp value = mp_get(item, "seconds");
    double seconds = value.type == MP_DOUBLE ? value.d : (double)mp_i64(value, 0);
    return seconds > 0 && seconds < 1e12 ? (int64_t)(seconds * 1000) : 0;
}

struct str listed_problem_of_key(struct str key)
{
    while (key.n && key.p[key.n - 1] != '/') key.n--;
    return key;
}

enum symptom_urgency listed_urgency(struct mp item)
{
    struct mp pattern = mp_get(item, "pattern"), severity = mp_get(item, "severity");
    if (mp_bool(mp_get(item, "minor"), false) || mp_is(severity, "minor")) return URGENCY_MINOR;
    if (mp_is(pattern, "recurring") || mp_is(pattern, "chronic")) return URGENCY_FAMILIAR;
    return mp_is(pattern, "new") && mp_is(severity, "outage") ? URGENCY_OUTAGE : URGENCY_NEW;
}

static void listed_incident_add(struct listed_incident *l, struct mp item)
{
    char *key = symptom_key(item);
    mem_grow(l->items, l->count, l->cap, 4);
    l->items[l->count++] =
        (struct listed_symptom){.item = item,
                                .key = key,
                                .problem = listed_problem_of_key(str_of(key)),
                                .urgency = listed_urgency(item),
                                .ongoing = mp_get(item, "to").type != MP_MAP,
                                .paused = mp_bool(mp_get(item, "mayCrashAgain"), false),
                                .lasted_ms = symptom_lasted_ms(item),
                                .ended_ms = listed_time_ms(item, "to.time")};
}

void listed_incidents_read(struct mp answer, struct listed_incidents *all)
{
    mp_each(it, mp_get(answer, "items"))
        if (it.value.type == MP_MAP && !mp_is(mp_get(it.value, "reason"), "unseen") &&
            !mp_is(mp_get(it.value, "pattern"), "intended"))
            listed_incident_add(listed_incident_of(all, it.value), it.value);
}

void listed_incidents_free(struct listed_incidents *all)
{
    for (size_t i = 0; i < all->count; i++) {
        struct listed_incident *l = &all->items[i];
        for (size_t k = 0; k < l->count; k++) mem_free(l->items[k].key);
        mem_free(l->items);
        mem_free(l->id);
    }
    mem_free(all->items);
}

struct mp listed_open_gap(struct mp answer)
{
    mp_each(it, mp_path(answer, "notRecorded.gaps"))
        if (mp_get(it.value, "to").type == MP_END && !mp_get(it.value, "resources").count)
            return it.value;
    return (struct mp){0};
}

struct mp listed_unless_cut_off(struct mp answer, int64_t now_ms, struct buf *scratch)
{
    struct mp gap = listed_open_gap(answer);
    if (gap.type != MP_MAP) return answer;
    record_write(
        scratch,
        RECORD(
            FIELD_BOOL("incomplete", true),
            FIELD_ARRAY(
                "items",
                RECORD(FIELD_TEXT("resource", RECORDING_SOURCES),
                       FIELD_TEXT("name", RECORDING_SOURCE_NAME),
                       FIELD_TEXT("reason", "not-recorded"), FIELD_TEXT("incident", "not-recorded"),
                       FIELD_TEXT("text", "The cluster is not being recorded"),
                       FIELD_TEXT("message", mp_get(gap, "reason")),
                       FIELD_TEXT("summary", "Incidents cannot be detected until the recorder "
                                             "reaches the cluster again"),
                       FIELD_TEXT("severity", "degraded"), FIELD_TEXT("pattern", "new"),
                       FIELD_MAP("from", FIELD_TEXT("time", mp_get(gap, "from"))),
                       FIELD_DOUBLE("seconds",
                                    (double)(now_ms - listed_time_ms(gap, "from")) / 1000)))));
    return mp_read_buf(scratch);
}
