#include "cli/past/text/notice.h"

#include "base/digest.h"
#include "base/mem.h"
#include "base/printable.h"
#include "base/text_file.h"
#include "cli/past/text/symptoms_text.h"
#include "client/catalog.h"
#include "client/incidents/listed.h"
#include "terminal/local_time.h"

static struct mp notice_symptoms(const struct incident_notice *n, struct record_list *shown)
{
    for (struct mp_iter it = mp_items(n->symptoms);
         shown->count < NOTICE_SYMPTOMS_MAX && mp_iter_next(&it);)
        record_list_add(shown, FIELD_VALUE(NULL, it.value));
    return record_list_end(shown);
}

static const char *notice_label(struct mp first)
{
    if (listed_urgency(first) == URGENCY_OUTAGE) return "Outage";
    if (mp_is(mp_get(first, "pattern"), "recurring")) return "Recurring problem";
    if (mp_is(mp_get(first, "pattern"), "chronic")) return "Chronic problem";
    /* Older masters send no severity. */
    return mp_is(mp_get(first, "severity"), "degraded") ? "Degraded" : "Incident";
}

static void notice_put_heading(const struct time_zone *zone, const struct incident_notice *n,
                               struct grid *g)
{
    buf_auto struct buf line = BUF_INIT;
    struct str text = mp_str(mp_get(n->first, "text")), ns = mp_str(mp_get(n->first, "namespace"));
    enum grid_style style = listed_urgency(n->first) == URGENCY_OUTAGE ? GRID_RED : GRID_YELLOW;
    buf_puts(&line, n->ended            ? "Ended at "
                    : n->is_attribution ? "User identified"
                                        : notice_label(n->first));
    if (n->ended) put_local_time(zone, n->ended_ms / 1000, &line);
    buf_puts(&line, ": ");
    if (n->cluster) buf_printf(&line, "[%s] ", n->cluster);
    buf_printf(&line, "%.*s", STR_ARGS(text));
    if (ns.n) buf_printf(&line, " (in %.*s)", STR_ARGS(ns));
    grid_cell(g, n->ended ? GRID_GREEN : style, buf_str(&line));
    grid_end_row(g);
}

void notice_put_text(const struct time_zone *zone, const struct incident_notice *n, bool colors,
                     struct buf *out)
{
    record_list_auto struct record_list shown = {0};
    grid_auto struct grid g = {0};
    notice_put_heading(zone, n, &g);
    if (!n->ended && listed_urgency(n->first) != URGENCY_FAMILIAR)
        put_symptoms(zone, notice_symptoms(n, &shown), true, &g);
    grid_write(&g, colors, out);
    if (n->symptoms.count > NOTICE_SYMPTOMS_MAX)
        buf_printf(out, "Symptoms not shown: %u\n", n->symptoms.count - NOTICE_SYMPTOMS_MAX);
}

/* Writes an ID that is the same for every copy of a notice, even from another process, so that a receiver can
 * recognize duplicates. */
static void notice_id(const struct incident_notice *n, char out[DIGEST_HEX])
{
    mem_auto char *from = object_text(n->first, "from.time"),
                  *key = mem_printf("%s %s %d%s %s", n->id, from, n->is_attribution ? 2 : n->ended,
                                    n->cluster ? n->cluster : "", notice_label(n->first));
    struct digest digest = digest_of(key, strlen(key));
    digest_hex(&digest, out);
    out[32] = 0;
}

void notice_put_json(const struct time_zone *zone, const struct incident_notice *n, struct buf *out)
{
    record_list_auto struct record_list shown = {0};
    buf_auto struct buf text = BUF_INIT;
    struct mp cause = mp_at(n->symptoms, 0), symptoms = notice_symptoms(n, &shown);
    char id[DIGEST_HEX];
    size_t start = out->len;
    notice_id(n, id);
    notice_put_text(zone, n, false, &text);
    record_write_json(
        out,
        RECORD(FIELD_TEXT("event", n->ended            ? "ended"
                                   : n->is_attribution ? "attributed"
                                                       : "started"),
               FIELD_TEXT("id", id), OMIT_EMPTY(FIELD_TEXT("cluster", n->cluster)),
               FIELD_TEXT("incident", n->id), FIELD_TEXT("text", text_trim(buf_str(&text))),
               FIELD_OTHERS(n->first),
               FIELD_IF(n->ended, FIELD_MAP("to", FIELD_TIME_MS("time", n->ended_ms))),
               FIELD_COPY("confidence", n->ended ? n->first : cause), FIELD_COPY("verdict", cause),
               FIELD_COPY("summary", cause), FIELD_COPY("undo", cause),
               FIELD_IF(!n->ended, FIELD_VALUE("items", symptoms))));
    printable_escape(out, start, PRINTABLE_JSON);
}
