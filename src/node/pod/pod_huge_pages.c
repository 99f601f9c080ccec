#include "node/pod/pod_huge_pages.h"

#include "node/host/huge_pages.h"
#include "proto/object/containers.h"
#include "proto/object/pod_resources.h"
#include "proto/scalar/quantity.h"

struct page_search {
    int64_t wanted; /* The page size to look for, or 0 for any. */
    int64_t found;
    struct str resource;
    bool is_ambiguous;
};

static void search_limits(struct page_search *s, struct mp limits)
{
    mp_each(it, limits) {
        int64_t page = huge_page_size(it.key);
        if (!page || (s->wanted && page != s->wanted)) continue;
        s->is_ambiguous |= s->found && s->found != page;
        s->found = page;
        s->resource = it.key;
    }
}

static struct page_search search_pages(struct mp spec, int64_t wanted)
{
    struct page_search s = {.wanted = wanted};
    search_limits(&s, mp_path(spec, "resources.limits"));
    search_limits(&s, mp_get(spec, "overhead"));
    pod_each_container(it, spec) search_limits(&s, mp_path(it.value, "resources.limits"));
    return s;
}

int64_t pod_huge_pages(struct mp spec, int64_t page)
{
    struct page_search s = search_pages(spec, page);
    int64_t overhead = 0;
    if (!s.found) return 0;
    (void)quantity_value(mp_str(mp_get_str(mp_get(spec, "overhead"), s.resource)), &overhead);
    return amount_sum(amount_of_pod(spec, "limits", s.resource).milli / 1000, overhead);
}

int pod_huge_page_size(struct mp spec, struct str medium, int64_t *page, struct error *err)
{
    struct str size = medium, prefix;
    int64_t wanted = 0;
    str_split(&size, '-', &prefix);
    if (size.p && (!quantity_value(size, &wanted) || wanted <= 0))
        return error_set(err, E_INVALID,
                         "medium \"%.*s\" has no valid page size; write it like HugePages-2Mi",
                         STR_ARGS(medium));
    struct page_search s = search_pages(spec, wanted);
    if (!s.found)
        return error_set(err, E_INVALID,
                         "medium \"%.*s\" needs huge pages, but the pod has no limit for them; add "
                         "one to resources.limits",
                         STR_ARGS(medium));
    if (s.is_ambiguous)
        return error_set(
            err, E_INVALID,
            "the pod has huge pages of several sizes; name one in the medium, as in HugePages-2Mi");
    *page = s.found;
    return 0;
}
