#include "change/plan/accepted.h"

#include "base/mem.h"
#include "base/text_file.h"
#include "proto/codec/json.h"
#include "proto/codec/yaml.h"
#include "proto/scalar/timefmt.h"

#include <stdio.h>

enum { DAY_S = 24 * 60 * 60 };

size_t acceptance_line(const struct acceptance *a)
{
    char path[16];
    snprintf(path, sizeof path, "[%u]", a->entry);
    return yaml_place_line(&a->place, str_of(path));
}

/* Returns whether the value is one identifier or a list of them. */
static bool accepted_add_ids(struct accepted *a, struct acceptance entry, struct mp ids)
{
    mp_each(it, ids)
        if (it.map || it.value.type != MP_STR || !accepted_add_ids(a, entry, it.value))
            return false;
    if (ids.type != MP_STR) return ids.type == MP_END || (ids.type == MP_ARRAY && ids.count);
    struct acceptance *added = arena_new_of(a->memory, struct acceptance);
    *added = entry;
    added->id = text_trim(ids.s);
    *(a->last ? &a->last->next : &a->first) = added;
    a->last = added;
    a->count++;
    return added->id.n;
}

/* Returns what is wrong with the entry, or NULL. */
static const char *accepted_add_entry(struct accepted *a, struct acceptance entry, struct mp value,
                                      int64_t now_s)
{
    struct mp until = mp_get(value, "until"), harm = mp_get(value, "harm"),
              warning = mp_get(value, "warning");
    mp_each(it, value)
        if (!str_is_one_of(it.key, "harm|warning|reason|until"))
            return "an entry has only the keys harm, warning, reason and until";
    if (!harm.type && !warning.type) return "an entry needs the key harm or warning";
    entry.reason = text_trim(mp_str(mp_get(value, "reason")));
    if (!entry.reason.n) return "an entry needs a reason, as text";
    entry.until = mp_str(until);
    if (until.type > MP_NIL) {
        mem_auto char *start = mem_printf("%.*sT00:00:00Z", STR_ARGS(entry.until));
        int64_t start_us;
        if (entry.until.n != strlen("2027-12-31") || !time_parse(str_of(start), &start_us))
            return "until must be a date such as 2027-12-31";
        entry.has_expired = now_s >= start_us / 1000000 + DAY_S;
    }
    bool are_ids = accepted_add_ids(a, entry, warning);
    entry.covers_harm = true;
    if (!are_ids || !accepted_add_ids(a, entry, harm))
        return "harm and warning must be identifiers as the plan prints them, in their quotes";
    return a->count > ACCEPTED_IDS_MAX ? "there are more than 1,000 identifiers; remove old ones"
                                       : NULL;
}

int accepted_parse(struct accepted *a, const char *file, struct str text, int64_t now_s,
                   struct error *err)
{
    buf_auto struct buf packed = BUF_INIT;
    if (text.n > ACCEPTED_BYTES_MAX)
        return error_set(err, E_TOOBIG, "%s is larger than 256 KiB; remove old entries", file);
    struct acceptance entry = {.place = {arena_text(a->memory, str_of(file)),
                                         .text = {arena_text(a->memory, text), text.n}}};
    int rc = yaml_parse(entry.place.text.p, text.n, &packed, err);
    if (rc) return error_wrap(err, rc, "%s", file);
    struct mp list = mp_read(arena_text(a->memory, buf_str(&packed)), packed.len);
    if (list.type > MP_NIL && list.type != MP_ARRAY)
        return error_set(err, E_INVALID, "%s must be a list, in which each entry starts with '- '",
                         file);
    for (struct mp_iter it = mp_items(list); mp_iter_next(&it); entry.entry++) {
        const char *mistake = accepted_add_entry(a, entry, it.value, now_s);
        if (mistake)
            return error_set(err, E_INVALID, "%s:%zu: %s", file, acceptance_line(&entry), mistake);
    }
    return 0;
}

bool acceptance_matches(const struct acceptance *a, struct str id, bool is_harm)
{
    if (is_harm && !a->covers_harm) return false;
    size_t at = 0;
    for (struct str rest = a->id, part; str_split(&rest, '*', &part);) {
        bool is_first = part.p == a->id.p, is_last = !rest.p;
        if (part.n > id.n - at) return false;
        const char *from = id.p + (is_last && !is_first ? id.n - part.n : at),
                   *found = memmem(from, (size_t)(id.p + id.n - from), part.p, part.n);
        if (!found || (is_first && found != id.p)) return false;
        at = (size_t)(found - id.p) + part.n;
    }
    return at == id.n;
}

static void accepted_put_ids(const char *key, struct mp ids, struct buf *out)
{
    const char *separator = "";
    if (!ids.count) return;
    buf_printf(out, "%s: %s", key, ids.count > 1 ? "[" : "");
    mp_each(it, ids) {
        buf_puts(out, separator);
        json_write_str(mp_str(it.value), out);
        separator = ", ";
    }
    buf_puts(out, ids.count > 1 ? "], " : ", ");
}

void accepted_put_entry(struct mp harm, struct mp warnings, struct buf *out)
{
    buf_puts(out, "- {");
    accepted_put_ids("harm", harm, out);
    accepted_put_ids("warning", warnings, out);
    buf_puts(out, "reason: \"\"}");
}
