#include "runner/runner.h"

#include "master/sites/sites.h"
#include "raft/guards/guards.h"

#include <unistd.h>

typedef unsigned long long ull;

struct totals totals_of(const struct sim *s)
{
    struct totals t = {
        .virtual_us = s->now_us,
        .operations = s->history.count,
        .acknowledged = s->history.acknowledged,
        .refused = s->history.refused,
        .open = s->history.open,
        .counts = s->counts,
    };
    marks_count(s, t.marks);
    return t;
}

void totals_add(struct totals *sum, const struct totals *t)
{
    uint64_t *a = (uint64_t *)sum;
    const uint64_t *b = (const uint64_t *)t;
    for (size_t i = 0; i < sizeof *sum / sizeof *a; i++) a[i] += b[i];
}

static double report_speed(const struct run *run)
{
    double wall = runner_wall_s() - run->began;
    return (double)run->totals.virtual_us / US / (wall > 0 ? wall : 1);
}

static double report_hours(const struct run *run)
{
    return (double)run->totals.virtual_us / US / 3600;
}

void report_progress(const struct run *run, bool last)
{
    const struct totals *t = &run->totals;
    double wall = runner_wall_s() - run->began;
    static double said;
    if (!last && !isatty(1) && wall - said < 10) return; /* less often into a file */
    said = wall;
    bool line = last || !isatty(1);
    printf("%s%llu seeds, %.2f virtual hours, %llu writes, %llu crashes, %llu elections, %.0f "
           "times the wall clock%s",
           line ? "" : "\r", (ull)run->passed, report_hours(run), (ull)t->acknowledged,
           (ull)t->counts.crashes, (ull)t->counts.elections, report_speed(run), line ? "\n" : "");
    fflush(stdout);
}

void report_summary(const struct run *run)
{
    const struct totals *t = &run->totals;
    printf("operations %llu: %llu writes acknowledged and checked, %llu refused, %llu reads, %llu "
           "open; %llu entries, %llu changes watched, %llu keyframes restored, %llu frames, %llu "
           "events\n",
           (ull)t->operations, (ull)t->acknowledged, (ull)t->refused, (ull)t->counts.reads,
           (ull)t->open, (ull)t->counts.entries, (ull)t->counts.watched, (ull)t->counts.restores,
           (ull)t->counts.frames, (ull)t->counts.events);
    printf("faults %llu:", (ull)t->counts.faults);
    for (unsigned i = FAULT_NONE + 1; i < FAULT_COUNT; i++)
        if (t->counts.by_kind[i]) printf(" %s=%llu", fault_names[i], (ull)t->counts.by_kind[i]);
    printf("; wall clocks forward %llu, back %llu: %llu old events and %llu old jobs removed",
           (ull)t->counts.wall_forward, (ull)t->counts.wall_back, (ull)t->counts.expired,
           (ull)t->counts.outlived);
    printf("; masters stopped by a guard: %llu, orderly stops: %llu, second agents refused: "
           "%llu\n",
           (ull)t->counts.designed_ends, (ull)t->counts.stops, (ull)t->counts.second_agents);
    marks_print(run);
}

void report_write(const struct run *run)
{
    FILE *f = fopen(run->summary, "w");
    if (!f) {
        perror(run->summary);
        return;
    }
    const struct totals *t = &run->totals;
    fprintf(f, "profile %s\nseeds %llu\nvirtual_hours %.3f\nspeed %.0f\n", run->profile,
            (ull)run->passed, report_hours(run), report_speed(run));
    fprintf(f, "operations %llu\nacknowledged_writes %llu\nrefused %llu\nopen %llu\n",
            (ull)t->operations, (ull)t->acknowledged, (ull)t->refused, (ull)t->open);
    fprintf(f, "crashes %llu\nelections %llu\nentries %llu\nevents %llu\nfaults %llu\n",
            (ull)t->counts.crashes, (ull)t->counts.elections, (ull)t->counts.entries,
            (ull)t->counts.events, (ull)t->counts.faults);
    for (unsigned i = FAULT_NONE + 1; i < FAULT_COUNT; i++) {
        fputs("fault.", f);
        for (const char *p = fault_names[i]; *p; p++) fputc(*p == ' ' ? '_' : *p, f);
        fprintf(f, " %llu\n", (ull)t->counts.by_kind[i]);
    }
    marks_write(run, f);
    fclose(f);
}

static void report_without(const struct run *run, FILE *out)
{
    const char *before = " --without-faults ";
    for (size_t i = 1; i < run->without_size; i++) {
        size_t end = i;
        while (end < run->without_size && run->without[end]) end++;
        if (end == i) continue;
        fprintf(out, end - i > 1 ? "%s%zu-%zu" : "%s%zu", before, i, end - 1);
        before = ",";
        i = end;
    }
}

const struct guard_name guard_names[GUARD_NAMES] = {
    {"S1", 1 << 0, "s1"},
    {"S2", 1 << 1, "s2"},
    {"S3", 1 << 2, "s3"},
    {"S4", 1 << 3, "s4"},
    {"S5", 1 << 4, "s5"},
    {"S6", 1 << 5, "s6"},
    {"S7", 1 << 6, "s7"},
    {"S8", 1 << 7, "s8"},
    {"founding", GUARD_FOUNDING, "unmounted"},
    {"clock", GUARD_CLOCK, "clock"},
    {"keys", GUARD_KEYS, "keys"},
    {"states", GUARD_STATES, "states"},
    {"formats", GUARD_FORMATS, "upgrade"},
    {"late-fold", GUARD_LATE_FOLD, "harass"},
    {"slow-work", GUARD_SLOW_WORK, "stalls"},
    {"S9", GUARD_S9, "members"},
    {"members-pending", GUARD_MEMBERS_PENDING, "members"},
    {"members-own-term", GUARD_MEMBERS_OWN_TERM, "members"},
    {"members-catch-up", GUARD_MEMBERS_CATCH_UP, "members"},
    {"members-cut", GUARD_MEMBERS_CUT, "members"},
    {"members-branch", GUARD_MEMBERS_BRANCH, "rivals"},
    {"site-close", GUARD_SITE_CLOSE, "switches"},
    {"site-fence", GUARD_SITE_FENCE, "sites"},
    {"site-branch", GUARD_SITE_BRANCH, "rivals"},
    {"site-chain", GUARD_SITE_CHAIN, "sites"},
    {"site-skip", GUARD_SITE_SKIP, "sites"},
    {"site-keys", GUARD_SITE_KEYS, "sites"},
    {"site-limits", GUARD_SITE_LIMITS, "rogue"},
    {"site-stranger", GUARD_SITE_STRANGER, "rogue"},
    {"site-lost", GUARD_SITE_LOST, "sites"},
    {"site-welcome", GUARD_SITE_WELCOME, "rivals"},
    {"site-seal", GUARD_SITE_SEAL, "sites"},
};

void report_command(const struct run *run, uint64_t seed, FILE *out)
{
    fprintf(out, "build/logship-sim --seed %llu", (ull)seed);
    if (strcmp(run->profile, "swarm") != 0) fprintf(out, " --profile %s", run->profile);
    for (unsigned i = 0; i < GUARD_NAMES; i++)
        if (run->guards_off & guard_names[i].bit)
            fprintf(out, " --guard-off %s", guard_names[i].name);
    if (run->lie) fprintf(out, " --lie %s", lie_name(run->lie));
    if (run->clients) fprintf(out, " --clients %u", run->clients);
    if (run->masters) fprintf(out, " --masters %u", run->masters);
    if (run->nodes) fprintf(out, " --nodes %u", run->nodes);
    report_without(run, out);
    fputc('\n', out);
}
