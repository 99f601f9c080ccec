#include "cli/past/text/symptoms_text.h"

#include "base/mem.h"
#include "client/past/suggestions.h"
#include "proto/scalar/timefmt.h"
#include "terminal/local_time.h"

#include <inttypes.h>
#include <stdio.h>

struct symptom_page {
    const struct time_zone *zone;
    bool with_namespaces;
    struct grid *grid;
};

static void put_line(struct symptom_page *p, enum grid_style style, struct buf *text)
{
    grid_cell(p->grid, style, buf_str(text));
    grid_end_row(p->grid);
    buf_clear(text);
}

static void put_field(struct mp map, const char *key, struct buf *out)
{
    struct str text = mp_str(mp_get(map, key));
    if (text.n) buf_append(out, text.p, text.n);
}

void put_time_before(struct mp symptom, struct mp change, struct buf *out)
{
    int64_t began_us = 0, changed_us = 0;
    if (!time_parse(mp_str(mp_path(symptom, "from.time")), &began_us) ||
        !time_parse(mp_str(mp_get(change, "time")), &changed_us)) {
        buf_puts(out, "at an unknown time");
        return;
    }
    int64_t seconds = (began_us - changed_us) / 1000000;
    buf_printf(out, "%" PRId64 " s %s", seconds < 0 ? -seconds : seconds,
               seconds < 0 ? "after" : "before");
}

static bool is_unseen(struct mp symptom)
{
    return mp_is(mp_get(symptom, "reason"), "unseen");
}

/* --- causes --- */

static void put_sentence(const struct symptom_page *p, struct mp of, struct mp symptom,
                         struct buf *out)
{
    struct str ns = mp_str(mp_get(of, "namespace"));
    put_field(of, "text", out);
    if (ns.n && (p->with_namespaces || !str_eq(ns, mp_str(mp_get(symptom, "namespace")))))
        buf_printf(out, " (in %.*s)", STR_ARGS(ns));
}

static void put_evidence(struct symptom_page *p, struct mp change, const char *indent)
{
    buf_auto struct buf text = BUF_INIT;
    buf_printf(&text, "%sat ", indent);
    put_local_text(p->zone, mp_str(mp_get(change, "time")), &text);
    buf_printf(&text, ", revision %" PRId64 "; evidence: ", mp_i64(mp_get(change, "revision"), 0));
    put_field(change, "evidence", &text);
    put_line(p, GRID_PLAIN, &text);
}

static void put_verdict(struct symptom_page *p, struct mp symptom)
{
    buf_auto struct buf text = BUF_INIT;
    const char *label = str_starts(mp_str(mp_get(symptom, "summary")), "Possibly")
                            ? "Possibly intended: "
                            : "Likely cause: ";
    for (struct mp_iter it = mp_items(mp_get(symptom, "likely")); mp_iter_next(&it);
         label = "And: ") {
        buf_puts(&text, label);
        put_sentence(p, it.value, symptom, &text);
        put_line(p, GRID_BOLD, &text);
        put_evidence(p, it.value, "  ");
    }
    if (mp_is(mp_get(symptom, "verdict"), "likely")) return;
    if (is_unseen(symptom)) {
        buf_puts(&text, "Cause unknown: ");
        put_field(symptom, "text", &text);
    } else if (mp_get(symptom, "summary").type == MP_STR) {
        put_field(symptom, "summary", &text);
    } else { /* Older masters send no summary. */
        buf_puts(&text, mp_is(mp_get(symptom, "verdict"), "hidden")
                            ? "Likely cause: a change that you may not see"
                            : "Cause unknown");
    }
    put_line(p, GRID_BOLD, &text);
}

static void put_command(struct symptom_page *p, struct mp undo, const char *label)
{
    buf_auto struct buf text = BUF_INIT;
    if (undo.type != MP_MAP) return;
    buf_puts(&text, label);
    put_field(undo, "command", &text);
    suggestions_put_cluster(&text);
    put_line(p, GRID_PLAIN, &text);
}

/* Lists the suspects with their evidence and undo commands. */
static void put_suspects(struct symptom_page *p, struct mp symptom)
{
    buf_auto struct buf text = BUF_INIT;
    if (!mp_get(symptom, "possible").count) return;
    GRID_LAST(p->grid, GRID_PLAIN, "Suspects, none of which is shown to be the cause:");
    for (struct mp_iter it = mp_items(mp_get(symptom, "possible")); mp_iter_next(&it);) {
        buf_puts(&text, "  ");
        put_sentence(p, it.value, symptom, &text);
        put_line(p, GRID_PLAIN, &text);
        put_evidence(p, it.value, "    ");
        put_command(p, mp_get(it.value, "undo"), "    to undo it: ");
    }
}

static void put_other_changes(struct symptom_page *p, struct mp symptom, const char *key,
                              const char *title)
{
    buf_auto struct buf text = BUF_INIT;
    if (!mp_get(symptom, key).count) return;
    GRID_LAST(p->grid, GRID_PLAIN, "%s", title);
    for (struct mp_iter it = mp_items(mp_get(symptom, key)); mp_iter_next(&it);) {
        buf_puts(&text, "  ");
        put_local_text(p->zone, mp_str(mp_get(it.value, "time")), &text);
        buf_puts(&text, "  ");
        put_sentence(p, it.value, symptom, &text);
        put_line(p, GRID_DIM, &text);
    }
}

/* --- symptoms --- */

static void put_pods(struct mp symptom, struct buf *out)
{
    struct mp pods = mp_get(symptom, "pods");
    const char *joint = "  pods: ";
    for (struct mp_iter it = mp_items(pods); mp_iter_next(&it); joint = ", ") {
        buf_puts(out, joint);
        put_field(it.value, "name", out);
        if (mp_get(it.value, "node").type == MP_STR) buf_puts(out, " on ");
        put_field(it.value, "node", out);
    }
    int64_t more = mp_i64(mp_get(symptom, "podCount"), 0) - pods.count;
    if (pods.count && more > 0) buf_printf(out, " and %" PRId64 " more", more);
}

static void put_log(struct symptom_page *p, struct mp pod)
{
    if (!mp_get(pod, "log").count) return;
    GRID_LAST(p->grid, GRID_PLAIN,
              "  last lines of container %.*s in %.*s:", STR_ARGS(mp_str(mp_get(pod, "container"))),
              STR_ARGS(mp_str(mp_get(pod, "name"))));
    for (struct mp_iter it = mp_items(mp_get(pod, "log")); mp_iter_next(&it);)
        GRID_LAST(p->grid, GRID_DIM, "    | %.*s", STR_ARGS(mp_str(it.value)));
}

static void put_symptom(struct symptom_page *p, struct mp symptom)
{
    buf_auto struct buf text = BUF_INIT;
    struct str to = mp_str(mp_path(symptom, "to.time"));
    buf_puts(&text, "Symptom: ");
    put_sentence(p, symptom, symptom, &text);
    buf_puts(&text, to.n ? ", from " : ", since ");
    put_local_text(p->zone, mp_str(mp_path(symptom, "from.time")), &text);
    if (to.n) buf_puts(&text, " to ");
    if (to.n) put_local_text(p->zone, to, &text);
    put_line(p, to.n ? GRID_YELLOW : GRID_RED, &text);
    if (mp_get(symptom, "message").type == MP_STR) {
        buf_puts(&text, "  ");
        put_field(symptom, "message", &text);
        put_line(p, GRID_PLAIN, &text);
    }
    put_pods(symptom, &text);
    if (text.len) put_line(p, GRID_PLAIN, &text);
    for (struct mp_iter it = mp_items(mp_get(symptom, "pods")); mp_iter_next(&it);)
        put_log(p, it.value);
}

/* Older masters name no incident. Their symptoms belong together if they have the same likely cause. */
static bool is_same_incident(struct mp one, struct mp other)
{
    struct mp id = mp_get(one, "incident"),
              cause = mp_get(mp_at(mp_get(one, "likely"), 0), "revision");
    if (id.type == MP_STR) return mp_same(id, mp_get(other, "incident"));
    return cause.type != MP_END &&
           mp_same(cause, mp_get(mp_at(mp_get(other, "likely"), 0), "revision"));
}

static bool is_repetition(struct mp one, struct mp other)
{
    static const char *const keys[] = {"resource", "namespace", "name", "reason"};
    for (size_t i = 0; i < COUNT_OF(keys); i++)
        if (!str_eq(mp_str(mp_get(one, keys[i])), mp_str(mp_get(other, keys[i])))) return false;
    return mp_get(other, "to").type == MP_MAP && is_same_incident(one, other);
}

/* A crash loop makes a Service lose its endpoints again and again, so the earlier times are only counted. The arguments
 * are those of put_paragraph. */
static void put_with_repetitions(struct symptom_page *p, struct mp_iter rest, bool *told)
{
    buf_auto struct buf text = BUF_INIT;
    struct mp symptom = rest.value, oldest = symptom;
    unsigned count = 0;
    put_symptom(p, symptom);
    for (*told++ = true; mp_iter_next(&rest); told++) {
        if (!is_repetition(symptom, rest.value)) continue;
        if (mp_i64(mp_path(rest.value, "from.revision"), 0) <
            mp_i64(mp_path(oldest, "from.revision"), 0))
            oldest = rest.value;
        *told = true;
        count++;
    }
    if (!count) return;
    buf_printf(&text, "  and %u more time%s since ", count, count == 1 ? "" : "s");
    put_local_text(p->zone, mp_str(mp_path(oldest, "from.time")), &text);
    put_line(p, GRID_PLAIN, &text);
}

/* Adds the paragraph for one incident. `rest` is positioned at its first symptom, and `told` points to that symptom's
 * flag in an array. The later symptoms of the incident are included, and their flags are set. */
static void put_paragraph(struct symptom_page *p, struct mp_iter rest, bool *told)
{
    struct mp first = rest.value;
    int64_t hidden = mp_i64(mp_get(first, "hidden"), 0);
    put_verdict(p, first);
    if (!is_unseen(first)) put_with_repetitions(p, rest, told);
    for (told++; mp_iter_next(&rest); told++)
        if (!*told && is_same_incident(first, rest.value)) put_with_repetitions(p, rest, told);
    if (mp_is(mp_get(first, "verdict"), "likely")) {
        put_other_changes(p, first, "possible", "Other differences, with less evidence:");
    } else {
        put_other_changes(p, first, "sameTime", "Unrelated changes at that time:");
        put_suspects(p, first);
    }
    if (hidden)
        GRID_LAST(p->grid, GRID_DIM, "Not shown: %" PRId64 " change%s that you may not see", hidden,
                  hidden == 1 ? "" : "s");
    put_command(p, mp_get(first, "undo"), "To undo it: ");
}

void put_symptoms(const struct time_zone *zone, struct mp symptoms, bool with_namespaces,
                  struct grid *out)
{
    struct symptom_page p = {zone, with_namespaces, out};
    mem_auto bool *told = mem_zalloc((symptoms.count + 1) * sizeof *told);
    size_t i = 0;
    for (struct mp_iter it = mp_items(symptoms); mp_iter_next(&it); i++) {
        if (told[i]) continue;
        if (i) put_line(&p, GRID_PLAIN, &BUF_INIT);
        put_paragraph(&p, it, &told[i]);
    }
}

const char *unfinished_search_text(struct mp answer)
{
    if (!mp_bool(mp_get(answer, "incomplete"), false)) return NULL;
    return "The result is unknown: the search reached its limit before it found anything.\n";
}

void mention_limits(const struct time_zone *zone, struct mp answer, const char *things)
{
    buf_auto struct buf time = BUF_INIT;
    int64_t hidden = mp_i64(mp_get(answer, "hidden"), 0), more = mp_i64(mp_get(answer, "more"), 0);
    struct mp cut = mp_get(answer, "searchedFrom");
    if (hidden)
        fprintf(stderr, "Not shown: %s of objects that you may not see: %" PRId64 ".\n", things,
                hidden);
    if (more)
        fprintf(stderr, "Not shown: more %s: %" PRId64 ". Specify an object or a shorter period.\n",
                things, more);
    if (mp_bool(mp_get(answer, "incomplete"), false))
        fputs("Not every object was checked. Specify a namespace or a shorter period.\n", stderr);
    if (cut.type != MP_MAP) return;
    put_local_text(zone, mp_str(mp_get(cut, "time")), &time);
    fprintf(stderr, "Causes were searched back to %s; --until %" PRId64 " searches further back.\n",
            time.len ? time.data : "", mp_i64(mp_get(cut, "revision"), 0));
}
