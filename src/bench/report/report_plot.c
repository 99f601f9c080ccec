#include "bench/report/report_plot.h"

#include "base/mem.h"

#include <math.h>

/* The size of the image and the edges of the plot area, in SVG units. */
enum { PLOT_WIDTH = 520, PLOT_HEIGHT = 290, PLOT_LEFT = 72, PLOT_RIGHT = 486, PLOT_TOP = 10 };
enum { PLOT_BOTTOM = 244, PLOT_STEPS_MAX = 6 };

/* The ticks of an axis are `low + i * step` for i up to `steps`. On a logarithmic axis, they are powers of ten. */
struct plot_range {
    enum plot_scale scale;
    double least, most; /* The extremes of the data. */
    double low, step;
    int steps;
};

static const struct {
    double seconds;
    const char *name;
} plot_units[] = {{86400, "d"}, {3600, "h"}, {60, "min"}, {1, "s"}, {1e-3, "ms"}, {1e-6, "µs"}};

/* Returns the largest unit that fits into the time at least twice. */
static size_t plot_unit_of(double seconds)
{
    size_t i = 0;
    while (i + 1 < COUNT_OF(plot_units) && seconds < 2 * plot_units[i].seconds) i++;
    return i;
}

/* Reads the next coordinate. It is clamped, so that any data results in a finite axis. */
static bool plot_next(struct mp_iter *it, enum plot_scale scale, double *out)
{
    if (!mp_iter_next(it)) return false;
    double v = it->value.type == MP_DOUBLE ? it->value.d : (double)mp_i64(it->value, 0);
    v = fmin(fmax(v, 0), 1e15);
    *out = scale == PLOT_LATENCY ? log10(fmax(v, 1e-6)) : v;
    return true;
}

/* Returns the smallest step of 1, 2 or 5 times a power of ten that covers `most` in PLOT_STEPS_MAX steps. */
static double plot_round_step(double most)
{
    double least = most / PLOT_STEPS_MAX, power = pow(10, floor(log10(least)));
    return power * (least <= power ? 1 : least <= 2 * power ? 2 : least <= 5 * power ? 5 : 10);
}

static void plot_choose_ticks(struct plot_range *r)
{
    if (r->least > r->most) r->least = r->most = 0;
    if (r->scale == PLOT_LATENCY) {
        r->low = floor(r->least);
        r->step = fmax(ceil((r->most - r->low) / PLOT_STEPS_MAX), 1);
    } else {
        r->most = fmax(r->most, r->scale == PLOT_PERCENT ? 100 : r->scale == PLOT_TIME ? 1e-3 : 4);
        double unit = r->scale == PLOT_TIME ? plot_units[plot_unit_of(r->most)].seconds : 1;
        r->step = unit * plot_round_step(r->most / unit);
    }
    r->steps = (int)fmax(ceil((r->most - r->low) / r->step - 1e-9), 1);
}

static double plot_position(const struct plot_range *r, double value, int from, int to)
{
    return from + (to - from) * (value - r->low) / (r->step * r->steps);
}

static void plot_put_label(const struct plot_range *r, double value, struct buf *out)
{
    if (r->scale == PLOT_LATENCY) {
        size_t unit = value >= 0 ? 3 : value >= -3 ? 4 : 5;
        buf_printf(out, "%.10g %s", pow(10, value) / plot_units[unit].seconds,
                   plot_units[unit].name);
    } else if (r->scale == PLOT_TIME) {
        size_t unit = plot_unit_of(r->most);
        buf_printf(out, "%g %s", value / plot_units[unit].seconds, plot_units[unit].name);
    } else if (r->scale == PLOT_PERCENT) {
        buf_printf(out, "%g%%", value);
    } else {
        buf_printf(out, value >= 1e6 ? "%gM" : "%g", value >= 1e6 ? value / 1e6 : value);
    }
}

static void plot_put_grid(const struct plot_range *x, const struct plot_range *y, struct buf *out)
{
    for (int i = 0; i <= x->steps; i++) {
        double value = x->low + i * x->step, at = plot_position(x, value, PLOT_LEFT, PLOT_RIGHT);
        buf_printf(out, "<path class=\"grid\" d=\"M%.1f %dV%d\"/><text x=\"%.1f\" y=\"%d\">", at,
                   PLOT_TOP, PLOT_BOTTOM, at, PLOT_BOTTOM + 18);
        plot_put_label(x, value, out);
        buf_puts(out, "</text>\n");
    }
    for (int i = 0; i <= y->steps; i++) {
        double value = y->low + i * y->step, at = plot_position(y, value, PLOT_BOTTOM, PLOT_TOP);
        buf_printf(out,
                   "<path class=\"grid\" d=\"M%d %.1fH%d\"/><text class=\"y\" x=\"%d\" y=\"%.1f\">",
                   PLOT_LEFT, at, PLOT_RIGHT, PLOT_LEFT - 6, at + 4);
        plot_put_label(y, value, out);
        buf_puts(out, "</text>\n");
    }
}

static void plot_put_line(const struct plot_range *x, const struct plot_range *y,
                          const struct plot_line *line, struct buf *out)
{
    /* A single point is drawn as a line of length zero with wide, round ends. */
    bool dot = line->points.count == 2;
    buf_printf(out, "<path class=\"line c%u%s\" d=\"M", line->color,
               dot            ? " dot"
               : line->dashed ? " dashed"
                              : "");
    double a, b;
    for (struct mp_iter it = mp_items(line->points);
         plot_next(&it, x->scale, &a) && plot_next(&it, y->scale, &b);)
        buf_printf(out, "%.1f %.1f ", plot_position(x, a, PLOT_LEFT, PLOT_RIGHT),
                   plot_position(y, b, PLOT_BOTTOM, PLOT_TOP));
    buf_puts(out, dot ? "h0\"/>\n" : "\"/>\n");
}

void report_plot(struct plot_axis x, struct plot_axis y, const struct plot_line *lines,
                 size_t count, struct buf *out)
{
    struct plot_range ranges[2] = {{.scale = x.scale, .least = INFINITY, .most = -INFINITY},
                                   {.scale = y.scale, .least = INFINITY, .most = -INFINITY}};
    for (size_t i = 0; i < count; i++) {
        struct mp_iter it = mp_items(lines[i].points);
        double value;
        for (size_t k = 0; plot_next(&it, ranges[k].scale, &value); k = 1 - k) {
            ranges[k].least = fmin(ranges[k].least, value);
            ranges[k].most = fmax(ranges[k].most, value);
        }
    }
    plot_choose_ticks(&ranges[0]);
    plot_choose_ticks(&ranges[1]);
    buf_printf(out, "<svg viewBox=\"0 0 %d %d\" role=\"img\" aria-label=\"%s by %s\">\n",
               PLOT_WIDTH, PLOT_HEIGHT, y.title, x.title);
    plot_put_grid(&ranges[0], &ranges[1], out);
    buf_printf(out, "<text x=\"%d\" y=\"%d\">%s</text>\n", (PLOT_LEFT + PLOT_RIGHT) / 2,
               PLOT_HEIGHT - 6, x.title);
    buf_printf(out, "<text transform=\"translate(12 %d) rotate(-90)\">%s</text>\n",
               (PLOT_TOP + PLOT_BOTTOM) / 2, y.title);
    for (size_t i = 0; i < count; i++) plot_put_line(&ranges[0], &ranges[1], &lines[i], out);
    buf_puts(out, "</svg>\n");
}
