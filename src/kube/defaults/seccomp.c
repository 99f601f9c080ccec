#include "kube/defaults/seccomp.h"

#include "base/mem.h"
#include "proto/record/record.h"

static const struct {
    /* Several annotation values can map to one type. The first is used for writing. */
    const char *annotation, *type;
} profiles[] = {
    {.annotation = "unconfined", .type = "Unconfined"},
    {.annotation = "runtime/default", .type = "RuntimeDefault"},
    {.annotation = "docker/default", .type = "RuntimeDefault"},
};
enum { PROFILE_COUNT = COUNT_OF(profiles) };

bool seccomp_from_annotation(struct str annotation, struct buf *profile)
{
    for (unsigned i = 0; i < PROFILE_COUNT; i++) {
        if (!str_is(annotation, profiles[i].annotation)) continue;
        record_write(profile, RECORD(FIELD_TEXT("type", profiles[i].type)));
        return true;
    }
    size_t head = strlen(SECCOMP_LOCAL_PREFIX);
    if (!str_starts(annotation, SECCOMP_LOCAL_PREFIX) || annotation.n == head) return false;
    struct str file = {annotation.p + head, annotation.n - head};
    record_write(profile,
                 RECORD(FIELD_TEXT("type", "Localhost"), FIELD_TEXT("localhostProfile", file)));
    return true;
}

bool seccomp_to_annotation(struct mp profile, struct buf *annotation)
{
    struct mp type = mp_get(profile, "type"), local = mp_get(profile, "localhostProfile");
    for (unsigned i = 0; i < PROFILE_COUNT; i++)
        if (mp_is(type, profiles[i].type)) {
            buf_puts(annotation, profiles[i].annotation);
            return true;
        }
    if (!mp_is(type, "Localhost") || !mp_str(local).n) return false;
    buf_puts(annotation, SECCOMP_LOCAL_PREFIX);
    buf_append(annotation, local.s.p, local.s.n);
    return true;
}

char *seccomp_container_annotation(const char *prefix, struct mp container)
{
    struct str name = mp_str(mp_get(container, "name"));
    return mem_printf("%s%.*s", prefix, STR_ARGS(name));
}
