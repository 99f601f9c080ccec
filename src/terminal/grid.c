#include "terminal/grid.h"

#include "base/mem.h"
#include "base/printable.h"

#include <stdarg.h>

enum { GAP = 3, COLUMNS = 16 };

void grid_cell(struct grid *g, enum grid_style style, struct str text)
{
    size_t at = g->text.len;
    printable_put(text, &g->text);
    mem_grow(g->cells, g->count, g->cap, 64);
    g->cells[g->count++] =
        (struct grid_cell){(uint32_t)at, (uint32_t)(g->text.len - at), style, false};
}

void grid_printf(struct grid *g, enum grid_style style, const char *format, ...)
{
    buf_auto struct buf text = BUF_INIT;
    va_list args;
    va_start(args, format);
    buf_vprintf(&text, format, args);
    va_end(args);
    grid_cell(g, style, buf_str(&text));
}

void grid_end_row(struct grid *g)
{
    if (g->count) g->cells[g->count - 1].ends_row = true;
}

void grid_titles(struct grid *g, const char *const *titles, size_t count)
{
    for (size_t i = 0; i < count; i++)
        if (titles[i]) grid_cell(g, GRID_BOLD, str_of(titles[i]));
    grid_end_row(g);
}

/* Returns the width in code points. A double-width character counts as one. */
static size_t cell_width(const struct grid *g, const struct grid_cell *c)
{
    size_t n = 0;
    for (uint32_t i = 0; i < c->length; i++) n += (g->text.data[c->at + i] & 0xc0) != 0x80;
    return n;
}

static void grid_measure(const struct grid *g, size_t widths[COLUMNS])
{
    size_t column = 0;
    for (size_t i = 0; i < g->count; i++) {
        size_t width = g->cells[i].ends_row ? 0 : cell_width(g, &g->cells[i]);
        if (column < COLUMNS && width > widths[column]) widths[column] = width;
        column = g->cells[i].ends_row ? 0 : column + 1;
    }
}

void grid_write(const struct grid *g, bool colours, struct buf *out)
{
    static const char *const codes[] = {[GRID_DIM] = "2",
                                        [GRID_BOLD] = "1",
                                        [GRID_RED] = "31",
                                        [GRID_GREEN] = "32",
                                        [GRID_YELLOW] = "33"};
    size_t widths[COLUMNS] = {0}, column = 0;
    grid_measure(g, widths);
    for (size_t i = 0; i < g->count; i++) {
        const struct grid_cell *c = &g->cells[i];
        const char *code = colours ? codes[c->style] : NULL;
        if (code) buf_printf(out, "\x1b[%sm", code);
        buf_append(out, g->text.data + c->at, c->length);
        if (code) buf_puts(out, "\x1b[0m");
        if (c->ends_row)
            buf_putc(out, '\n');
        else
            for (size_t n = cell_width(g, c); column < COLUMNS && n < widths[column] + GAP; n++)
                buf_putc(out, ' ');
        column = c->ends_row ? 0 : column + 1;
    }
}

void grid_free(struct grid *g)
{
    buf_free(&g->text);
    mem_free(g->cells);
    *g = (struct grid){0};
}
