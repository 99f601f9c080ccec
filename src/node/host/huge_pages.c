#include "node/host/huge_pages.h"

#include "base/mem.h"
#include "node/host/paths.h"
#include "proto/record/record.h"
#include "proto/scalar/quantity.h"

#include <dirent.h>
#include <stdlib.h>

#define PREFIX "hugepages-"

static void put_quantity(long long kib, struct buf *out)
{
    mem_auto char *plain = mem_printf("%lldKi", kib);
    quantity_canonical(str_of(plain), out);
}

/* The directory of each size has a name such as hugepages-2048kB. */
static void add_size(const char *dir, const char *name, struct record_list *sizes)
{
    buf_auto struct buf count = BUF_INIT, size = BUF_INIT, amount = BUF_INIT;
    mem_auto char *file = mem_printf("%s/%s/nr_hugepages", dir, name);
    if (!str_starts(str_of(name), PREFIX) || path_read(file, &count, NULL) < 0 || !count.len)
        return;
    long long kib = strtoll(name + strlen(PREFIX), NULL, 10);
    put_quantity(kib, &size);
    put_quantity(kib * strtoll(count.data, NULL, 10), &amount);
    mem_auto char *resource = mem_printf(PREFIX "%.*s", STR_ARGS(buf_str(&size)));
    record_list_add_pair(sizes, str_of(resource), FIELD_TEXT(NULL, &amount));
}

void huge_pages_put(const char *dir, struct buf *out)
{
    record_list_auto struct record_list sizes = {0};
    DIR *list = opendir(dir);
    for (struct dirent *entry; list && (entry = readdir(list));)
        add_size(dir, entry->d_name, &sizes);
    if (list) closedir(list);
    record_write(out, RECORD(FIELD_PAIRS(&sizes)));
}

int64_t huge_pages_total(struct mp sizes)
{
    int64_t total = 0, amount;
    mp_each(it, sizes)
        if (quantity_value(mp_str(it.value), &amount)) total += amount;
    return total;
}

int64_t huge_page_size(struct str resource)
{
    int64_t page = 0;
    if (!str_starts(resource, PREFIX)) return 0;
    struct str size = {resource.p + strlen(PREFIX), resource.n - strlen(PREFIX)};
    return quantity_value(size, &page) && page > 0 ? page : 0;
}

char *huge_page_label(int64_t page)
{
    static const char *const units[] = {"B", "KB", "MB", "GB", "TB", "PB"};
    unsigned unit = 0;
    for (; page % 1024 == 0 && unit + 1 < COUNT_OF(units); unit++) page /= 1024;
    return mem_printf("%lld%s", (long long)page, units[unit]);
}

/* --- cgroups --- */

/* Returns a new string with the root of the controller's hierarchy, or NULL. A machine with cgroup v1 may leave the
 * controller to its additional v2 hierarchy, which containers also join. */
static char *hugetlb_root(const struct cgroups *c, bool *unified)
{
    buf_auto struct buf controllers = BUF_INIT;
    mem_auto char *v1 = mem_printf("%s/hugetlb", c->root);
    mem_auto char *v2 = mem_printf("%s%s", c->root, c->unified ? "" : "/unified");
    mem_auto char *list = mem_printf("%s/cgroup.controllers", v2);
    /* systemd leaves an empty mount point behind if it cannot mount the controller, as in a container. */
    mem_auto char *v1_mark = mem_printf("%s/cgroup.procs", v1);
    *unified = c->unified || !path_exists(v1_mark);
    if (c->no_limits) return NULL;
    if (!*unified) return mem_strdup(v1);
    path_read_optional(list, &controllers);
    return controllers.len && strstr(controllers.data, "hugetlb") ? mem_strdup(v2) : NULL;
}

bool huge_pages_can_limit(const struct cgroups *c)
{
    bool unified;
    mem_auto char *root = hugetlb_root(c, &unified);
    return root != NULL;
}

/* systemd does not manage this controller, so it is enabled here in every ancestor. The kernel refuses that in a
 * cgroup with processes, except in the machine's root. The root of a container is no such exception. */
static int hugetlb_enable(const char *root, const char *path, struct error *err)
{
    for (const char *end = path; end; end = strchr(end + 1, '/')) {
        mem_auto char *file =
            mem_printf("%s%.*s/cgroup.subtree_control", root, (int)(end - path), path);
        struct error cause = {0};
        int rc = path_write(file, STR("+hugetlb"), 0644, &cause);
        if (rc < 0)
            return error_set(err, rc,
                             "%s; that cgroup must be writable and have no processes of its own",
                             cause.text);
    }
    return 0;
}

int huge_pages_limit(const struct cgroups *c, const char *path, int64_t page, int64_t limit,
                     struct error *err)
{
    bool unified;
    mem_auto char *root = hugetlb_root(c, &unified);
    if (!root) return 0;
    const char *setting = unified ? "max" : "limit_in_bytes";
    mem_auto char *dir = mem_printf("%s%s", root, path), *label = huge_page_label(page);
    mem_auto char *used = mem_printf("%s/hugetlb.%s.%s", dir, label, setting);
    mem_auto char *reserved = mem_printf("%s/hugetlb.%s.rsvd.%s", dir, label, setting);
    mem_auto char *text = mem_printf("%lld", (long long)limit);
    int rc = path_make_dir(dir, 0755, err);
    if (rc == 0 && unified) rc = hugetlb_enable(root, path, err);
    if (rc == 0) rc = path_write(used, str_of(text), 0644, err);
    /* A limit on reservations (Linux 5.7) makes mmap fail, which programs can handle, instead of a later SIGBUS. */
    if (rc == 0 && path_exists(reserved)) rc = path_write(reserved, str_of(text), 0644, err);
    return rc;
}
