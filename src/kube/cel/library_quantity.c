/* The CEL library for resource quantities. A quantity is stored exactly, as a 128-bit number of billionths. Larger
 * values saturate at the maximum, which is about 10^29 units. */
#include "kube/cel/function.h"
#include "kube/cel/opaque.h"

#include <ctype.h>
#include <math.h>
#include <stdckdint.h>
#include <stdlib.h>

typedef __int128 wide;
#define WIDE_MAX ((wide)(((unsigned __int128)1 << 127) - 1))

struct cel_quantity {
    wide nano;
    /* The approximate value in whole units, which is valid even if too_large is set. */
    double about;
    bool too_large;
};

static const char BAD_FORM[] = "quantities must match the regular expression "
                               "'^([+-]?[0-9.]+)([eEinumkKMGTP]*[-+]?[0-9]*)$'";
static const char BAD_SUFFIX[] = "unable to parse quantity's suffix";

/* Parses a suffix into the factor 2^binary * 10^decimal. Returns false if the suffix is unknown. */
static bool read_suffix(struct str s, int *binary, int *decimal)
{
    static const char powers[] = "KMGTPE", decimals[] = "num kMGTPE";
    const char *at;
    int64_t exponent;
    *binary = *decimal = 0;
    if (!s.n) return true;
    if (s.n == 2 && s.p[1] == 'i' && (at = strchr(powers, s.p[0]))) {
        *binary = (int)(at - powers + 1) * 10;
        return true;
    }
    if (s.n == 1 && s.p[0] != ' ' && (at = strchr(decimals, s.p[0]))) {
        *decimal = (int)(at - decimals - 3) * 3;
        return true;
    }
    if ((s.p[0] | 0x20) != 'e') return false;
    struct str digits = {s.p + 1, s.n - 1};
    if (digits.n && digits.p[0] == '+') digits = (struct str){s.p + 2, s.n - 2};
    if (!str_to_i64(digits, &exponent) || llabs(exponent) > 1000) return false;
    *decimal = (int)exponent;
    return true;
}

static void scale(struct cel_quantity *q, int binary, int decimal)
{
    q->about = ldexp(q->about, binary) * pow(10, decimal);
    for (; decimal < 0 && q->nano; decimal++) q->nano = q->nano / 10 + (q->nano % 10 != 0);
    for (; binary > 0; binary--) q->too_large |= ckd_mul(&q->nano, q->nano, (wide)2);
    for (; decimal > 0 && !q->too_large && q->nano; decimal--)
        q->too_large |= ckd_mul(&q->nano, q->nano, (wide)10);
}

/* Parses a quantity. Returns NULL on success, or else an error message. */
static const char *parse(struct str s, struct cel_quantity *q)
{
    size_t i = 0, digits = 0, points = 0;
    int binary, decimal, shift = 9;
    bool minus = s.n && s.p[0] == '-';
    *q = (struct cel_quantity){0};
    if (!s.n) return BAD_FORM;
    i = minus || s.p[0] == '+';
    for (; i < s.n && (isdigit((unsigned char)s.p[i]) || s.p[i] == '.'); i++) {
        if (s.p[i] == '.') {
            points++;
            continue;
        }
        digits++;
        if (q->nano > WIDE_MAX / 10 - 1) {
            /* Digits that no longer fit are treated as zeros. Before the decimal point, they still increase the
             * scale. */
            shift += !points;
            continue;
        }
        q->nano = q->nano * 10 + (s.p[i] - '0');
        shift -= points > 0;
    }
    struct str suffix = {s.p + i, s.n - i};
    for (size_t k = 0; k < suffix.n; k++)
        if (!strchr("eEinumkKMGTP+-0123456789", suffix.p[k]) || !suffix.p[k]) return BAD_FORM;
    if (!digits || points > 1) return BAD_FORM;
    if (!read_suffix(suffix, &binary, &decimal)) return BAD_SUFFIX;
    q->about = (double)q->nano;
    scale(q, binary, decimal + shift);
    q->about /= 1e9;
    if (q->too_large) q->nano = WIDE_MAX;
    if (minus) {
        q->nano = -q->nano;
        q->about = -q->about;
    }
    return NULL;
}

bool cel_quantity_equal(const struct cel_quantity *a, const struct cel_quantity *b)
{
    return a->nano == b->nano;
}

static struct cel_value make(struct cel_run *run, struct cel_quantity q)
{
    struct cel_quantity *copy = cel_new(run, struct cel_quantity, 1);
    if (!copy) return cel_null();
    *copy = q;
    return (struct cel_value){.kind = CEL_QUANTITY, .quantity = copy};
}

static struct cel_value string_to_quantity(CEL_CALL)
{
    struct cel_quantity q;
    const char *wrong = parse(args[0].s, &q);
    return wrong ? cel_fail(run, "%s", wrong) : make(run, q);
}

struct cel_value cel_quantity_of(struct cel_run *run, struct str text)
{
    const struct cel_value argument = cel_string(text);
    return string_to_quantity(run, &argument, 1);
}

static struct cel_value is_quantity(CEL_CALL)
{
    struct cel_quantity q;
    return cel_bool(!parse(args[0].s, &q));
}

static int compare(const struct cel_value *args)
{
    wide a = args[0].quantity->nano, b = args[1].quantity->nano;
    return (a > b) - (a < b);
}

static struct cel_value quantity_sign(CEL_CALL)
{
    return cel_int((args[0].quantity->nano > 0) - (args[0].quantity->nano < 0));
}

static struct cel_value quantity_is_greater(CEL_CALL)
{
    return cel_bool(compare(args) > 0);
}

static struct cel_value quantity_is_less(CEL_CALL)
{
    return cel_bool(compare(args) < 0);
}

static struct cel_value quantity_compare(CEL_CALL)
{
    return cel_int(compare(args));
}

static bool as_integer(const struct cel_quantity *q, int64_t *out)
{
    wide whole = q->nano / 1000000000;
    *out = (int64_t)whole;
    return !q->too_large && q->nano % 1000000000 == 0 && whole == *out;
}

static struct cel_value quantity_is_integer(CEL_CALL)
{
    int64_t i;
    return cel_bool(as_integer(args[0].quantity, &i));
}

static struct cel_value quantity_as_integer(CEL_CALL)
{
    int64_t i;
    if (as_integer(args[0].quantity, &i)) return cel_int(i);
    return cel_fail(run, "cannot convert value to integer");
}

static struct cel_value quantity_as_double(CEL_CALL)
{
    return cel_double(args[0].quantity->about);
}

/* Adds or subtracts the second argument, which is a quantity or an integer. */
static struct cel_value add(struct cel_run *run, const struct cel_value *args, int sign)
{
    struct cel_quantity q = *args[0].quantity, other;
    if (args[1].kind == CEL_QUANTITY) {
        other = *args[1].quantity;
    } else {
        other = (struct cel_quantity){(wide)args[1].i * 1000000000, (double)args[1].i, false};
    }
    q.too_large |= other.too_large;
    q.too_large |= ckd_add(&q.nano, q.nano, sign * other.nano);
    q.about = q.too_large ? q.about + sign * other.about : (double)q.nano / 1e9;
    if (q.too_large) q.nano = q.about < 0 ? -WIDE_MAX : WIDE_MAX;
    return make(run, q);
}

static struct cel_value quantity_add(CEL_CALL)
{
    return add(run, args, 1);
}

static struct cel_value quantity_sub(CEL_CALL)
{
    return add(run, args, -1);
}

const struct cel_function_row cel_library_quantity[] = {
    {.name = "quantity",
     .signature = "(string) quantity",
     .run = string_to_quantity,
     .cost = CEL_COST_PARSE,
     .since = 28},
    {.name = "isQuantity",
     .signature = "(string) bool",
     .run = is_quantity,
     .cost = CEL_COST_PARSE,
     .since = 28},
    {.name = "sign",
     .signature = "quantity.() int",
     .run = quantity_sign,
     .cost = CEL_COST_ONE,
     .since = 28},
    {.name = "isGreaterThan",
     .signature = "quantity.(quantity) bool",
     .run = quantity_is_greater,
     .cost = CEL_COST_ONE,
     .since = 28},
    {.name = "isLessThan",
     .signature = "quantity.(quantity) bool",
     .run = quantity_is_less,
     .cost = CEL_COST_ONE,
     .since = 28},
    {.name = "compareTo",
     .signature = "quantity.(quantity) int",
     .run = quantity_compare,
     .cost = CEL_COST_ONE,
     .since = 28},
    {.name = "isInteger",
     .signature = "quantity.() bool",
     .run = quantity_is_integer,
     .cost = CEL_COST_ONE,
     .since = 28},
    {.name = "asInteger",
     .signature = "quantity.() int",
     .run = quantity_as_integer,
     .cost = CEL_COST_ONE,
     .since = 28},
    {.name = "asApproximateFloat",
     .signature = "quantity.() double",
     .run = quantity_as_double,
     .cost = CEL_COST_ONE,
     .since = 28},
    {.name = "add",
     .signature = "quantity.(quantity) quantity",
     .run = quantity_add,
     .cost = CEL_COST_ONE,
     .since = 28},
    {.name = "add",
     .signature = "quantity.(int) quantity",
     .run = quantity_add,
     .cost = CEL_COST_ONE,
     .since = 28},
    {.name = "sub",
     .signature = "quantity.(quantity) quantity",
     .run = quantity_sub,
     .cost = CEL_COST_ONE,
     .since = 28},
    {.name = "sub",
     .signature = "quantity.(int) quantity",
     .run = quantity_sub,
     .cost = CEL_COST_ONE,
     .since = 28},
    {0},
};
