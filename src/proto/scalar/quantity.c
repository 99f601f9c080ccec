/* Implements quantities with integer arithmetic. A value is a 128-bit number of billionths, the smallest unit in
 * Kubernetes. Smaller fractions are rounded away from zero, and values are capped at 2^63-1 units. */
#include "proto/scalar/quantity.h"

#include "base/mem.h"

#define NANO        ((amount)1000000000)
#define MOST        ((amount)INT64_MAX * NANO)
#define WHOLE_LIMIT ((amount)1 << 63)

typedef unsigned __int128 amount;

enum family { DECIMAL, BINARY, EXPONENT };

struct quantity {
    bool negative;
    enum family family;
    amount nano;
};

struct suffix {
    char text[3];
    int power; /* The exponent: of ten for a decimal suffix, and of two for a binary suffix. */
};
static const struct suffix decimal_suffixes[] = {
    {.text = "n", .power = -9}, {.text = "u", .power = -6}, {.text = "m", .power = -3},
    {.text = "", .power = 0},   {.text = "k", .power = 3},  {.text = "M", .power = 6},
    {.text = "G", .power = 9},  {.text = "T", .power = 12}, {.text = "P", .power = 15},
    {.text = "E", .power = 18}};
static const struct suffix binary_suffixes[] = {
    {.text = "", .power = 0},    {.text = "Ki", .power = 10}, {.text = "Mi", .power = 20},
    {.text = "Gi", .power = 30}, {.text = "Ti", .power = 40}, {.text = "Pi", .power = 50},
    {.text = "Ei", .power = 60}};
enum {
    DECIMAL_COUNT = COUNT_OF(decimal_suffixes),
    BINARY_COUNT = COUNT_OF(binary_suffixes),
    /* The number of significant digits that are kept. The largest value, counted in billionths, has fewer. */
    DIGITS_MAX = 30,
    /* The number of fraction digits that are kept in a quantity with a binary suffix. */
    BINARY_FRACTION_MAX = 18,
    /* Exponents are capped at this value, because beyond it every number is too small or too large. */
    EXPONENT_MAX = 100,
};

/* A parsed number, whose value is mantissa * 10^(dropped - fraction). If `more` is set, nonzero digits were discarded
 * and the true value is slightly larger. */
struct digits {
    amount mantissa;
    int count, fraction, dropped;
    bool more;
};

static bool quantity_digit(char c)
{
    return c >= '0' && c <= '9';
}

static void quantity_add_digit(struct digits *d, char c, bool after_point)
{
    if (d->count >= DIGITS_MAX) {
        d->more |= c != '0';
        if (!after_point && d->dropped < EXPONENT_MAX) d->dropped++;
        return;
    }
    d->mantissa = d->mantissa * 10 + (amount)(c - '0');
    if (d->mantissa) d->count++;
    if (after_point && d->fraction < EXPONENT_MAX) d->fraction++;
}

/* Consumes a number such as "12", "1.5", ".5" or "5." from the start of *text. Returns false if it has no digits. */
static bool quantity_digits(struct str *text, struct digits *out)
{
    size_t i = 0, seen = 0;
    for (; i < text->n && quantity_digit(text->p[i]); i++, seen++)
        quantity_add_digit(out, text->p[i], false);
    if (i < text->n && text->p[i] == '.')
        for (i++; i < text->n && quantity_digit(text->p[i]); i++, seen++)
            quantity_add_digit(out, text->p[i], true);
    *text = (struct str){text->p + i, text->n - i};
    return seen > 0;
}

static bool quantity_exponent(struct str text, int *power)
{
    struct str digits = {text.p + 1, text.n - 1};
    bool negative = digits.n && digits.p[0] == '-';
    if (digits.n && (negative || digits.p[0] == '+'))
        digits = (struct str){digits.p + 1, digits.n - 1};
    uint64_t value;
    if (!str_to_u64(digits, &value)) return false;
    *power = value > EXPONENT_MAX ? EXPONENT_MAX : (int)value;
    if (negative) *power = -*power;
    return true;
}

static bool quantity_suffix(struct str text, enum family *family, int *power)
{
    for (int i = 0; i < DECIMAL_COUNT; i++)
        if (str_is(text, decimal_suffixes[i].text)) {
            *family = DECIMAL;
            *power = decimal_suffixes[i].power;
            return true;
        }
    for (int i = 1; i < BINARY_COUNT; i++)
        if (str_is(text, binary_suffixes[i].text)) {
            *family = BINARY;
            *power = binary_suffixes[i].power;
            return true;
        }
    *family = EXPONENT;
    return (text.p[0] == 'e' || text.p[0] == 'E') && quantity_exponent(text, power);
}

static amount quantity_scale_decimal(amount value, int power, bool more)
{
    for (; power < 0 && (value || more); power++) {
        if (!value) break;
        more |= value % 10 != 0;
        value /= 10;
    }
    for (; power > 0 && value && value <= MOST; power--) value *= 10;
    value += more;
    return value > MOST ? MOST : value;
}

/* The integer part and the fraction are scaled separately, so that neither overflows 128 bits. */
static amount quantity_scale_binary(struct digits d, int power)
{
    for (; d.fraction > BINARY_FRACTION_MAX; d.fraction--) {
        d.more |= d.mantissa % 10 != 0;
        d.mantissa /= 10;
    }
    amount one = 1;
    for (int i = 0; i < d.fraction; i++) one *= 10;
    amount whole = d.mantissa / one, part = d.mantissa % one;
    if (d.dropped || whole >= WHOLE_LIMIT >> power) return MOST;
    amount scaled = part << power;
    amount rest = scaled % one * NANO;
    amount nano = (whole << power) * NANO + scaled / one * NANO + rest / one;
    nano += rest % one != 0 || d.more;
    return nano > MOST ? MOST : nano;
}

static bool quantity_parse(struct str text, struct quantity *out)
{
    if (!text.n) return false;
    struct digits d = {0};
    int power = 0;
    struct quantity q = {.negative = text.p[0] == '-'};
    if (q.negative || text.p[0] == '+') text = (struct str){text.p + 1, text.n - 1};
    if (!quantity_digits(&text, &d) || !quantity_suffix(text, &q.family, &power)) return false;
    if (q.family == BINARY)
        q.nano = quantity_scale_binary(d, power);
    else
        q.nano = quantity_scale_decimal(d.mantissa, power + d.dropped - d.fraction + 9, d.more);
    *out = q;
    return true;
}

/* Parses a quantity into multiples of `unit` billionths, rounded away from zero. */
static bool quantity_in_units(struct str text, amount unit, int64_t *out)
{
    struct quantity q;
    if (!quantity_parse(text, &q)) return false;
    amount value = (q.nano + unit - 1) / unit;
    int64_t clamped = value > INT64_MAX ? INT64_MAX : (int64_t)value;
    *out = q.negative ? -clamped : clamped;
    return true;
}

bool quantity_milli(struct str text, int64_t *out)
{
    return quantity_in_units(text, NANO / 1000, out);
}
bool quantity_value(struct str text, int64_t *out)
{
    return quantity_in_units(text, NANO, out);
}

static void quantity_put(amount value, struct buf *out)
{
    char text[40];
    size_t at = sizeof text;
    do {
        text[--at] = (char)('0' + (int)(value % 10));
        value /= 10;
    } while (value);
    buf_append(out, text + at, sizeof text - at);
}

static void quantity_put_decimal(amount nano, enum family family, struct buf *out)
{
    int power = -9, step = 0;
    while (nano && nano % 1000 == 0 && step < DECIMAL_COUNT - 1) {
        nano /= 1000;
        step++;
    }
    power += 3 * step;
    quantity_put(nano, out);
    if (family != EXPONENT)
        buf_puts(out, decimal_suffixes[step].text);
    else if (power)
        buf_printf(out, "e%d", power);
}

static void quantity_put_binary(amount units, struct buf *out)
{
    int step = 0;
    while (units % 1024 == 0 && step < BINARY_COUNT - 1) {
        units /= 1024;
        step++;
    }
    quantity_put(units, out);
    buf_puts(out, binary_suffixes[step].text);
}

static void quantity_put_canonical(const struct quantity *q, struct buf *out)
{
    if (!q->nano) {
        buf_putc(out, '0');
        return;
    }
    if (q->negative) buf_putc(out, '-');
    /* As in Kubernetes, a value that is not a multiple of 1Ki always gets a decimal suffix. Its text would have no
     * binary suffix anyway, so it would be parsed as decimal the next time. */
    if (q->family == BINARY && q->nano % (1024 * NANO) == 0)
        quantity_put_binary(q->nano / NANO, out);
    else
        quantity_put_decimal(q->nano, q->family, out);
}

bool quantity_canonical(struct str text, struct buf *out)
{
    struct quantity q;
    if (!quantity_parse(text, &q)) return false;
    quantity_put_canonical(&q, out);
    return true;
}

static struct quantity quantity_of_milli(int64_t milli, enum family family)
{
    amount magnitude = milli < 0 ? (amount)0 - (amount)milli : (amount)milli;
    return (struct quantity){milli < 0, family, magnitude * (NANO / 1000)};
}

void quantity_format_like(int64_t milli, struct str like, struct buf *out)
{
    struct quantity model;
    bool known = quantity_parse(like, &model);
    struct quantity q = quantity_of_milli(milli, known ? model.family : DECIMAL);
    quantity_put_canonical(&q, out);
}
