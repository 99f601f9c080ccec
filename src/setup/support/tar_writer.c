#include "setup/support/tar_writer.h"

#include "api/encoding/gzip.h"
#include "base/mem.h"

#include <stdio.h>

enum { TAR_BLOCK = 512 };

struct tar_header {
    char name[100], mode[8], uid[8], gid[8], size[12], time[12], checksum[8], type;
    char link[100], magic[6], version[2], rest[247];
};
static_assert(sizeof(struct tar_header) == TAR_BLOCK, "a header is one block");

static const char tar_zeros[2 * TAR_BLOCK];

static void tar_put(struct tar_writer *w, struct str bytes, bool is_last)
{
    if (!w->gzip) w->gzip = gzip_new();
    if (bytes.n) gzip_put(w->gzip, bytes, is_last, &w->out);
}

static void tar_put_entry(struct tar_writer *w, char type, const char *name, struct str content)
{
    const unsigned long long most = 077777777777;
    struct tar_header h = {.mode = "0000600",
                           .uid = "0000000",
                           .gid = "0000000",
                           .type = type,
                           .magic = "ustar",
                           .version = {'0', '0'}};
    unsigned sum = 0;
    snprintf(h.name, sizeof h.name, "%.99s", name);
    snprintf(h.size, sizeof h.size, "%011llo", content.n & most);
    snprintf(h.time, sizeof h.time, "%011llo", (unsigned long long)w->time_s & most);
    memset(h.checksum, ' ', sizeof h.checksum);
    for (size_t i = 0; i < sizeof h; i++) sum += ((const unsigned char *)&h)[i];
    snprintf(h.checksum, sizeof h.checksum, "%06o", sum & 0777777);
    tar_put(w, (struct str){(const char *)&h, sizeof h}, false);
    tar_put(w, content, false);
    tar_put(w, (struct str){tar_zeros, (TAR_BLOCK - content.n % TAR_BLOCK) % TAR_BLOCK}, false);
}

/* A long path goes into an extended header, whose record begins with its own length. */
void tar_writer_add(struct tar_writer *w, const char *path, struct str content)
{
    if (strlen(path) >= sizeof((struct tar_header *)0)->name) {
        size_t rest = strlen(" path=\n") + strlen(path), length = rest;
        while (length != rest + (size_t)snprintf(NULL, 0, "%zu", length)) length++;
        mem_auto char *record = mem_printf("%zu path=%s\n", length, path);
        tar_put_entry(w, 'x', "PaxHeader", str_of(record));
    }
    tar_put_entry(w, '0', path, content);
}

void tar_writer_finish(struct tar_writer *w)
{
    tar_put(w, (struct str){tar_zeros, sizeof tar_zeros}, true);
    gzip_free(w->gzip);
    w->gzip = NULL;
}
