#include "api/auth/pending_events.h"

#include "base/mem.h"
#include "proto/log/access_record.h"

/* The event count of one user. User names are interned, so the pointer serves as the map key. */
struct user_pending_events {
    istr user;
    unsigned count;
};

static struct user_pending_events *user_of(struct pending_events *all, istr user)
{
    struct user_pending_events *u = map_get(&all->by_user, &user, sizeof user);
    if (u) return u;
    u = mem_new(struct user_pending_events);
    u->user = user;
    map_put(&all->by_user, &u->user, sizeof u->user, u);
    return u;
}

static void user_forget(struct pending_events *all, struct user_pending_events *u)
{
    if (u->count) return;
    map_del(&all->by_user, &u->user, sizeof u->user);
    mem_free(u);
}

struct pending_event *pending_event_known(const struct pending_events *all, struct str key)
{
    return map_get(&all->by_key, key.p, key.n);
}

static struct pending_event *pending_event_new(struct pending_events *all,
                                               struct user_pending_events *u, struct str key)
{
    struct pending_event *f = mem_new(struct pending_event);
    f->key = mem_strndup(key.p, key.n);
    f->user = u->user;
    u->count++;
    map_put(&all->by_key, f->key, strlen(f->key), f);
    return f;
}

static struct pending_event *pending_event_of_others(struct pending_events *all,
                                                     struct user_pending_events *u,
                                                     const char *others)
{
    mem_auto char *key = mem_printf("%.256s %s", u->user, others);
    struct pending_event *f = pending_event_known(all, str_of(key));
    if (f) return f;
    f = pending_event_new(all, u, str_of(key));
    f->is_others = true;
    return f;
}

struct pending_event *pending_event_of(struct pending_events *all, istr user, struct str key,
                                       const char *others)
{
    struct pending_event *f = pending_event_known(all, key);
    if (f) return f;
    struct user_pending_events *u = user_of(all, user);
    if (all->by_key.count >= PENDING_EVENTS_MAX)
        f = NULL;
    else if (u->count < PENDING_EVENTS_OF_USER_MAX)
        f = pending_event_new(all, u, key);
    else if (others)
        f = pending_event_of_others(all, u, others);
    if (!f) all->lost++;
    user_forget(all, u);
    return f;
}

void pending_event_drop(struct pending_events *all, struct pending_event *f)
{
    struct user_pending_events *u = user_of(all, f->user);
    u->count--;
    user_forget(all, u);
    map_del(&all->by_key, f->key, strlen(f->key));
    doc_unref(f->client);
    doc_unref(f->about);
    buf_free(&f->details);
    mem_free(f->key);
    mem_free(f);
}

struct pending_event *pending_events_next(const struct pending_events *all, size_t *i)
{
    return map_next(&all->by_key, i);
}

void pending_events_clear(struct pending_events *all)
{
    struct pending_event *f;
    for (size_t i = 0; (f = pending_events_next(all, &i));) pending_event_drop(all, f);
    map_free(&all->by_key);
    map_free(&all->by_user);
}

/* The Event is named after the request ID, which is unique. */
struct command *access_event_command(const struct request_id *request, struct doc *client,
                                     struct doc *body)
{
    char name[UID_TEXT + sizeof "audit."] = "audit.";
    struct uid id;
    memcpy(id.bytes, request->bytes, sizeof id.bytes);
    uid_text(&id, name + strlen(name));
    struct command *c = command_new(COMMAND_CREATE, kind_event, istr_of("kube-system"),
                                    str_of(name), istr_of(AUDIT_USER));
    c->body = body;
    c->client = doc_ref(client);
    c->request = *request;
    return c;
}
