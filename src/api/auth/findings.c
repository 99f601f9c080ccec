#include "api/auth/findings.h"

#include "base/mem.h"
#include "proto/log/access_record.h"

/* Names are unique, so their addresses identify them. */
struct user_findings {
    istr user;
    unsigned count;
};

static struct user_findings *user_of(struct findings *all, istr user)
{
    struct user_findings *u = map_get(&all->by_user, &user, sizeof user);
    if (u) return u;
    u = mem_new(struct user_findings);
    u->user = user;
    map_put(&all->by_user, &u->user, sizeof u->user, u);
    return u;
}

static void user_forget(struct findings *all, struct user_findings *u)
{
    if (u->count) return;
    map_del(&all->by_user, &u->user, sizeof u->user);
    mem_free(u);
}

struct finding *finding_known(const struct findings *all, struct str key)
{
    return map_get(&all->by_key, key.p, key.n);
}

static struct finding *finding_new(struct findings *all, struct user_findings *u, struct str key)
{
    struct finding *f = mem_new(struct finding);
    f->key = mem_strndup(key.p, key.n);
    f->user = u->user;
    u->count++;
    map_put(&all->by_key, f->key, strlen(f->key), f);
    return f;
}

static struct finding *finding_of_others(struct findings *all, struct user_findings *u,
                                         const char *others)
{
    mem_auto char *key = mem_printf("%.256s %s", u->user, others);
    struct finding *f = finding_known(all, str_of(key));
    if (f) return f;
    f = finding_new(all, u, str_of(key));
    f->is_others = true;
    return f;
}

struct finding *finding_of(struct findings *all, istr user, struct str key, const char *others)
{
    struct finding *f = finding_known(all, key);
    if (f) return f;
    struct user_findings *u = user_of(all, user);
    if (all->by_key.count >= FINDINGS_MAX)
        f = NULL;
    else if (u->count < FINDINGS_OF_USER_MAX)
        f = finding_new(all, u, key);
    else if (others)
        f = finding_of_others(all, u, others);
    if (!f) all->lost++;
    user_forget(all, u);
    return f;
}

void finding_drop(struct findings *all, struct finding *f)
{
    struct user_findings *u = user_of(all, f->user);
    u->count--;
    user_forget(all, u);
    map_del(&all->by_key, f->key, strlen(f->key));
    doc_unref(f->client);
    doc_unref(f->about);
    buf_free(&f->details);
    mem_free(f->key);
    mem_free(f);
}

struct finding *findings_next(const struct findings *all, size_t *i)
{
    return map_next(&all->by_key, i);
}

void findings_clear(struct findings *all)
{
    struct finding *f;
    for (size_t i = 0; (f = findings_next(all, &i));) finding_drop(all, f);
    map_free(&all->by_key);
    map_free(&all->by_user);
}

/* Its name is the id of the request, which is unique. */
struct command *audit_event_command(const struct request_id *request, struct doc *client,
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
