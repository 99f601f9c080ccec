/* Collects the findings of the checks that `logship init` and `join` run before they change a machine. It does no
 * I/O. */
#pragma once

#include "base/buf.h"
#include "terminal/options.h"

enum machine_check {
    CHECK_ADDRESS,
    CHECK_RANGES,
    CHECK_PORTS,
    CHECK_PROXY,
    CHECK_CLOCK,
    CHECK_MTU,
    CHECK_PROGRAMS,
    CHECK_FIREWALL,
    MACHINE_CHECKS
};
#define MACHINE_CHECK_NAMES "address, ranges, ports, proxy, clock, mtu, programs, firewall"

enum finding_severity { FINDING_WARNING, FINDING_ERROR };

struct check_report {
    bool ignored[MACHINE_CHECKS]; /* The errors of these checks count as warnings. */
    unsigned errors, warnings;
    struct buf text; /* One line for each finding. The caller frees it. */
};
/* Ignores the checks that the values of --ignore-check name. Each value is a comma-separated list, or "all". */
int check_report_ignore(struct check_report *r, const struct option_list *values,
                        struct error *err);
/* Adds a finding, whose text names the cause and the fix and has no final period. */
void check_report_add(struct check_report *r, enum machine_check check,
                      enum finding_severity severity, const char *format, ...)
    __attribute__((format(printf, 4, 5)));
