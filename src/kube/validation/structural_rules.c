/* Checks the constraints of a structural schema other than the type: bounds, patterns, enums and unique items. */
#include "base/map.h"
#include "base/mem.h"
#include "kube/structural/named_fields.h"
#include "kube/structural/regex.h"
#include "kube/validation/structural_internal.h"
#include "proto/codec/lookup.h"

#include <inttypes.h>
#include <math.h>

static int64_t rune_count(struct str s)
{
    int64_t n = 0;
    for (size_t i = 0; i < s.n; i++) n += ((unsigned char)s.p[i] & 0xc0) != 0x80;
    return n;
}

/* Returns whether the text matches. It also returns true if the work limit is exceeded, which is reported as a separate
 * error. The limit is enough to match the largest possible request against a pattern of a hundred instructions. */
static bool fits_pattern(struct structural_walk *w, const struct regex *pattern, struct str text)
{
    return !structural_charge_work(w, regex_worst_steps(pattern, text.n)) ||
           regex_matches(pattern, text);
}

/* Only the first failure among the length limits and the pattern is reported. */
static void check_text(struct structural_walk *w, const struct structural_rules *r, struct mp v)
{
    if (r->max_length >= 0 && (int64_t)v.s.n > r->max_length && rune_count(v.s) > r->max_length)
        report_too_long(w, r->max_length);
    else if (r->min_length >= 0 && rune_count(v.s) < r->min_length)
        report_invalid(w, v, "should be at least %" PRId64 " chars long", r->min_length);
    else if (structural_charge_work(w, v.s.n / 16) && r->pattern &&
             !fits_pattern(w, r->pattern, v.s))
        report_invalid(w, v, "should match '%.*s'", STR_ARGS(r->pattern_text));
}

static void check_string(struct structural_walk *w, const struct structural_rules *r, struct mp v)
{
    check_text(w, r, v);
    if (r->format && structural_charge_work(w, v.s.n / 16) &&
        !structural_format_matches(r->format, v.s))
        report_wrong_format(w, structural_format_name(r->format), v);
}

static double number_value(struct mp v)
{
    return v.type == MP_DOUBLE ? v.d : v.type == MP_UINT ? (double)v.u : (double)v.i;
}

/* Formats a limit as an integer or a floating-point number, depending on the type of the value `v`. */
static const char *put_limit(struct mp v, double limit, struct buf *out)
{
    buf_clear(out);
    if (v.type != MP_DOUBLE && fabs(limit) < 0x1p63)
        buf_printf(out, "%" PRId64, (int64_t)limit);
    else
        put_go_number(limit, out);
    return out->data;
}

static void check_width(struct structural_walk *w, const struct structural *s, double d)
{
    if (s->width == STRUCTURAL_INT32 && (d < INT32_MIN || d > INT32_MAX))
        report_out_of_range(w, "integer", "int32");
    /* A smaller number rounds to the largest float. */
    if (s->width == STRUCTURAL_FLOAT && fabs(d) >= 0x1.ffffffp127)
        report_out_of_range(w, "number", "float");
}

/* A decimal factor such as 0.1 has no exact binary form, so the quotient needs to be only nearly whole. */
static bool is_multiple(struct mp v, double factor)
{
    double d = number_value(v), quotient = d / factor;
    if (fmod(d, factor) == 0) return true;
    if (v.type != MP_DOUBLE && factor == trunc(factor)) return false;
    return fabs(quotient - round(quotient)) < 2e-9 * fabs(quotient);
}

static void check_number(struct structural_walk *w, const struct structural_rules *r, struct mp v)
{
    double d = number_value(v);
    buf_auto struct buf limit = BUF_INIT;
    if (r->has_maximum && (r->exclusive_maximum ? d >= r->maximum : d > r->maximum))
        report_invalid(w, v, "should be less than %s%s", r->exclusive_maximum ? "" : "or equal to ",
                       put_limit(v, r->maximum, &limit));
    if (r->has_minimum && (r->exclusive_minimum ? d <= r->minimum : d < r->minimum))
        report_invalid(w, v, "should be greater than %s%s",
                       r->exclusive_minimum ? "" : "or equal to ",
                       put_limit(v, r->minimum, &limit));
    if (r->multiple_of > 0 && !is_multiple(v, r->multiple_of))
        report_invalid(w, v, "should be a multiple of %s", put_limit(v, r->multiple_of, &limit));
}

static void check_count(struct structural_walk *w, struct mp v, int64_t low, int64_t high,
                        const char *what)
{
    if (high >= 0 && v.count > high) report_too_many(w, v.count, high);
    if (low >= 0 && v.count < low) report_too_few(w, v.count, low, what);
}

static void check_map(struct structural_walk *w, const struct structural_rules *r, struct mp v)
{
    check_count(w, v, r->min_properties, r->max_properties, "properties");
    if (r->required.type != MP_ARRAY || !r->required.count) return;
    if (!structural_charge_work(w, (uint64_t)r->required.count + v.count)) return;
    lookup_auto struct lookup fields = fields_for(v, r->required);
    mp_each(it, r->required)
        if (field_of(&fields, v, mp_str(it.value)).type == MP_END)
            report_required(w, mp_str(it.value));
}

static void check_enum(struct structural_walk *w, const struct structural_rules *r, struct mp v)
{
    if (r->enum_values.type != MP_ARRAY || structural_enum_has_bytes(r, v)) return;
    if (!structural_charge_work(w, r->enum_values.count)) return;
    mp_each(it, r->enum_values)
        if (mp_same(it.value, v)) return;
    report_unsupported(w, v, r->enum_values);
}

static void check_unique_items(struct structural_walk *w, struct mp list)
{
    struct map seen = {0};
    mp_each(it, list)
        if (map_put(&seen, it.value.raw.p, it.value.raw.n, &seen)) {
            report_invalid(w, list, "shouldn't contain duplicates");
            break;
        }
    map_free(&seen);
}

void structural_check_rules(struct structural_walk *w, const struct structural *s, struct mp v)
{
    const struct structural_rules *r = s->rules;
    if (v.type != MP_NIL) structural_check_subschemas(w, r, v);
    if (v.type == MP_STR) check_string(w, r, v);
    if (v.type == MP_INT || v.type == MP_UINT || v.type == MP_DOUBLE) {
        check_width(w, s, number_value(v));
        check_number(w, r, v);
    }
    if (v.type == MP_ARRAY) check_count(w, v, r->min_items, r->max_items, "items");
    if (v.type == MP_ARRAY && r->unique_items) check_unique_items(w, v);
    if (v.type == MP_MAP) check_map(w, r, v);
    check_enum(w, r, v);
}

/* Appends a map of the key fields that identify an item in a list of type map. Defaults have already been applied to
 * the document. */
static void put_item_key(const struct structural *s, struct mp item, struct buf *out)
{
    uint32_t pairs = 0;
    size_t mark = mp_begin(out);
    lookup_auto struct lookup fields = fields_for(item, s->list_keys);
    mp_each(it, s->list_keys) {
        struct mp v = field_of(&fields, item, mp_str(it.value));
        if (v.type == MP_END) continue;
        mp_put_str(out, mp_str(it.value));
        mp_put(out, v);
        pairs++;
    }
    mp_end_map(out, mark, pairs);
}

void structural_check_list_keys(struct structural_walk *w, const struct structural *s,
                                struct mp list)
{
    struct map seen = {0}, reported = {0};
    unsigned i = 0;
    if (w->allows_duplicates) return;
    mem_auto struct buf *keys = mem_zalloc((list.count + 1) * sizeof *keys);
    for (struct mp_iter it = mp_items(list); mp_iter_next(&it); i++) {
        if (s->list == STRUCTURAL_MAP)
            put_item_key(s, it.value, &keys[i]);
        else
            mp_put(&keys[i], it.value);
        if (!map_put(&seen, keys[i].data, keys[i].len, keys)) continue;
        /* One cause for each key leaves room for the object's other errors. */
        if (map_put(&reported, keys[i].data, keys[i].len, keys)) continue;
        w->has_duplicates = true;
        size_t mark = path_index(&w->path, i);
        report_duplicate(w, mp_read_buf(&keys[i]));
        path_cut(&w->path, mark);
    }
    for (unsigned k = 0; k <= i; k++) buf_free(&keys[k]);
    map_free(&reported);
    map_free(&seen);
}
