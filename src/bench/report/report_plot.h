/* Draws line plots as SVG. This code does no I/O. */
#pragma once

#include "proto/codec/mp.h"

enum plot_scale {
    PLOT_COUNT,   /* Linear, starting at zero. */
    PLOT_PERCENT, /* Linear, from 0 to 100. */
    PLOT_TIME, /* Linear, starting at zero. Values are seconds, and labels use a suitable unit. */
    PLOT_LATENCY, /* Logarithmic. Values are seconds. */
};

struct plot_axis {
    const char *title;
    enum plot_scale scale;
};

struct plot_line {
    struct mp points; /* An array of numbers, in which x and y alternate. */
    unsigned color;   /* Selects the CSS class "cN". */
    bool dashed;
};

void report_plot(struct plot_axis x, struct plot_axis y, const struct plot_line *lines,
                 size_t count, struct buf *out);
