#include "raft/wire/columns.h"

#include "base/mem.h"

#include <assert.h>

enum {
    GROUPED_ROW_MAX = 2048, /* Longer rows gain too little to be worth comparing. */
    /* A row joins a group if it differs from the group's last row in at most this many bytes. */
    CHANGES_MAX = 36,
    COLUMNS_MAX = 64,
    CANDIDATES_MAX = 64, /* A row is compared with this many groups, which bounds the time. */
};

/* --- Encoding --- */

struct row_group {
    uint16_t first, last; /* The indexes of its first and last rows. */
    uint16_t older;       /* The previous group with rows of this length, or 0. */
    uint16_t successor;   /* The group of the row that last followed one of this group, or 0. */
    uint16_t column_count, columns[COLUMNS_MAX];
};

struct grouping {
    const struct str *rows;
    uint16_t *next_row;       /* For each row, the next one in its group. */
    struct row_group *groups; /* Element 0 stands for no group. */
    size_t count, cap;
    uint16_t newest[GROUPED_ROW_MAX + 1]; /* For each length, the newest group. */
};

static void columns_put_number(struct buf *out, size_t value, unsigned bytes)
{
    for (; bytes; bytes--, value >>= 8) buf_putc(out, (char)value);
}

/* Lists the positions at which two rows of equal length differ. Returns false if there are too many. */
static bool row_changes(struct str a, struct str b, uint16_t out[CHANGES_MAX], size_t *count)
{
    for (size_t at = 0; at < a.n; at += 8) {
        if (at + 8 <= a.n && memcmp(a.p + at, b.p + at, 8) == 0) continue;
        for (size_t i = at; i < at + 8 && i < a.n; i++) {
            if (a.p[i] == b.p[i]) continue;
            if (*count == CHANGES_MAX) return false;
            out[(*count)++] = (uint16_t)i;
        }
    }
    return true;
}

static bool group_try_join(struct grouping *all, uint16_t number, uint16_t row)
{
    struct row_group *g = &all->groups[number];
    uint16_t changes[CHANGES_MAX], merged[COLUMNS_MAX + CHANGES_MAX], n = 0;
    size_t count = 0, known = 0;
    if (!number || all->rows[g->last].n != all->rows[row].n ||
        !row_changes(all->rows[g->last], all->rows[row], changes, &count))
        return false;
    for (size_t i = 0; i < count; i++) {
        while (known < g->column_count && g->columns[known] <= changes[i])
            merged[n++] = g->columns[known++];
        if (!n || merged[n - 1] != changes[i]) merged[n++] = changes[i];
    }
    while (known < g->column_count) merged[n++] = g->columns[known++];
    if (n > COLUMNS_MAX) return false;
    memcpy(g->columns, merged, n * sizeof *merged);
    g->column_count = n;
    all->next_row[g->last] = row;
    g->last = row;
    return true;
}

/* Adds the row to a similar group and returns its number, or 0 if there is none. Periodic writers keep their order, so
 * the expected group is usually the right one. */
static uint16_t group_join(struct grouping *all, uint16_t expected, uint16_t row)
{
    if (all->rows[row].n > GROUPED_ROW_MAX) return 0;
    if (group_try_join(all, expected, row)) return expected;
    uint16_t number = all->newest[all->rows[row].n];
    for (unsigned i = 0; number && i < CANDIDATES_MAX; i++, number = all->groups[number].older)
        if (group_try_join(all, number, row)) return number;
    return 0;
}

static uint16_t group_start(struct grouping *all, uint16_t row)
{
    size_t length = all->rows[row].n;
    mem_grow(all->groups, all->count, all->cap, 64);
    uint16_t number = (uint16_t)all->count++;
    all->groups[number] = (struct row_group){.first = row, .last = row};
    if (length > GROUPED_ROW_MAX) return number;
    all->groups[number].older = all->newest[length];
    all->newest[length] = number;
    return number;
}

static void group_put(const struct grouping *all, const struct row_group *g, struct buf *out)
{
    struct str first = all->rows[g->first];
    columns_put_number(out, first.n, 4);
    if (first.n) buf_append(out, first.p, first.n);
    columns_put_number(out, g->column_count, 1);
    for (size_t c = 0; c < g->column_count; c++)
        columns_put_number(out, (size_t)(g->columns[c] - (c ? g->columns[c - 1] : 0)), 2);
}

static void group_put_differences(const struct grouping *all, const struct row_group *g,
                                  struct buf *out)
{
    for (const uint16_t *at = g->columns; at < g->columns + g->column_count; at++)
        for (uint16_t row = g->first; row != g->last; row = all->next_row[row])
            buf_putc(out, (char)(all->rows[all->next_row[row]].p[*at] - all->rows[row].p[*at]));
}

size_t columns_encode(const struct str *rows, size_t count, struct buf *out)
{
    assert(count <= COLUMNS_ROWS_MAX);
    mem_auto uint16_t *next_row = mem_alloc((count + 1) * sizeof *next_row);
    struct grouping all = {.rows = rows,
                           .next_row = next_row,
                           .groups = mem_new(struct row_group),
                           .count = 1,
                           .cap = 1};
    columns_put_number(out, count, 2);
    for (size_t row = 0, previous = 0; row < count; row++) {
        uint16_t number = group_join(&all, all.groups[previous].successor, (uint16_t)row);
        columns_put_number(out, number, 2);
        if (!number) number = group_start(&all, (uint16_t)row);
        all.groups[previous].successor = number;
        previous = number;
    }
    for (size_t i = 1; i < all.count; i++) group_put(&all, &all.groups[i], out);
    size_t differences = out->len;
    for (size_t i = 1; i < all.count; i++) group_put_differences(&all, &all.groups[i], out);
    mem_free(all.groups);
    return differences;
}

/* --- Decoding --- */

struct stored_group {
    struct str row; /* The row that was decoded last. */
    struct str columns, differences;
    size_t later_rows, decoded;
};

/* A read beyond the end clears `ok` and yields nothing. */
struct columns_input {
    struct str rest;
    bool ok;
};

static struct str columns_take(struct columns_input *in, size_t n)
{
    if (n > in->rest.n) in->ok = false;
    if (!in->ok || !n) return STR("");
    in->rest = (struct str){in->rest.p + n, in->rest.n - n};
    return (struct str){in->rest.p - n, n};
}

static size_t columns_number(struct str bytes)
{
    size_t value = 0;
    while (bytes.n) value = value << 8 | (unsigned char)bytes.p[--bytes.n];
    return value;
}

static size_t columns_short_at(struct str shorts, size_t i)
{
    return columns_number((struct str){shorts.p + 2 * i, 2});
}

/* Reads and validates everything after the rows' group numbers. Sets *total to the size of all rows. */
static bool groups_read(struct columns_input *in, struct str numbers, struct stored_group *groups,
                        uint64_t *total)
{
    size_t count = 0;
    for (size_t i = 0; i < numbers.n / 2; i++) {
        size_t number = columns_short_at(numbers, i);
        if (number > count) return false;
        count += !number;
        groups[number].later_rows++;
    }
    for (struct stored_group *g = groups + 1; g <= groups + count; g++) {
        g->row = columns_take(in, columns_number(columns_take(in, 4)));
        g->columns = columns_take(in, 2 * columns_number(columns_take(in, 1)));
        for (size_t c = 0, at = 0; c < g->columns.n / 2; c++)
            if ((at += columns_short_at(g->columns, c)) >= g->row.n) return false;
        *total += (uint64_t)g->row.n * (g->later_rows + 1);
    }
    for (struct stored_group *g = groups + 1; g <= groups + count; g++)
        g->differences = columns_take(in, g->columns.n / 2 * g->later_rows);
    return in->ok && !in->rest.n;
}

static void group_apply_differences(struct stored_group *g, char *row)
{
    for (size_t c = 0, at = 0; c < g->columns.n / 2; c++) {
        at += columns_short_at(g->columns, c);
        row[at] = (char)(row[at] + g->differences.p[c * g->later_rows + g->decoded]);
    }
    g->decoded++;
    g->row.p = row;
}

bool columns_decode(struct str encoded, size_t limit, struct buf *out)
{
    struct columns_input in = {encoded, true};
    struct str numbers = columns_take(&in, 2 * columns_number(columns_take(&in, 2)));
    mem_auto struct stored_group *groups = mem_zalloc((numbers.n / 2 + 1) * sizeof *groups);
    uint64_t total = 0;
    if (!groups_read(&in, numbers, groups, &total) || total > limit) return false;
    buf_reserve(out,
                total + 1); /* The rows must not move, because later ones are copied from them. */
    for (size_t i = 0, started = 0; i < numbers.n / 2; i++) {
        size_t number = columns_short_at(numbers, i);
        struct stored_group *g = &groups[number ? number : ++started];
        buf_append(out, g->row.p, g->row.n);
        if (number) group_apply_differences(g, out->data + out->len - g->row.n);
    }
    return true;
}
