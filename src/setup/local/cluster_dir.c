#include "setup/local/cluster_dir.h"

#include "base/files.h"
#include "base/mem.h"
#include "base/printable.h"
#include "base/text_file.h"
#include "master/keys/seal_key.h"
#include "setup/local/cluster_create.h"
#include "setup/local/pod_range.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>

/* These offsets are added to a master's API port. */
enum { PEER_PORTS = 100, NODE_PORTS = 200 };

istr cluster_file(const struct cluster_dir *d, const char *format, ...)
{
    char tail[512];
    va_list args;
    va_start(args, format);
    vsnprintf(tail, sizeof tail, format, args);
    va_end(args);
    return istr_printf("%s/%s", d->path, tail);
}

unsigned long long cluster_master(const struct cluster_dir *d, unsigned k)
{
    return d->settings.successors[k - 1] ? d->settings.successors[k - 1] : k;
}

istr cluster_master_name(const struct cluster_dir *d, unsigned k)
{
    return istr_printf("m%llu", cluster_master(d, k));
}

bool cluster_has_master(const struct cluster_dir *d, unsigned k)
{
    return k >= 1 && k <= d->settings.masters && !(d->settings.vacant >> (k - 1) & 1);
}

unsigned cluster_master_count(const struct cluster_dir *d)
{
    unsigned n = 0;
    for (unsigned k = 1; k <= d->settings.masters; k++) n += cluster_has_master(d, k);
    return n;
}

istr cluster_api_address(const struct cluster_dir *d, unsigned k)
{
    return istr_printf("127.0.0.1:%llu", d->settings.api_port + k - 1);
}

istr cluster_peer_address(const struct cluster_dir *d, unsigned k)
{
    return istr_printf("127.0.0.1:%llu", d->settings.api_port + PEER_PORTS + k - 1);
}

istr cluster_node_port_address(const struct cluster_dir *d, unsigned k)
{
    return istr_printf("127.0.0.1:%llu", d->settings.api_port + NODE_PORTS + k - 1);
}

#define NUMBER(member) .offset = offsetof(struct cluster_settings, member)
#define TEXT(member)                                                                               \
    .offset = offsetof(struct cluster_settings, member),                                           \
    .text_size = sizeof((struct cluster_settings *)0)->member

/* The lines of the settings file, except for the saved master options and the IDs of replacement masters. */
static const struct cluster_file_row {
    const char *name;
    size_t offset, text_size; /* A text_size of 0 means that the setting is a number. */
} settings[] = {
    {.name = "id", TEXT(id)},
    {.name = "masters", NUMBER(masters)},
    {.name = "nodes", NUMBER(nodes)},
    {.name = "sim-nodes", NUMBER(sim_nodes)},
    {.name = "api-port", NUMBER(api_port)},
    {.name = "runtime", TEXT(runtime)},
    {.name = "service-range", TEXT(service_range)},
    {.name = "pod-range", NUMBER(pod_range)},
    {.name = "started", NUMBER(started)},
    {.name = "pending", NUMBER(pending)},
    {.name = "forked", NUMBER(forked)},
    {.name = "joining", NUMBER(joining)},
    {.name = "vacant", NUMBER(vacant)},
    {.name = "changed", NUMBER(changed)},
    {.name = "founders", NUMBER(founders)},
    {.name = "last-founder", NUMBER(last_founder)},
};
/* The first ALWAYS_WRITTEN settings are written even if they are 0 or empty. */
enum { SETTINGS = COUNT_OF(settings), ALWAYS_WRITTEN = 6 };

static void settings_line(struct cluster_settings *s, struct str name, struct str value)
{
    uint64_t slot, number;
    bool is_number = str_to_u64(value, &number);
    for (const struct cluster_file_row *t = settings; t < settings + SETTINGS; t++) {
        if (!str_is(name, t->name)) continue;
        if (t->text_size)
            snprintf((char *)s + t->offset, t->text_size, "%.*s", STR_ARGS(value));
        else if (is_number)
            memcpy((char *)s + t->offset, &number, sizeof number);
    }
    passed_options_read_setting(&s->kept, name, value);
    if (name.n == 2 && name.p[0] == 'm' && str_to_u64((struct str){name.p + 1, 1}, &slot) &&
        slot >= 1 && slot <= CLUSTER_MASTERS_MAX && is_number)
        s->successors[slot - 1] = number;
}

static int cluster_file_read(struct cluster_dir *d, struct error *err)
{
    buf_auto struct buf text = BUF_INIT;
    istr path = cluster_file(d, "cluster");
    int rc = text_file_read(path, &text, err);
    if (rc) return rc;
    struct str rest = {text.data, text.len}, line;
    while (text_line(&rest, &line)) {
        struct str name;
        if (str_split(&line, '=', &name) && line.p) settings_line(&d->settings, name, line);
    }
    if (d->settings.masters > CLUSTER_MASTERS_MAX)
        return error_set(err, E_CORRUPT, "%s is damaged: masters is more than %d", path,
                         CLUSTER_MASTERS_MAX);
    if (strlen(d->settings.id) == 36 && d->settings.masters && d->settings.api_port) return 0;
    return error_set(err, E_CORRUPT, "%s is damaged: the id, masters or api-port is missing", path);
}

void cluster_mark_membership_changed(struct cluster_dir *d)
{
    struct cluster_settings *s = &d->settings;
    if (s->changed) return;
    s->changed = 1;
    s->founders = s->masters;
    for (unsigned k = 1; k <= s->masters; k++)
        if (cluster_master(d, k) > s->last_founder) s->last_founder = cluster_master(d, k);
}

int cluster_dir_save(const struct cluster_dir *d, struct error *err)
{
    buf_auto struct buf text = BUF_INIT;
    const struct cluster_settings *s = &d->settings;
    for (size_t i = 0; i < SETTINGS; i++) {
        const char *member = (const char *)s + settings[i].offset;
        unsigned long long number = 0;
        if (i == ALWAYS_WRITTEN) passed_options_put_settings(&s->kept, &text);
        if (!settings[i].text_size) memcpy(&number, member, sizeof number);
        if (settings[i].text_size && (*member || i < ALWAYS_WRITTEN))
            buf_printf(&text, "%s=%s\n", settings[i].name, member);
        else if (number || i < ALWAYS_WRITTEN)
            buf_printf(&text, "%s=%llu\n", settings[i].name, number);
    }
    for (unsigned k = 1; k <= CLUSTER_MASTERS_MAX; k++)
        if (s->successors[k - 1]) buf_printf(&text, "m%u=%llu\n", k, s->successors[k - 1]);
    return files_replace(cluster_file(d, "cluster"), text.data, text.len, 0644, true, err);
}

int cluster_dir_open(struct cluster_dir *out, const char *path,
                     const struct cluster_settings *wanted, struct error *err)
{
    if (wanted) {
        int rc = files_make_dirs(path, err);
        if (rc) return rc;
    }
    *out = (struct cluster_dir){.path = realpath(path, NULL)};
    if (!out->path) return error_set(err, E_NOTFOUND, "%s does not exist", path);
    int rc = cluster_file_read(out, err);
    if (rc == E_NOTFOUND && wanted) {
        out->settings = *wanted;
        out->settings.pod_range = pod_range_choose(wanted->api_port);
        out->created = true;
        rc = cluster_create(out, err);
    } else if (rc == E_NOTFOUND) {
        mem_auto char *up = printable_command("logship up --dir %s", path);
        return error_set(err, rc, "%s has no cluster; '%s' creates one", path, up);
    }
    return rc;
}

struct fingerprint cluster_key_fingerprint(const char *dir, const char *cluster)
{
    mem_auto char *path = mem_printf("%s/seal.key", dir);
    struct seal_file f;
    if (seal_key_read(path, true, &f, NULL)) return (struct fingerprint){{0}};
    return fingerprint_of((struct str){(const char *)f.keys.keys[0], SEAL_KEY_BYTES}, cluster);
}
