/* Defaults of pods and pod templates that are computed from other fields. */
#include "proto/object/pod_resources.h"
#include "proto/record/record.h"
#include "proto/scalar/quantity.h"
#include "proto/schema/schema_tables.h"

#include <ctype.h>

/* Returns whether the scope is the spec of a Pod, as opposed to the spec of a pod template. */
static bool is_in_pod(const struct default_scope *spec)
{
    return spec && spec->outer && !strcmp(spec->type->name, "core.v1.PodSpec") &&
           !strcmp(spec->outer->type->name, "core.v1.Pod");
}

/* Returns the tag of an image reference. If it has no tag, the result is "latest", or empty if it has a digest. */
static struct str image_tag(struct str image)
{
    const char *digest = image.n ? memchr(image.p, '@', image.n) : NULL;
    size_t end = digest ? (size_t)(digest - image.p) : image.n;
    struct str tag = {0};
    for (size_t i = 0; i < end; i++) {
        if (image.p[i] == '/') tag = (struct str){0};
        if (image.p[i] == ':') tag = (struct str){image.p + i + 1, end - i - 1};
    }
    return tag.n || digest ? tag : STR("latest");
}

/* A string of 64 hexadecimal digits is the ID of a local image, and is not a valid image name in any registry. */
static bool image_is_id(struct str image)
{
    enum { ID_DIGITS = 64 };
    size_t digits = 0;
    while (digits < image.n && isxdigit((unsigned char)image.p[digits])) digits++;
    return image.n == ID_DIGITS && digits == ID_DIGITS;
}

/* Returns whether Kubernetes would fail to parse the image reference, and therefore find no tag in it. An example is a
 * placeholder that a webhook is meant to replace. */
static bool image_is_malformed(struct str image)
{
    const char *slash = memchr(image.p, '/', image.n);
    bool is_in_path = !slash;
    for (const char *p = image.p; p < image.p + image.n; p++) {
        if (*p == '/') is_in_path = true;
        if (*p == ':' && (!slash || p > slash)) is_in_path = false;
        if (is_in_path && isupper((unsigned char)*p)) return true;
        if (!isalnum((unsigned char)*p) && !strchr("._-/:@[]+", *p)) return true;
    }
    return image_is_id(image);
}

static bool put_pull_policy(struct str image, struct buf *out)
{
    bool latest = image.n && str_is(image_tag(image), "latest") && !image_is_malformed(image);
    mp_put_z(out, latest ? "Always" : "IfNotPresent");
    return true;
}

default_fn default_image_pull_policy;
bool default_image_pull_policy(const struct default_scope *at, struct mp given, struct buf *out)
{
    (void)given;
    return put_pull_policy(mp_str(mp_get(at->object, "image")), out);
}

default_fn default_image_volume_pull_policy;
bool default_image_volume_pull_policy(const struct default_scope *at, struct mp given,
                                      struct buf *out)
{
    (void)given;
    return put_pull_policy(mp_str(mp_get(at->object, "reference")), out);
}

default_fn default_host_port;
bool default_host_port(const struct default_scope *at, struct mp given, struct buf *out)
{
    (void)given;
    const struct default_scope *spec = at->outer ? at->outer->outer : NULL;
    struct mp port = mp_get(at->object, "containerPort");
    if (!spec || !(at->is_legacy || is_in_pod(spec))) return false;
    if (!mp_bool(mp_get(spec->object, "hostNetwork"), false) || port.type != MP_INT) return false;
    mp_put(out, port);
    return true;
}

default_fn default_service_links;
bool default_service_links(const struct default_scope *at, struct mp given, struct buf *out)
{
    (void)given;
    if (!is_in_pod(at)) return false;
    mp_put_bool(out, true);
    return true;
}

/* A negative grace period becomes one second in a Pod. A template keeps it, because a change would start a rollout. */
default_fn default_grace_period;
bool default_grace_period(const struct default_scope *at, struct mp given, struct buf *out)
{
    enum { DEFAULT_S = 30 };
    if (given.type == MP_END)
        mp_put_int(out, DEFAULT_S);
    else if (mp_i64(given, 0) < 0 && is_in_pod(at))
        mp_put_int(out, 1);
    else
        mp_put(out, given);
    return true;
}

/* serviceAccount is the deprecated name of serviceAccountName. Both fields get the same value, and serviceAccountName
 * wins if both are set. */
default_fn default_service_account;
bool default_service_account(const struct default_scope *at, struct mp given, struct buf *out)
{
    (void)given;
    struct str name = mp_str(mp_get(at->object, "serviceAccountName"));
    if (!name.n) name = mp_str(mp_get(at->object, "serviceAccount"));
    if (!name.n) return false;
    mp_put_str(out, name);
    return true;
}

/* Returns the sum of the containers' requests for CPU or memory. The result is empty for other resources, and if
 * `given`, the pod-level requests, already includes the resource. */
static struct amount requested_below(const struct default_scope *spec, struct mp given,
                                     struct str resource)
{
    bool summed = str_is(resource, "cpu") || str_is(resource, "memory");
    if (!summed || mp_get_str(given, resource).type != MP_END) return (struct amount){0};
    return amount_of_containers(spec->object, "requests", resource);
}

static void list_requested_below(const struct default_scope *spec, struct mp given,
                                 struct record_list *out)
{
    static const char *const resources[] = {"cpu", "memory"};
    for (unsigned i = 0; i < 2; i++) {
        struct amount sum = requested_below(spec, given, str_of(resources[i]));
        buf_auto struct buf text = BUF_INIT;
        if (!sum.given) continue;
        quantity_format_like(sum.milli, sum.like, &text);
        record_list_add_pair(out, str_of(resources[i]), FIELD_TEXT(NULL, &text));
    }
}

/* In a Pod, the request for a resource defaults to its limit. For pod-level resources (spec.resources), the sum of the
 * containers' requests takes precedence over the limit. */
default_fn default_requests;
bool default_requests(const struct default_scope *at, struct mp given, struct buf *out)
{
    struct mp limits = mp_get(at->object, "limits");
    const struct default_scope *whole = is_in_pod(at->outer) ? at->outer : NULL;
    const struct default_scope *spec = whole || !at->outer ? whole : at->outer->outer;
    if (!is_in_pod(spec) || limits.type != MP_MAP) {
        if (given.type == MP_END) return false;
        mp_put(out, given);
        return true;
    }
    record_list_auto struct record_list below = {0}, of_limits = {0};
    if (whole && limits.count) list_requested_below(whole, given, &below);
    mp_each(it, limits) {
        if (mp_get_str(given, it.key).type != MP_END) continue;
        if (whole && requested_below(whole, given, it.key).given) continue;
        record_list_add_pair(&of_limits, it.key, FIELD_VALUE(NULL, it.value));
    }
    record_write(out, RECORD(FIELD_PAIRS(&below), FIELD_ITEMS_OF(given), FIELD_PAIRS(&of_limits)));
    return true;
}

/* A volume without a source is an emptyDir. */
default_fn default_volume_source;
bool default_volume_source(const struct default_scope *at, struct mp given, struct buf *out)
{
    (void)given;
    mp_each(it, at->object)
        if (!str_is(it.key, "name")) return false;
    record_write(out, RECORD(FIELD_NONE));
    return true;
}

/* Kubernetes still accepts the oldest name of spec.nodeName, which nodes do not know. */
default_fn default_field_path;
bool default_field_path(const struct default_scope *at, struct mp given, struct buf *out)
{
    (void)at;
    if (mp_is(given, "spec.host"))
        mp_put_z(out, "spec.nodeName");
    else if (given.type != MP_END)
        mp_put(out, given);
    return given.type != MP_END;
}
