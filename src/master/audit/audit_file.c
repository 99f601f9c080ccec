#include "master/audit/audit_file.h"

#include "base/mem.h"

/* Events are buffered for a few milliseconds, so that a busy master can write them with few system calls. */
enum { GATHER_MS = 20, GATHER_EVENTS = 1000, RETRY_MAX_MS = 1000, BUFFER_BYTES = 64 << 20 };

struct audit_file {
    struct audit_worker worker;
    struct rotating_file file;
};

static int deliver(struct audit_worker *worker, struct str lines, size_t *at, struct error *err)
{
    return rotating_file_write(&container_of(worker, struct audit_file, worker)->file, lines, at,
                               err);
}

int audit_file_start(struct audit_worker **out, const struct rotating_file *file, struct error *err)
{
    struct audit_file *f = mem_new(struct audit_file);
    f->file = *file;
    int rc = rotating_file_open(&f->file, err);
    if (rc) {
        mem_free(f);
        return rc;
    }
    f->worker.backend.plugin = "log";
    f->worker.gather_events = GATHER_EVENTS;
    f->worker.gather_ms = GATHER_MS;
    f->worker.retry_max_ms = RETRY_MAX_MS;
    f->worker.deliver = deliver;
    audit_worker_start(&f->worker, BUFFER_BYTES, SIZE_MAX);
    *out = &f->worker;
    return 0;
}
