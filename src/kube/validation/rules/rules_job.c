/* Validation rules for a Job's completion mode, its per-index limits and its managedBy field. */
#include "kube/validation/rules/rules_internal.h"

#include "base/mem.h"

enum {
    INDEXED_PARALLELISM_MAX = 100000,
    FAILED_INDEXES_MAX = 100000,
    /* A Job that has more completions than this and sets backoffLimitPerIndex gets lower limits for parallelism and
     * maxFailedIndexes. */
    MANY_COMPLETIONS = 100000,
    MANY_PARALLELISM_MAX = 10000,
    MANY_FAILED_INDEXES_MAX = 10000,
};

static void job_at_most(struct checker *c, const struct check_scope *at, const char *field,
                        int64_t most, const char *when)
{
    struct mp n = check_get(at, field);
    if (mp_i64(n, 0) <= most) return;
    mem_auto char *why = mem_printf("must be less than or equal to %lld%s", (long long)most, when);
    check_invalid(c, field, n, why);
}

static void job_indexed(struct checker *c, const struct check_scope *at)
{
    static const char many[] =
        " when completions are above 100000 and used with backoff limit per index";
    struct mp completions = check_get(at, "completions");
    struct mp failed = check_get(at, "maxFailedIndexes");
    if (completions.type == MP_END)
        check_required(c, "completions", "when completion mode is Indexed");
    else if (mp_i64(failed, 0) > mp_i64(completions, 0))
        check_invalid(c, "maxFailedIndexes", failed, "must be less than or equal to completions");
    job_at_most(c, at, "parallelism", INDEXED_PARALLELISM_MAX, " when completion mode is Indexed");
    job_at_most(c, at, "maxFailedIndexes", FAILED_INDEXES_MAX, "");
    if (mp_i64(completions, 0) <= MANY_COMPLETIONS ||
        check_get(at, "backoffLimitPerIndex").type == MP_END)
        return;
    if (failed.type == MP_END)
        check_required(c, "maxFailedIndexes", "must be specified when completions is above 100000");
    job_at_most(c, at, "parallelism", MANY_PARALLELISM_MAX, many);
    job_at_most(c, at, "maxFailedIndexes", MANY_FAILED_INDEXES_MAX, many);
}

check_fn check_job_indexes;
void check_job_indexes(struct checker *c, const struct check_scope *at)
{
    static const char *const of_indexes[] = {"backoffLimitPerIndex", "maxFailedIndexes",
                                             "successPolicy"};
    struct mp mode = check_get(at, "completionMode");
    if (check_get(at, "maxFailedIndexes").type != MP_END &&
        check_get(at, "backoffLimitPerIndex").type == MP_END)
        check_required(c, "backoffLimitPerIndex", "when maxFailedIndexes is specified");
    if (mp_is(mode, "Indexed")) {
        job_indexed(c, at);
        return;
    }
    for (size_t i = 0; i < COUNT_OF(of_indexes); i++) {
        struct mp given = check_get(at, of_indexes[i]);
        if (given.type != MP_END)
            check_invalid(c, of_indexes[i], given, "requires indexed completion mode");
    }
}

/* The pods of an indexed Job have the hostname "JOB-INDEX", which must be a valid DNS label even for the highest
 * index. */
check_fn check_job_name;
void check_job_name(struct checker *c, const struct check_scope *at)
{
    struct mp spec = check_get(at, "spec"), name = mp_path(at->object, "metadata.name");
    int64_t completions = mp_i64(mp_get(spec, "completions"), 0);
    if (!mp_is(mp_get(spec, "completionMode"), "Indexed") || completions <= 0 || !mp_str(name).n)
        return;
    mem_auto char *host = mem_printf("%.*s-%lld", STR_ARGS(name.s), (long long)completions - 1);
    if (!name_check_dns_label(str_of(host))) return;
    mem_auto char *why = mem_printf("will not able to create pod with invalid DNS label: %s", host);
    check_invalid(c, "metadata.name", name, why);
}

static bool job_is_url_path(struct str s)
{
    static const char others[] = "/-._~%!$&'()*+,;=:";
    for (size_t i = 0; i < s.n; i++) {
        char ch = s.p[i];
        bool plain =
            (ch >= 'a' && ch <= 'z') || (ch >= 'A' && ch <= 'Z') || (ch >= '0' && ch <= '9');
        if (!plain && !(ch && strchr(others, ch))) return false;
    }
    return true;
}

void check_domain_path(struct checker *c, const char *sub, struct mp value)
{
    struct str path = mp_str(value), host = {0};
    if (!path.n) {
        check_required(c, sub, NULL);
    } else if (!memchr(path.p, '/', path.n) || !str_split(&path, '/', &host) || !host.n ||
               !path.n) {
        check_invalid(c, sub, value, "must be a domain-prefixed path (such as \"acme.io/foo\")");
    } else {
        const char *wrong = name_check_dns_subdomain(host);
        if (wrong) check_invalid_str(c, sub, host, wrong);
        if (!job_is_url_path(path))
            check_invalid_str(c, sub, path,
                              "Invalid path (regex used for validation is "
                              "'[A-Za-z0-9/\\-._~%!$&'()*+,;=:]+')");
    }
}

check_fn check_job_manager;
void check_job_manager(struct checker *c, const struct check_scope *at)
{
    enum { MANAGER_MAX = 63 };
    if (at->value.type == MP_END) return;
    check_domain_path(c, "managedBy", at->value);
    check_max_length(c, "managedBy", mp_str(at->value).n, MANAGER_MAX);
}
