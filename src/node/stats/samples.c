#include "node/stats/samples.h"

#include <inttypes.h>

void sample_add_label(struct buf *labels, const char *name, const char *value)
{
    if (labels->len) buf_putc(labels, ',');
    buf_puts(labels, name);
    buf_puts(labels, "=\"");
    for (const char *p = str_not_null(value); *p; p++) {
        if (*p == '"' || *p == '\\' || *p == '\n') buf_putc(labels, '\\');
        buf_putc(labels, (char)(*p == '\n' ? 'n' : *p));
    }
    buf_putc(labels, '"');
}

void sample_put(struct buf *out, const char *name, struct str labels, struct str more,
                uint64_t value, unsigned decimals)
{
    uint64_t parts = 1;
    for (unsigned i = 0; i < decimals; i++) parts *= 10;
    if (value == KERNEL_UNLIMITED) value = 0;
    buf_puts(out, name);
    if (labels.n || more.n) {
        buf_putc(out, '{');
        buf_append(out, labels.p, labels.n);
        if (labels.n && more.n) buf_putc(out, ',');
        buf_append(out, more.p, more.n);
        buf_putc(out, '}');
    }
    buf_putc(out, ' ');
    buf_put_uint(out, value / parts);
    if (value % parts) buf_printf(out, ".%0*" PRIu64, (int)decimals, value % parts);
    buf_putc(out, '\n');
}
