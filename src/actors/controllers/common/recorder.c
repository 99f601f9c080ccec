#include "actors/controllers/common/recorder.h"

#include "actors/controllers/common/controller.h"
#include "base/digest.h"
#include "base/mem.h"
#include "base/rate_limit.h"
#include "base/utf8_cut.h"
#include "proto/object/object_fields.h"

#include <stdio.h>

enum { RECENT_SLOTS = 1024, REPEAT_MS = 600 * 1000, RATE_PER_S = 500, RATE_BURST = 2000 };

/* A recently recorded event, which is remembered so that a repetition increments its count. The slots form a cache, in
 * which another event that hashes to the same slot overwrites this one. */
struct recent_event {
    struct digest key; /* The digest of the object's UID, the reason and the message. */
    char *name;        /* The name of the Event object, or NULL if the slot is free. */
    istr ns;
    uint32_t count;
    int64_t first_s;
    uint64_t last_ms;
};

struct recorder {
    struct system *system;
    char *component;
    istr user;
    struct rate_limit rate;
    struct recent_event recent[RECENT_SLOTS];
};

struct recorder *recorder_new(struct system *s, const char *component, istr user)
{
    struct recorder *r = mem_new(struct recorder);
    r->system = s;
    r->component = mem_strdup(component);
    mem_auto char *name = mem_printf("system:%s", component);
    r->user = user ? user : istr_of(name);
    r->rate = rate_limit_full(RATE_PER_S, RATE_BURST);
    return r;
}

void recorder_free(struct recorder *r)
{
    if (!r) return;
    for (unsigned i = 0; i < RECENT_SLOTS; i++) mem_free(r->recent[i].name);
    mem_free(r->component);
    mem_free(r);
}

static struct str storage_version(struct mp definition)
{
    mp_each(it, mp_get(definition, "versions"))
        if (mp_bool(mp_get(it.value, "storage"), false)) return mp_str(mp_get(it.value, "name"));
    return STR("");
}

/* Appends the API version of the kind to `api_version` and returns the name of the kind. For a custom resource, both
 * have to be read from its CRD. */
static struct str describe_kind(struct world *w, const struct kind *kind, struct buf *api_version)
{
    if (!kind->custom) {
        buf_puts(api_version, kind->versions[0].api_version);
        return str_of(kind->kind);
    }
    const struct object *crd = world_get(w, kind_crd, NULL, str_of(kind->key));
    struct mp spec = doc_path(crd ? crd->body : NULL, "spec");
    buf_printf(api_version, "%s/%.*s", kind->group, STR_ARGS(storage_version(spec)));
    return mp_str(mp_path(spec, "names.kind"));
}

static struct doc *event_body(const struct recorder *r, const struct recent_event *recent,
                              const struct object *about, const char *type, const char *reason,
                              const char *message, int64_t now_s)
{
    buf_auto struct buf api_version = BUF_INIT;
    struct str kind = describe_kind(system_world(r->system), about->id->kind, &api_version);
    return RECORD_DOC(FIELD_MAP("metadata", FIELD_NONE),
                      FIELD_MAP("involvedObject", FIELD_TEXT("kind", kind),
                                OMIT_EMPTY(FIELD_TEXT("namespace", about->id->ns)),
                                FIELD_TEXT("name", object_name(about)),
                                FIELD_UID("uid", &about->id->uid),
                                FIELD_TEXT("apiVersion", buf_str(&api_version)),
                                FIELD_DIGITS("resourceVersion", about->revision)),
                      FIELD_TEXT("reason", reason), FIELD_TEXT("message", message),
                      FIELD_MAP("source", FIELD_TEXT("component", r->component)),
                      FIELD_TIME("firstTimestamp", recent->first_s),
                      FIELD_TIME("lastTimestamp", now_s), FIELD_INT("count", recent->count),
                      FIELD_TEXT("type", type), FIELD_TEXT("reportingComponent", r->component));
}

static struct digest event_key(const struct object *about, const char *reason, const char *message)
{
    struct digest_part parts[] = {{&about->id->uid, sizeof about->id->uid},
                                  {reason, strlen(reason) + 1},
                                  {message, strlen(message)}};
    return digest_of_parts(parts, 3);
}

/* Returns the cache slot for this event. The slot keeps its count if the event was recorded recently and its Event
 * object still exists. Otherwise the slot is reset and gets a new Event name. */
static struct recent_event *recent_slot(struct recorder *r, const struct object *about,
                                        const char *reason, const char *message, uint64_t now_ms)
{
    struct digest key = event_key(about, reason, message);
    struct recent_event *e = &r->recent[key.lane[0] % RECENT_SLOTS];
    if (e->name && digest_equal(&e->key, &key) && now_ms - e->last_ms < REPEAT_MS &&
        world_get(system_world(r->system), kind_event, e->ns, str_of(e->name)))
        return e;
    unsigned char random[8];
    uint64_t tag;
    struct host *host = system_host(r->system);
    host->random(host, random, sizeof random);
    memcpy(&tag, random, sizeof tag);
    mem_free(e->name);
    *e = (struct recent_event){.key = key, .first_s = controller_wall_s(r->system)};
    /* This is the maximum name length minus a dot and sixteen hex digits. */
    enum { BASE_MAX = 253 - 17 };
    int keep = about->id->name_len < BASE_MAX ? (int)about->id->name_len
                                              : (int)utf8_whole_length(about->id->name, BASE_MAX);
    e->name = mem_printf("%.*s.%016llx", keep, about->id->name, (unsigned long long)tag);
    e->ns = about->id->ns ? about->id->ns : istr_of("default");
    return e;
}

void recorder_event(struct recorder *r, const struct object *about, const char *type,
                    const char *reason, const char *format, ...)
{
    uint64_t now_ms = controller_now_ms(r->system);
    if (!system_leads(r->system) || !rate_limit_take(&r->rate, now_ms)) return;
    char message[1024];
    va_list args;
    va_start(args, format);
    vsnprintf(message, sizeof message, format, args);
    utf8_mend_end(message);
    va_end(args);
    struct recent_event *e = recent_slot(r, about, reason, message, now_ms);
    e->count++;
    e->last_ms = now_ms;
    struct command *c = command_new(e->count == 1 ? COMMAND_CREATE : COMMAND_UPDATE, kind_event,
                                    e->ns, str_of(e->name), r->user);
    c->cause = about->revision;
    c->body = event_body(r, e, about, type, reason, message, controller_wall_s(r->system));
    system_send(r->system, c);
}
