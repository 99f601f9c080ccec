/* Runs many seeds, each in a process of its own.
 *
 *   main.c     the command line
 *   runner.c   the processes
 *   report.c   totals and summaries
 *   marks.c    which rare branches were reached
 *   shrink.c   the smallest run that still fails */
#pragma once

#include "sim.h"

#include <sys/types.h>

struct totals { /* uint64_t only: a child writes it to a file, the runner adds them up */
    uint64_t virtual_us, operations, acknowledged, refused, open;
    struct counts counts;
    uint64_t marks[SIM_MARKS_MAX];
};

/* The guards that --guard-off switches off, and the profile that shows what each prevents. */
struct guard_name {
    const char *name;
    uint32_t bit;
    const char *profile;
};
enum { GUARD_NAMES = 32 };
extern const struct guard_name guard_names[GUARD_NAMES]; /* report.c */

struct run {
    uint64_t first, last, minutes;
    unsigned jobs;
    bool one, verbose, shrink, require_marks;
    const char *profile, *summary;
    const char *reach, *except; /* marks to reach, and marks that need not be reached */
    uint32_t guards_off;
    enum lie lie;
    unsigned clients, nodes, masters; /* clients: an upper limit; 0: as drawn */
    unsigned char *without;           /* by number of the fault: 1 leaves it out */
    size_t without_size;
    struct totals totals;
    /* By mark: the first seed that reached it. */
    uint64_t passed, next, reached_at[SIM_MARKS_MAX];
    double began;
};

/* --- runner.c --- */
struct trial { /* the result of one seed */
    bool passed;
    struct totals totals;
    char *out; /* what it printed */
};
double runner_wall_s(void);
struct trial runner_try(const struct run *run, uint64_t seed);
int runner_one(struct run *run);
int runner_many(struct run *run);

/* --- report.c --- */
struct totals totals_of(const struct sim *s);
void totals_add(struct totals *sum, const struct totals *t);
void report_progress(const struct run *run, bool last);
void report_summary(const struct run *run);
void report_write(const struct run *run); /* writes lines of key and value to run->summary */
/* The command that repeats this run. */
void report_command(const struct run *run, uint64_t seed, FILE *out);

/* --- marks.c: all functions accept names of kinds of faults too --- */
void marks_count(const struct sim *s, uint64_t marks[SIM_MARKS_MAX]);
void marks_record(struct run *run, uint64_t seed,
                  const struct totals *t); /* call it before totals_add */
void marks_print(const struct run *run);
void marks_write(const struct run *run, FILE *f);
bool marks_known(const char *list);
bool marks_enough(const struct run *run);    /* all of run->reach are reached */
bool marks_unreached(const struct run *run); /* prints which required marks are missing */

/* --- shrink.c --- */
void shrink(const struct run *run, uint64_t seed, const struct trial *failed);
void without_parse(struct run *run, const char *ranges); /* "3,5-9" */
