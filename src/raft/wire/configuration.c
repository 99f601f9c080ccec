/* Reads and writes Raft configurations in libraft's encoding. Unlike libraft, the reader checks its input and the
 * writer zeroes the padding. */
#include "base/mem.h"
#include "raft/wire/wire.h"

#include <endian.h>
#include <raft.h>

enum { FORMAT = 1, SERVERS_MAX = 16 };

struct reader {
    const char *p, *end;
    bool ok;
};

/* Returns the end of libraft's part, which is padded to a multiple of 8 bytes. The member list starts there, if there
 * is one. */
static const char *reader_end_of_part(const struct reader *r, const char *start)
{
    return start + (((size_t)(r->p - start) + 7) & ~(size_t)7);
}

static uint64_t reader_number(struct reader *r, size_t width)
{
    if (!r->ok || (size_t)(r->end - r->p) < width) {
        r->ok = false;
        return 0;
    }
    uint64_t v = 0;
    memcpy(&v, r->p, width);
    r->p += width;
    return le64toh(v);
}

static const char *reader_text(struct reader *r)
{
    const char *nul = r->ok ? memchr(r->p, '\0', (size_t)(r->end - r->p)) : NULL;
    if (!nul) {
        r->ok = false;
        return NULL;
    }
    const char *text = r->p;
    r->p = nul + 1;
    return text;
}

static int configuration_servers(struct reader *r, struct raft_configuration *out,
                                 struct error *err)
{
    uint64_t count = reader_number(r, 8);
    if (!r->ok || count == 0 || count > SERVERS_MAX)
        return error_set(err, E_INVALID, "the Raft configuration has an invalid number of servers");
    for (uint64_t i = 0; i < count; i++) {
        uint64_t id = reader_number(r, 8);
        const char *address = reader_text(r);
        uint64_t role = reader_number(r, 1);
        if (!r->ok) return error_set(err, E_INVALID, "the Raft configuration is truncated");
        if (id == 0 || role > RAFT_SPARE ||
            raft_configuration_add(out, id, address, (int)role) != 0)
            return error_set(err, E_INVALID, "the Raft configuration has an invalid server %llu",
                             (unsigned long long)id);
    }
    return 0;
}

/* Returns the bytes after libraft's part, which are empty if no member list follows. */
static struct str configuration_rest(const struct reader *r, struct str bytes)
{
    const char *end = reader_end_of_part(r, bytes.p);
    return end < r->end ? (struct str){end, (size_t)(r->end - end)} : (struct str){0};
}

int configuration_read(struct str bytes, struct raft_configuration *out, struct error *err)
{
    struct reader r = {.p = bytes.p, .end = bytes.p + bytes.n, .ok = bytes.n > 0};
    struct raft_configuration conf;
    raft_configuration_init(&conf);
    if (reader_number(&r, 1) != FORMAT)
        return error_set(err, E_INVALID, "the Raft configuration has an unknown format");
    int rc = configuration_servers(&r, &conf, err);
    struct member_list ignored;
    struct str rest = rc ? (struct str){0} : configuration_rest(&r, bytes);
    if (rest.n) rc = member_list_read(rest, &ignored, err);
    if (rc) {
        raft_configuration_close(&conf);
        return rc;
    }
    *out = conf;
    return 0;
}

int configuration_read_list(struct str bytes, struct member_list *out)
{
    struct reader r = {.p = bytes.p, .end = bytes.p + bytes.n, .ok = bytes.n > 0};
    struct raft_configuration conf;
    raft_configuration_init(&conf);
    int rc = reader_number(&r, 1) == FORMAT ? configuration_servers(&r, &conf, NULL) : E_INVALID;
    raft_configuration_close(&conf);
    struct str rest = rc ? (struct str){0} : configuration_rest(&r, bytes);
    return rest.n ? member_list_read(rest, out, NULL) : E_NOTFOUND;
}

void *configuration_write(const struct raft_configuration *conf, size_t *out_n)
{
    size_t n = 1 + 8;
    for (unsigned i = 0; i < conf->n; i++) n += 8 + strlen(conf->servers[i].address) + 1 + 1;
    n = (n + 7) & ~(size_t)7;
    char *bytes = raft_malloc(n), *p = bytes;
    memset(bytes, 0, n);
    *p++ = FORMAT;
    uint64_t count = htole64(conf->n);
    memcpy(p, &count, 8);
    p += 8;
    for (unsigned i = 0; i < conf->n; i++) {
        const struct raft_server *s = &conf->servers[i];
        uint64_t id = htole64(s->id);
        memcpy(p, &id, 8);
        size_t length = strlen(s->address) + 1;
        memcpy(p + 8, s->address, length);
        p += 8 + length;
        *p++ = (char)s->role;
    }
    *out_n = n;
    return bytes;
}
