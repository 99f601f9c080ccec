#include "setup/machine/check_report.h"

#include "base/text_file.h"

#include <stdarg.h>
#include <stdio.h>

static const char *const check_names[MACHINE_CHECKS] = {
    [CHECK_ADDRESS] = "address",   [CHECK_RANGES] = "ranges",    [CHECK_PORTS] = "ports",
    [CHECK_PROXY] = "proxy",       [CHECK_CLOCK] = "clock",      [CHECK_MTU] = "mtu",
    [CHECK_PROGRAMS] = "programs", [CHECK_FIREWALL] = "firewall"};

static bool ignore_named(struct check_report *r, struct str name)
{
    bool known = false;
    for (unsigned i = 0; i < MACHINE_CHECKS; i++)
        if (str_is(name, "all") || str_is(name, check_names[i])) known = r->ignored[i] = true;
    return known;
}

int check_report_ignore(struct check_report *r, const struct option_list *values, struct error *err)
{
    for (size_t i = 0; i < values->count; i++)
        for (struct str rest = str_of(values->items[i]), name; str_split(&rest, ',', &name);)
            if (!ignore_named(r, text_trim(name)))
                return error_set(
                    err, E_INVALID,
                    "--ignore-check: there is no check \"%.*s\"; choose from " MACHINE_CHECK_NAMES
                    " and all",
                    STR_ARGS(name));
    return 0;
}

void check_report_add(struct check_report *r, enum machine_check check,
                      enum finding_severity severity, const char *format, ...)
{
    char text[1024];
    bool stops = severity == FINDING_ERROR && !r->ignored[check];
    va_list args;
    va_start(args, format);
    vsnprintf(text, sizeof text, format, args);
    va_end(args);
    buf_printf(&r->text, "%s: %s. [%s]\n", stops ? "error" : "warning", text, check_names[check]);
    if (stops)
        r->errors++;
    else
        r->warnings++;
}
