/* Wraps RE2 in C functions. RE2 does not throw exceptions. */
#include <re2/re2.h>

#include <new>
#include <string>

extern "C" {
#include "kube/structural/regex.h"
}

static constexpr int64_t REGEX_MEMORY = 1 << 20;

int regex_compile(struct str pattern, struct regex **out, struct error *err)
{
    RE2::Options options;
    options.set_log_errors(false);
    options.set_max_mem(REGEX_MEMORY);
    auto *re = new RE2(re2::StringPiece(pattern.n ? pattern.p : "", pattern.n), options);
    if (re->ok()) {
        *out = reinterpret_cast<struct regex *>(re);
        return 0;
    }
    /* RE2's message has the form "missing ): (a", so it is split and reformatted to match Go's. */
    std::string part = re->error_arg(), kind = re->error();
    if (!part.empty() && kind.size() > part.size() + 2) kind.resize(kind.size() - part.size() - 2);
    int rc =
        error_set(err, E_INVALID, "error parsing regexp: %s: `%s`", kind.c_str(), part.c_str());
    delete re;
    return rc;
}

void regex_free(void *regex)
{
    delete static_cast<RE2 *>(regex);
}

bool regex_matches(const struct regex *r, struct str text)
{
    const auto *re = reinterpret_cast<const RE2 *>(r);
    return RE2::PartialMatch(re2::StringPiece(text.n ? text.p : "", text.n), *re);
}

bool regex_find(const struct regex *r, struct str text, size_t at, struct str *out)
{
    const auto *re = reinterpret_cast<const RE2 *>(r);
    re2::StringPiece hit;
    re2::StringPiece all(text.n ? text.p : "", text.n);
    if (!re->Match(all, at, text.n, RE2::UNANCHORED, &hit, 1)) return false;
    *out = {hit.data(), hit.size()};
    return true;
}

uint64_t regex_worst_steps(const struct regex *r, size_t n)
{
    constexpr unsigned INSTRUCTIONS_A_STEP = 32;
    return uint64_t{n} * reinterpret_cast<const RE2 *>(r)->ProgramSize() / INSTRUCTIONS_A_STEP;
}
