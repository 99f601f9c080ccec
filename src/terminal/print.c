#include "terminal/print.h"

#include "base/printable.h"

void print_line(FILE *to, const char *format, ...)
{
    buf_auto struct buf line = BUF_INIT;
    va_list args;
    va_start(args, format);
    buf_vprintf(&line, format, args);
    va_end(args);
    printable_escape(&line, 0, PRINTABLE_LINE);
    buf_putc(&line, '\n');
    fwrite(line.data, 1, line.len, to);
}
