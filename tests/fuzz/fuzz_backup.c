/* The stream of a backup, as a master sends it, and the file that describes one. */
#include "history/backup/single/backup_internal.h"

#include "base/mem.h"
#include "proto/schema/schema.h"

#include <stdio.h>
#include <stdlib.h>

static char dir[] = "/tmp/logship-fuzz-XXXXXX";

static void remove_dir(void)
{
    (void)remove(dir);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);
int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static char *path;
    struct backup_writer *w;
    struct backup_info info;
    if (!path) {
        if (!mkdtemp(dir)) abort();
        (void)atexit(remove_dir);
        path = mem_printf("%s/copy", dir);
    }
    (void)backup_info_read((struct str){(const char *)data, size}, &info, NULL);
    if (backup_writer_open(&w, path, NULL)) abort();
    if (!backup_writer_write(w, data, size, NULL)) (void)backup_writer_complete(w, NULL);
    backup_writer_abandon(w);
    return 0;
}
