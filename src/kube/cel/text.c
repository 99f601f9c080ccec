#include "kube/cel/text.h"

#include "kube/cel/time.h"

#include <math.h>
#include <stdio.h>
#include <stdlib.h>

void cel_double_write(double d, struct buf *out)
{
    char digits[40];
    if (isnan(d) || isinf(d)) {
        buf_puts(out, isnan(d) ? "NaN" : d > 0 ? "+Inf" : "-Inf");
        return;
    }
    int precision = 1;
    do {
        (void)snprintf(digits, sizeof digits, "%.*e", precision - 1, d);
    } while (strtod(digits, NULL) != d && precision++ < 17);
    int exponent = atoi(strchr(digits, 'e') + 1);
    if (exponent < -4 || exponent >= 6) {
        buf_puts(out, digits);
        return;
    }
    int decimals = precision - 1 - exponent;
    buf_printf(out, "%.*f", decimals > 0 ? decimals : 0, d);
}

bool cel_text_of(struct cel_value v, struct buf *out)
{
    char address[IP_RANGE_TEXT];
    switch (v.kind) {
    case CEL_BOOL:
        buf_puts(out, v.b ? "true" : "false");
        return true;
    case CEL_INT:
        buf_put_int(out, v.i);
        return true;
    case CEL_UINT:
        buf_put_uint(out, v.u);
        return true;
    case CEL_DOUBLE:
        cel_double_write(v.d, out);
        return true;
    case CEL_STRING:
        buf_append(out, v.s.p, v.s.n);
        return true;
    case CEL_BYTES:
        if (!str_is_utf8(v.s)) return false;
        buf_append(out, v.s.p, v.s.n);
        return true;
    case CEL_TIMESTAMP:
        cel_time_write(v, out);
        return true;
    case CEL_DURATION:
        cel_duration_write(v, out);
        return true;
    case CEL_IP:
        buf_puts(out, ip_text(v.range->first, address));
        return true;
    case CEL_CIDR:
        buf_printf(out, "%s/%u", ip_text(v.range->first, address), v.range->bits);
        return true;
    default:
        return false;
    }
}
