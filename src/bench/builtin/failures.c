#include "bench/builtin/failures.h"

#include "base/mem.h"
#include "base/str.h"

#include <stdlib.h>
#include <xxhash.h>

enum { FAILS_WITHIN_MS = 2000, LOST_MS = 10000 };

static int parse_pods(const char *text, double *out, struct error *err)
{
    char *end;
    double percent = strtod(text, &end);
    bool number = end != text;
    end += *end == '%';
    if (!number || *end || !(percent >= 0 && percent <= 100))
        return error_set(err, E_INVALID, "--fail-pods %s: expected a percentage, such as 2.5%%",
                         text);
    *out = percent / 100;
    return 0;
}

static int parse_nodes(const char *text, struct failures *out, struct error *err)
{
    struct str rest = str_of(text), part, name;
    bool good = str_split(&rest, ':', &part) && str_to_u64(part, &out->nodes) && out->nodes;
    while (good && rest.p && str_split(&rest, ',', &part)) {
        uint64_t value;
        good =
            str_split(&part, '=', &name) && str_to_u64(part, &value) && value && value < INT32_MAX;
        if (good && str_is(name, "rate"))
            out->nodes_per_s = value;
        else if (good && str_is(name, "ms"))
            out->lost_ms = value;
        else
            good = false;
    }
    if (good) return 0;
    return error_set(
        err, E_INVALID,
        "--lose-nodes %s: write COUNT:rate=2,ms=5000, where rate is nodes per second, and "
        "ms is how long each node stays down",
        text);
}

int failures_parse(const char *fail_pods, const char *lose_nodes, uint64_t seed,
                   struct failures *out, struct error *err)
{
    *out = (struct failures){.seed = seed, .nodes_per_s = 1, .lost_ms = LOST_MS};
    int rc = fail_pods ? parse_pods(fail_pods, &out->pods, err) : 0;
    if (!rc && lose_nodes) rc = parse_nodes(lose_nodes, out, err);
    return rc;
}

static uint64_t draw(const struct failures *f, const char *what, uint64_t k)
{
    return XXH3_64bits_withSeed(what, strlen(what), f->seed * 0x9e3779b97f4a7c15 + k);
}

bool failures_hit_pod(const struct failures *f, uint64_t k, unsigned *after_ms)
{
    *after_ms = (unsigned)(draw(f, "time", k) % FAILS_WITHIN_MS);
    return (double)(draw(f, "pod", k) >> 11) / (double)(1ULL << 53) < f->pods;
}

uint64_t *failures_nodes(const struct failures *f, uint64_t count)
{
    uint64_t *all = mem_alloc((count + 1) * sizeof *all);
    for (uint64_t i = 0; i < count; i++) all[i] = i;
    for (uint64_t i = 0; i < f->nodes && i < count; i++) {
        uint64_t other = i + draw(f, "node", i) % (count - i), kept = all[i];
        all[i] = all[other];
        all[other] = kept;
    }
    return all;
}
