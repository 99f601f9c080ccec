#include "kube/gateway/gateway.h"

bool hostname_is_valid(struct str name)
{
    char before = '.';
    if (str_starts(name, "*.")) name = (struct str){name.p + 2, name.n - 2};
    for (size_t i = 0; i < name.n; i++) {
        char c = name.p[i];
        bool plain = (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9') || c == '-';
        if (!plain && (c != '.' || before == '.')) return false;
        before = c;
    }
    return before != '.';
}

bool hostname_covers(struct str pattern, struct str hostname)
{
    if (!pattern.n || str_eq(pattern, hostname)) return true;
    if (!str_starts(pattern, "*.") || hostname.n <= pattern.n - 1) return false;
    struct str suffix = {pattern.p + 1, pattern.n - 1};
    struct str end = {hostname.p + hostname.n - suffix.n, suffix.n};
    return str_eq(end, suffix);
}

struct str hostname_intersection(struct str a, struct str b)
{
    if (hostname_covers(a, b)) return b.p ? b : STR("");
    return hostname_covers(b, a) ? a : (struct str){0};
}
