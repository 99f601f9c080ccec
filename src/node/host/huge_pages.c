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
