#include "node/runtime/allocatable.h"

#include "base/digest.h"
#include "base/mem.h"
#include "node/host/paths.h"

#include <dirent.h>
#include <unistd.h>

enum { NAME_LENGTH = 12 };
#define PIDS_SUFFIX ".pids"

static char *file_of(const char *dir, const char *node)
{
    char id[DIGEST_HEX];
    struct digest digest = digest_of(node, strlen(node));
    digest_hex(&digest, id);
    return mem_printf("%s/%.*s", dir, NAME_LENGTH, id);
}

int allocatable_publish(const char *dir, const char *node, struct allocatable amounts,
                        struct error *err)
{
    mem_auto char *file = file_of(dir, node);
    mem_auto char *text =
        mem_printf("%lld %lld", (long long)amounts.cpu_milli, (long long)amounts.memory);
    int rc = path_make_dir(dir, 0700, err);
    return rc < 0 ? rc : path_replace(file, str_of(text), 0600, err);
}

void allocatable_withdraw(const char *dir, const char *node)
{
    mem_auto char *file = file_of(dir, node);
    (void)unlink(file);
    (void)allocatable_reserve_pids(dir, node, 0, NULL);
    (void)rmdir(dir); /* This succeeds only if no other node has a file there. */
}

/* An unparsable amount counts as the whole machine, so that an error never restricts another node's pods. */
static int64_t add_up_to(int64_t sum, struct str text, int64_t most)
{
    uint64_t more;
    return str_to_u64(text, &more) && more < (uint64_t)(most - sum) ? sum + (int64_t)more : most;
}

struct allocatable allocatable_sum(const char *dir, struct allocatable machine)
{
    struct allocatable sum = {0};
    DIR *list = opendir(dir);
    for (struct dirent *entry; list && (entry = readdir(list));) {
        struct buf buf_auto text = BUF_INIT;
        mem_auto char *file = mem_printf("%s/%s", dir, entry->d_name);
        if (strlen(entry->d_name) != NAME_LENGTH || path_read(file, &text, NULL) < 0) continue;
        struct str memory = buf_str(&text), cpu = {0};
        str_split(&memory, ' ', &cpu);
        sum.cpu_milli = add_up_to(sum.cpu_milli, cpu, machine.cpu_milli);
        sum.memory = add_up_to(sum.memory, memory, machine.memory);
    }
    if (list) closedir(list);
    return sum.memory ? sum : machine;
}

int allocatable_reserve_pids(const char *dir, const char *node, int64_t reserved, struct error *err)
{
    mem_auto char *amounts = file_of(dir, node), *file = mem_printf("%s" PIDS_SUFFIX, amounts),
                  *text = mem_printf("%lld", (long long)reserved);
    if (reserved) return path_replace(file, str_of(text), 0600, err);
    (void)unlink(file);
    return 0;
}

int64_t allocatable_pids(const char *dir, int64_t capacity)
{
    int64_t most = 0, reserved;
    DIR *list = opendir(dir);
    for (struct dirent *entry; list && (entry = readdir(list));) {
        buf_auto struct buf text = BUF_INIT;
        mem_auto char *file = mem_printf("%s/%s", dir, entry->d_name);
        if (!str_ends(str_of(file), PIDS_SUFFIX) || path_read(file, &text, NULL) < 0) continue;
        if (str_to_i64(buf_str(&text), &reserved) && reserved > most) most = reserved;
    }
    if (list) closedir(list);
    return most < capacity ? capacity - most : 1;
}
