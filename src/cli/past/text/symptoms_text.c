#include "cli/past/text/symptoms_text.h"

#include "base/mem.h"
#include "client/incidents/listed.h"
#include "client/past/suggestions.h"
#include "history/query/sentence.h"
#include "proto/scalar/timefmt.h"
#include "terminal/local_time.h"

#include <inttypes.h>
#include <stdio.h>

/* These limits keep the usual answer on one screen. */
enum { PARAGRAPHS_MAX = 3, CHANGES_SHOWN = 3, MINOR_SHOWN = 2, MINOR_SHOWN_ALONE = 5 };

struct symptom_page {
    const struct time_zone *zone;
    bool with_namespaces, wide;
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

static void put_evidence(struct symptom_page *p, struct mp change, const char *indent,
                         const char *ending)
{
    buf_auto struct buf text = BUF_INIT;
    buf_printf(&text, "%sat ", indent);
    put_local_text(p->zone, mp_str(mp_get(change, "time")), &text);
    buf_printf(&text, ", revision %" PRId64 "; evidence: ", mp_i64(mp_get(change, "revision"), 0));
    put_field(change, "evidence", &text);
    buf_puts(&text, ending);
    put_line(p, GRID_PLAIN, &text);
    int64_t sum = 0;
    for (struct mp_iter it = mp_items(mp_get(change, "facts")); p->wide && mp_iter_next(&it);) {
        int points = (int)mp_i64(mp_get(it.value, "points"), 0);
        buf_printf(&text, "%s%.*s %+d", text.len ? ", " : "",
                   STR_ARGS(mp_str(mp_get(it.value, "name"))), points);
        sum += points;
    }
    if (text.len)
        GRID_LAST(p->grid, GRID_DIM, "%sfacts: %s; total %" PRId64, indent, text.data, sum);
}

static void put_command(struct symptom_page *p, struct mp undo, const char *label)
{
    buf_auto struct buf text = BUF_INIT;
    if (undo.type != MP_MAP) return;
    int indent = (int)strspn(label, " ");
    if (mp_get(undo, "obstacle").type) {
        buf_printf(&text, "%*sAn undo does not help: ", indent, "");
        put_field(undo, "obstacle", &text);
        put_line(p, GRID_PLAIN, &text);
        return;
    }
    mp_each(it, mp_get(undo, "warnings")) {
        buf_printf(&text, "%*sWarning about the undo: %.*s", indent, "",
                   STR_ARGS(mp_str(it.value)));
        put_line(p, GRID_YELLOW, &text);
    }
    mp_each(it, mp_get(undo, "deletes")) {
        if (!text.len)
            buf_printf(&text, "%*sWarning: undoing it deletes", indent, "");
        else
            buf_putc(&text, ',');
        buf_printf(&text, " %.*s", STR_ARGS(mp_str(it.value)));
    }
    if (text.len) put_line(p, GRID_YELLOW, &text);
    buf_puts(&text, label);
    suggestions_put_command(mp_str(mp_get(undo, "command")), &text);
    put_line(p, GRID_PLAIN, &text);
}

static bool is_leading(struct mp change)
{
    return mp_bool(mp_get(change, "leading"), false);
}

/* Returns whether the headline has any suspects. */
static bool put_leading_suspects(struct symptom_page *p, struct mp symptom)
{
    buf_auto struct buf text = BUF_INIT;
    unsigned count = 0;
    for (struct mp_iter it = mp_items(mp_get(symptom, "possible"));
         mp_iter_next(&it) && is_leading(it.value);) {
        if (++count > CHANGES_SHOWN && !p->wide) continue;
        buf_puts(&text, count > 1 ? "Or: " : "Suspect (cause unknown): ");
        put_sentence(p, it.value, symptom, &text);
        put_line(p, GRID_BOLD, &text);

        put_evidence(p, it.value, "  ", "");
        put_command(p, mp_get(it.value, "undo"), "  to undo it: ");
    }
    if (count > CHANGES_SHOWN && !p->wide)
        GRID_LAST(p->grid, GRID_DIM, "Further suspects, which -o wide shows: %u",
                  count - CHANGES_SHOWN);
    if (count && mp_is(mp_get(symptom, "confidence"), "unfinished"))
        GRID_LAST(p->grid, GRID_YELLOW,
                  "The search reached its limit, so there may be better suspects.");
    return count;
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
        put_evidence(p, it.value, "  ",
                     mp_is(mp_get(symptom, "confidence"), "proven") ? " (proven)" : "");
    }
    if (mp_is(mp_get(symptom, "verdict"), "likely") || put_leading_suspects(p, symptom)) return;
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

/* Lists the changes that the headline does not name. */
static void put_other_changes(struct symptom_page *p, struct mp symptom, const char *key,
                              const char *title)
{
    buf_auto struct buf text = BUF_INIT;
    /* The changes are the whole answer if there is no symptom, or if an older master does not rank them. */
    bool in_full =
        p->wide || is_unseen(symptom) ||
        (mp_get(symptom, "confidence").type != MP_STR && !mp_get(symptom, "likely").count);
    unsigned count = 0;
    mp_each(it, mp_get(symptom, key)) {
        if (is_leading(it.value) || (++count > CHANGES_SHOWN && !in_full)) continue;
        if (count == 1) GRID_LAST(p->grid, GRID_PLAIN, "%s", title);
        buf_puts(&text, "  ");
        put_local_text(p->zone, mp_str(mp_get(it.value, "time")), &text);
        buf_puts(&text, "  ");
        put_sentence(p, it.value, symptom, &text);
        put_line(p, GRID_DIM, &text);
        if (!in_full || mp_get(it.value, "evidence").type != MP_STR) continue;
        put_evidence(p, it.value, "    ", "");
        put_command(p, mp_get(it.value, "undo"), "    to undo it: ");
    }
    if (count > CHANGES_SHOWN && !in_full)
        GRID_LAST(p->grid, GRID_DIM, "  and %u more, which -o wide shows", count - CHANGES_SHOWN);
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

static struct str without_timestamp(struct mp line)
{
    struct str text = mp_str(line);
    while (text.n && strchr("0123456789-+:./TZ[] ", *text.p)) text.p++, text.n--;
    return text.n ? text : mp_str(line);
}

static void put_log(struct symptom_page *p, struct mp pod)
{
    if (!mp_get(pod, "log").count) return;
    GRID_LAST(p->grid, GRID_PLAIN,
              "  last lines of container %.*s in %.*s:", STR_ARGS(mp_str(mp_get(pod, "container"))),
              STR_ARGS(mp_str(mp_get(pod, "name"))));
    mp_each(it, mp_get(pod, "log")) {
        bool repeats = false;
        for (struct mp_iter later = it; !p->wide && mp_iter_next(&later);)
            repeats |= str_eq(without_timestamp(later.value), without_timestamp(it.value));
        if (!repeats) GRID_LAST(p->grid, GRID_DIM, "    | %.*s", STR_ARGS(mp_str(it.value)));
    }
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
    mp_each(it, mp_get(symptom, "pods")) put_log(p, it.value);
    struct str failure = mp_str(mp_get(symptom, "failure"));
    if (p->wide && failure.n)
        GRID_LAST(p->grid, GRID_DIM, "  class of failure: %.*s", STR_ARGS(failure));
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

static bool is_same_object(struct mp one, struct mp other)
{
    static const char *const keys[] = {"resource", "namespace", "name"};
    for (size_t i = 0; i < COUNT_OF(keys); i++)
        if (!str_eq(mp_str(mp_get(one, keys[i])), mp_str(mp_get(other, keys[i])))) return false;
    return true;
}

static bool is_repetition(struct mp one, struct mp other)
{
    return is_same_object(one, other) && mp_get(other, "to").type == MP_MAP &&
           str_eq(mp_str(mp_get(one, "reason")), mp_str(mp_get(other, "reason"))) &&
           is_same_incident(one, other);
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
    bool names_change =
        mp_get(first, "likely").count || is_leading(mp_at(mp_get(first, "possible"), 0));
    bool has_log = mp_get(mp_at(mp_get(first, "pods"), 0), "container").type == MP_STR;
    if (has_log && !mp_bool(mp_get(first, "logUsed"), true) &&
        !mp_is(mp_get(first, "confidence"), "proven"))
        GRID_LAST(p->grid, GRID_DIM, "No container log was available as evidence.");
    put_other_changes(p, first, "possible",
                      names_change ? "Other differences, with less evidence:"
                                   : "Differences, none of which is shown to matter:");
    if (!names_change || p->wide)
        put_other_changes(p, first, "sameTime",
                          "Other changes at the same time, with no known connection:");
    if (hidden)
        GRID_LAST(p->grid, GRID_DIM, "Not shown: %" PRId64 " change%s that you may not see", hidden,
                  hidden == 1 ? "" : "s");
    put_command(p, mp_get(first, "undo"), "To undo it: ");
    put_command(p, mp_get(first, "restart"), "To give its pods the new address: ");
}

/* --- the whole answer --- */

/* Older masters do not say what is new. */
static bool is_news(struct mp symptom)
{
    struct mp pattern = mp_get(symptom, "pattern");
    return pattern.type != MP_STR ||
           (mp_is(pattern, "new") && !mp_bool(mp_get(symptom, "minor"), false));
}

static bool is_ongoing(struct mp symptom)
{
    return mp_get(symptom, "to").type != MP_MAP;
}

static const char *line_label(struct mp symptom)
{
    struct mp pattern = mp_get(symptom, "pattern");
    if (mp_is(pattern, "intended")) return "Possibly intended";
    if (mp_is(pattern, "recurring")) return "Recurring";
    if (mp_is(pattern, "chronic")) return "Chronic";
    if (!is_ongoing(symptom)) return "Ended";
    if (mp_is(mp_get(symptom, "severity"), "outage")) return "Outage";
    return is_news(symptom) ? "Degraded" : "Minor";
}

/* Adds one line for an incident and for the lesser symptoms of its object. The arguments are those of put_paragraph. */
static void put_one_line(struct symptom_page *p, struct mp_iter rest, bool *told)
{
    buf_auto struct buf text = BUF_INIT;
    struct mp first = rest.value, who = mp_get(mp_at(mp_get(first, "possible"), 0), "who");
    int64_t occurrences = mp_i64(mp_get(first, "occurrences"), 0);
    if (mp_get(first, "likely").count) who = mp_get(mp_at(mp_get(first, "likely"), 0), "who");
    buf_printf(&text, "%s: ", line_label(first));
    put_sentence(p, first, first, &text);
    if (occurrences)
        buf_printf(&text, ", %" PRId64 " times since ", occurrences);
    else
        buf_puts(&text, is_ongoing(first) || mp_is(mp_get(first, "pattern"), "chronic") ? ", since "
                                                                                        : ", at ");
    put_local_text(p->zone, mp_str(mp_path(first, occurrences ? "firstSeen.time" : "from.time")),
                   &text);
    if (who.type == MP_STR && mp_is(mp_get(first, "pattern"), "intended")) {
        buf_puts(&text, ", by ");
        sentence_put_name(who.s, &text);
    }
    put_line(p, is_news(first) && is_ongoing(first) ? GRID_YELLOW : GRID_PLAIN, &text);
    for (*told++ = true; mp_iter_next(&rest); told++)
        *told |=
            is_same_incident(first, rest.value) ||
            (is_same_object(first, rest.value) && (is_ongoing(first) || !is_ongoing(rest.value)));
}

/* Only the first incident and further outages get a paragraph. */
static bool deserves_paragraph(struct mp symptom, unsigned paragraphs)
{
    if (mp_get(symptom, "pattern").type != MP_STR) return true;
    if (!paragraphs) return is_news(symptom);
    return paragraphs < PARAGRAPHS_MAX && is_news(symptom) && is_ongoing(symptom) &&
           mp_is(mp_get(symptom, "severity"), "outage");
}

/* Returns the number of paragraphs. The flags of their symptoms in `told` are set. */
static unsigned put_paragraphs(struct symptom_page *p, struct mp symptoms, bool of_object,
                               bool *told)
{
    unsigned count = 0;
    for (struct mp_iter it = mp_items(symptoms); mp_iter_next(&it); told++) {
        bool is_asked_for =
            of_object && (!count || (count < PARAGRAPHS_MAX && is_ongoing(it.value)));
        if (*told || !(p->wide || is_asked_for || deserves_paragraph(it.value, count))) continue;
        if (count++) put_line(p, GRID_PLAIN, &BUF_INIT);
        put_paragraph(p, it, told);
        *told = true;
    }
    return count;
}

void put_symptoms(const struct time_zone *zone, struct mp symptoms, bool with_namespaces,
                  struct grid *out)
{
    struct symptom_page p = {zone, with_namespaces, .grid = out};
    mem_auto bool *told = mem_zalloc((symptoms.count + 1) * sizeof *told);
    size_t i = 0;
    put_paragraphs(&p, symptoms, false, told);
    for (struct mp_iter it = mp_items(symptoms); mp_iter_next(&it); i++)
        if (!told[i]) put_one_line(&p, it, &told[i]);
}

/* Minor symptoms, such as the rollouts of the last hour, would soon fill the screen. */
static void put_other_problems(struct symptom_page *p, struct mp symptoms, unsigned minor_max,
                               bool *told)
{
    unsigned minor = 0, omitted = 0;
    for (struct mp_iter it = mp_items(symptoms); mp_iter_next(&it); told++) {
        if (*told) continue;
        bool is_minor = mp_bool(mp_get(it.value, "minor"), false) &&
                        !mp_is(mp_get(it.value, "pattern"), "chronic");
        if (is_minor && ++minor > minor_max)
            omitted++;
        else
            put_one_line(p, it, told);
    }
    if (omitted) GRID_LAST(p->grid, GRID_DIM, "Further minor symptoms: %u", omitted);
}

void put_diagnosis(const struct time_zone *zone, struct mp answer, struct diagnosis_style style,
                   struct grid *out)
{
    struct symptom_page p = {zone, style.with_namespaces, style.wide, out};
    struct mp symptoms = mp_get(answer, "items");
    mem_auto bool *told = mem_zalloc((symptoms.count + 1) * sizeof *told);
    bool is_incomplete = unfinished_search_text(answer);
    const char *heading = "No new incident was found. Other problems";
    if (mp_i64(mp_get(answer, "hidden"), 0))
        heading = "No new incident was found in the objects that you may read. Other problems";
    if (mp_get(answer, "notRecorded").type == MP_MAP)
        heading = "No new incident was found in what was recorded. Other problems";
    if (listed_open_gap(answer).type == MP_MAP)
        heading =
            "The result is unknown, because the cluster is not being recorded. Earlier problems";
    else if (is_incomplete)
        heading =
            "The result is unknown, because the search reached its limit. Problems found so far";
    bool has_paragraphs = put_paragraphs(&p, symptoms, style.of_object, told);
    if (!memchr(told, false, symptoms.count)) return;
    if (has_paragraphs) put_line(&p, GRID_PLAIN, &BUF_INIT);
    GRID_LAST(out, GRID_BOLD, "%s (for causes, name the object or add -o wide):",
              has_paragraphs ? "Other problems" : heading);
    put_other_problems(&p, symptoms, has_paragraphs ? MINOR_SHOWN : MINOR_SHOWN_ALONE, told);
}

const char *unfinished_search_text(struct mp answer)
{
    if (listed_open_gap(answer).type == MP_MAP)
        return "The result is unknown: the cluster is not being recorded. Use --until for the time "
               "before the gap.\n";
    if (!mp_bool(mp_get(answer, "incomplete"), false) &&
        mp_get(answer, "searchedFrom").type != MP_MAP)
        return NULL;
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
