#include "history/query/trail/trail_steps.h"

#include "base/mem.h"
#include "history/query/trail/recorded_access.h"
#include "history/replay/event_line.h"
#include "net/tls/tls.h"
#include "proto/codec/base64.h"
#include "proto/log/recording.h"
#include "proto/object/condition.h"

#define ACCOUNT_PREFIX "system:serviceaccount:"

/* The author and time of an action that may become a step. */
struct user_action {
    struct tie tie;
    char *by; /* The author, for example "admin as carol". */
    uint64_t revision;
    int64_t time_ms;
};

/* A CertificateSigningRequest or a service account that may lead to a step later. */
struct noted_object {
    char *name;
    struct user_action made, approved;
};

/* --- ties --- */

static char *secret_credential(struct str ns, struct str name)
{
    return mem_printf("Secret=%.*s/%.*s", STR_ARGS(ns), STR_ARGS(name));
}

static struct trail_step *step_at(const struct trail_steps *t, struct str credential,
                                  uint64_t revision)
{
    struct trail_step *s = map_get(&t->by_credential, credential.p, credential.n);
    if (!str_starts(credential, "Secret=")) return s; /* Only Secret names can be reused. */
    while (s && s->revision > revision) s = s->earlier;
    return s && (!s->until || revision < s->until) ? s : NULL;
}

static struct trail_step *step_of_caller(const struct trail_steps *t, struct str user,
                                         struct str credential, uint64_t revision)
{
    if (!credential.n) return NULL;
    if (!str_starts(credential, "Secret=") || !str_starts(user, ACCOUNT_PREFIX))
        return step_at(t, credential, revision);
    size_t account = strlen(ACCOUNT_PREFIX), secret = strlen("Secret=");
    struct str rest = {user.p + account, user.n - account}, ns;
    str_split(&rest, ':', &ns);
    mem_auto char *key =
        secret_credential(ns, (struct str){credential.p + secret, credential.n - secret});
    return step_at(t, str_of(key), revision);
}

struct str trail_authenticated(const struct txn *txn, struct mp caller)
{
    struct str user = mp_str(mp_get(caller, "user"));
    return user.n ? user : txn->user;
}

struct tie trail_tie(const struct trail_steps *t, const struct txn *txn, struct mp caller,
                     uint64_t revision)
{
    struct str user = trail_authenticated(txn, caller);
    struct trail_step *s = step_of_caller(t, user, mp_str(mp_get(caller, "credential")), revision);
    if (!s) s = t->items[0];
    if (!str_is(user, s->user)) return (struct tie){0};
    return (struct tie){s, s->certain && (!s->shared || revision < s->shared)};
}

/* `acting` is the user whose permissions applied. The caller frees `by` in the result. */
static struct user_action user_action_of(const struct trail_steps *t, const struct past_event *e,
                                         struct mp caller, struct str acting)
{
    struct str user = trail_authenticated(&e->txn, caller);
    char *by = str_eq(user, acting) ? mem_strndup(user.p, user.n)
                                    : mem_printf("%.*s as %.*s", STR_ARGS(user), STR_ARGS(acting));
    return (struct user_action){trail_tie(t, &e->txn, caller, e->revision), by, e->revision,
                                e->time_ms};
}

/* --- steps --- */

static void step_free(struct trail_step *s)
{
    mem_free(s->credential);
    mem_free(s->user);
    mem_free(s->evidence);
    mem_free(s->ns);
    mem_free(s->name);
    mem_free(s);
}

/* Adds a step and takes ownership of its strings. step.certain says whether this step is certain on its own, regardless
 * of the steps before it. */
static void step_add(struct trail_steps *t, struct trail_step step, const struct user_action *d,
                     struct str ns, struct str name)
{
    struct trail_step *s = mem_copy(&step, sizeof step);
    if (t->count == TRAIL_STEPS_MAX) {
        t->left_out++;
        step_free(s);
        return;
    }
    s->number = (unsigned)t->count + 1;
    s->from = d->tie;
    if (d->tie.step) s->certain &= d->tie.certain;
    s->revision = d->revision;
    s->time_ms = d->time_ms;
    s->ns = mem_strndup(ns.p, ns.n);
    s->name = mem_strndup(name.p, name.n);
    s->earlier = map_put(&t->by_credential, s->credential, strlen(s->credential), s);
    // NOLINTNEXTLINE(bugprone-sizeof-expression)
    mem_grow(t->items, t->count, t->cap, 16);
    t->items[t->count++] = s;
}

void trail_steps_init(struct trail_steps *t, struct str user)
{
    const struct trail_step own = {
        .type = STEP_OWN_NAME,
        .certain = true,
        .credential = mem_strdup(""),
        .user = mem_strndup(user.p, user.n),
        .evidence =
            mem_printf("%s as %.*s", user_is_unidentified(user) ? "recorded" : "authenticated",
                       STR_ARGS(user))};
    step_add(t, own, &(struct user_action){0}, (struct str){0}, (struct str){0});
}

static void noted_free(struct noted_object *n)
{
    if (!n) return;
    mem_free(n->name);
    mem_free(n->made.by);
    mem_free(n->approved.by);
    mem_free(n);
}

/* Takes ownership of `made`. */
static void noted_add(struct map *all, struct str name, struct user_action made)
{
    struct noted_object *n = mem_new(struct noted_object);
    *n = (struct noted_object){.name = mem_strndup(name.p, name.n), .made = made};
    map_put(all, n->name, name.n, n);
}

void trail_steps_free(struct trail_steps *t)
{
    struct noted_object *n;
    for (size_t i = 0; i < t->count; i++) step_free(t->items[i]);
    for (size_t i = 0; (n = map_next(&t->requests, &i));) noted_free(n);
    for (size_t i = 0; (n = map_next(&t->accounts, &i));) noted_free(n);
    mem_free(t->items);
    map_free(&t->by_credential);
    map_free(&t->requests);
    map_free(&t->accounts);
}

static char *account_user(struct str ns, struct str name)
{
    return mem_printf(ACCOUNT_PREFIX "%.*s:%.*s", STR_ARGS(ns), STR_ARGS(name));
}

/* Returns whether nobody had the user's name before this revision, and if so records the revision. */
static bool name_is_new(struct trail_steps *t, uint64_t revision)
{
    bool new = !t->named_since || t->named_since > revision;
    if (new) t->named_since = revision;
    return new;
}

/* --- requested tokens --- */

/* `known` means that the audit record says who requested this particular token. */
static void take_token(struct trail_steps *t, const struct user_action *d, struct str ns,
                       struct str name, struct str id, bool known)
{
    mem_auto char *user = account_user(ns, name);
    // NOLINTNEXTLINE(clang-analyzer-core.NullDereference): a trail always has its first step
    bool lent = !d->tie.step && known && strcmp(user, t->items[0]->user) == 0;
    if (!d->tie.step && !lent) return;
    const struct trail_step s = {
        .type = lent ? STEP_NAME_LENT : STEP_TOKEN,
        .certain = known && !lent,
        .kind = kind_serviceaccount,
        .credential = mem_printf("JTI=%.*s", STR_ARGS(id)),
        .user = mem_strdup(user),
        .evidence = mem_printf("%s %s the token JTI=%.*s of the service account %.*s/%.*s", d->by,
                               known ? "requested" : "may have requested", STR_ARGS(id),
                               STR_ARGS(ns), STR_ARGS(name))};
    step_add(t, s, d, ns, name);
}

/* Older versions wrote one Event for several tokens, with the caller of only the last one: "carol got tokens of the
 * service account shop/ci: JTI=a, b". */
static void take_shared_record(struct trail_steps *t, const struct user_action *d,
                               const struct past_event *e)
{
    static const char words[] = " got tokens of the service account ";
    struct str text = mp_str(doc_path(e->event.body, "message")), ns, name, id;
    const char *at = text.n ? memmem(text.p, text.n, words, strlen(words)) : NULL;
    char last[UID_TEXT];
    if (!at || !d->tie.step) return;
    text = (struct str){at + strlen(words), text.n - (size_t)(at - text.p) - strlen(words)};
    if (!str_split(&text, '/', &ns) || !str_split(&text, ':', &name)) return;
    request_audit_id(&e->txn.request, last);
    take_token(t, d, ns, name, str_of(last), true);
    while (str_split(&text, ',', &id)) {
        if (id.n < UID_TEXT - 1) continue;
        id = (struct str){id.p + id.n - (UID_TEXT - 1), UID_TEXT - 1};
        if (!str_is(id, last)) take_token(t, d, ns, name, id, false);
    }
}

/* --- token Secrets --- */

/* Returns the name of the Secret's service account, or an empty string if it is not a token Secret. */
static struct str account_of_secret(const struct doc *body)
{
    if (!mp_is(doc_path(body, "type"), "kubernetes.io/service-account-token"))
        return (struct str){0};
    return mp_str(
        mp_get(doc_path(body, "metadata.annotations"), "kubernetes.io/service-account.name"));
}

static void add_secret_step(struct trail_steps *t, const struct user_action *d, enum step_type type,
                            bool certain, struct str ns, struct str name, struct str account)
{
    const char *words = type == STEP_SECRET_MADE   ? "created"
                        : type == STEP_SECRET_READ ? "read"
                                                   : "created the account that got";
    const struct trail_step s = {
        .type = type,
        .certain = certain,
        .kind = kind_secret,
        .credential = secret_credential(ns, name),
        .user = account_user(ns, account),
        .evidence = mem_printf("%s %s the token Secret %.*s/%.*s%s", d->by, words, STR_ARGS(ns),
                               STR_ARGS(name), certain ? "" : ", which others may hold too")};
    step_add(t, s, d, ns, name);
}

static void take_secret(struct trail_steps *t, const struct past_event *e, struct mp caller)
{
    struct str ns = e->event.ns, name = e->event.name, account = account_of_secret(e->event.body);
    mem_auto char *key = secret_credential(ns, name);
    struct trail_step *before = step_at(t, str_of(key), e->revision);
    if (before) before->until = e->revision;
    if (!account.n) return;
    mem_auto char *user = account_user(ns, account);
    const struct noted_object *made = map_get(&t->accounts, user, strlen(user));
    struct user_action d = user_action_of(t, e, caller, e->txn.user);
    if (d.tie.step)
        add_secret_step(t, &d, STEP_SECRET_MADE, true, ns, name, account);
    else if (made && e->txn.cause)
        add_secret_step(t, &made->made, STEP_ACCOUNT_MADE, false, ns, name, account);
    mem_free(d.by);
}

static void take_account(struct trail_steps *t, const struct past_event *e, struct mp caller)
{
    mem_auto char *user = account_user(e->event.ns, e->event.name);
    struct user_action d = user_action_of(t, e, caller, e->txn.user);
    noted_free(map_del(&t->accounts, user, strlen(user)));
    if (d.tie.step && t->accounts.count < TRAIL_STEPS_MAX)
        noted_add(&t->accounts, str_of(user), d);
    else
        mem_free(d.by);
}

/* Handles a recorded read of a Secret. If a credential of the trail read a token Secret, this adds a step, which is
 * certain only if the user created the service account and nobody else has read the token. A read by someone else marks
 * an existing step as shared. */
static void take_secret_read(struct trail_steps *t, const struct user_action *d,
                             const struct access_record *a)
{
    if (a->names_only || !a->name.n || !a->ns.n) return;
    mem_auto char *key = secret_credential(a->ns, a->name);
    struct trail_step *known = step_at(t, str_of(key), d->revision);
    if (known && !d->tie.step && !known->shared) known->shared = d->revision;
    if (!d->tie.step || (known && known->type != STEP_ACCOUNT_MADE)) return;
    struct object *secret = t->secret_at(t->ctx, a->ns, a->name, d->revision);
    struct str account = secret ? account_of_secret(secret->body) : (struct str){0};
    bool alone = known && known->from.certain && !known->shared;
    if (account.n) add_secret_step(t, d, STEP_SECRET_READ, alone, a->ns, a->name, account);
    object_unref(secret);
}

static void take_record(struct trail_steps *t, const struct past_event *e, struct mp caller)
{
    struct recorded_accesses it = {.body = doc_root(e->event.body)};
    const struct access_record *a = &it.access;
    struct user_action d =
        user_action_of(t, e, caller, mp_str(mp_path(it.body, "involvedObject.name")));
    char id[UID_TEXT];
    request_audit_id(&e->txn.request, id);
    if (d.tie.step == t->items[0]) name_is_new(t, e->revision);
    if (mp_is(mp_get(it.body, "reason"), access_reason(ACCESS_TOKEN)) &&
        mp_get(it.body, "related").type == MP_END)
        take_shared_record(t, &d, e);
    while (recorded_accesses_next(&it)) {
        if (a->type == ACCESS_TOKEN) take_token(t, &d, a->ns, a->name, str_of(id), true);
        if (a->type == ACCESS_SECRET_READ && !str_is(a->verb, ACCESS_PAST))
            take_secret_read(t, &d, a);
    }
    mem_free(d.by);
}

/* --- certificates --- */

/* `signer` is the client that wrote the certificate into the request, or empty if the masters did. A client could have
 * copied any certificate there, so its word is not proof. */
static void take_certificate(struct trail_steps *t, const struct noted_object *r,
                             const struct tls_peer *holder, struct str signer)
{
    bool requested = r->made.tie.step, approved = r->approved.tie.step;
    bool named = strcmp(holder->common_name, t->items[0]->user) == 0;
    mem_auto char *credential = mem_printf("X509SHA256=%s", holder->fingerprint);
    if ((!requested && !approved && (!named || signer.n)) || step_at(t, str_of(credential), 0))
        return;
    bool first = named && !requested && !approved && name_is_new(t, r->made.revision);
    buf_auto struct buf evidence = BUF_INIT;
    buf_printf(&evidence, "%s requested the certificate %.12s for %s (csr/%s)", r->made.by,
               holder->fingerprint, holder->common_name, r->name);
    if (r->approved.by) buf_printf(&evidence, ", %s approved it", r->approved.by);
    if (signer.n) buf_printf(&evidence, ", %.*s claims to have issued it", STR_ARGS(signer));
    if (first) buf_puts(&evidence, "; it is the first certificate with this user name");
    const struct trail_step s = {.type = requested  ? STEP_CERTIFICATE
                                         : approved ? STEP_APPROVAL
                                         : first    ? STEP_FIRST_CERTIFICATE
                                                    : STEP_NAME_LENT,
                                 .certain = first || (requested && !signer.n),
                                 .kind = kind_csr,
                                 .credential = mem_strdup(credential),
                                 .user = mem_strdup(holder->common_name),
                                 .evidence = buf_detach(&evidence)};
    step_add(t, s, !requested && approved ? &r->approved : &r->made, (struct str){0},
             str_of(r->name));
}

static bool says_approved(const struct doc *status)
{
    return doc_condition(status, "Approved").type != MP_END;
}

static void take_request(struct trail_steps *t, const struct past_event *e, struct mp caller)
{
    struct str name = e->event.name;
    if (e->event.type == EVENT_CREATED || e->event.type == EVENT_REMOVED)
        noted_free(map_del(&t->requests, name.p, name.n));
    if (e->event.type == EVENT_CREATED)
        noted_add(&t->requests, name, user_action_of(t, e, caller, e->txn.user));
    struct noted_object *r = map_get(&t->requests, name.p, name.n);
    if (!r || !e->event.status) return;
    if (!r->approved.by && says_approved(e->event.status))
        r->approved = user_action_of(t, e, caller, e->txn.user);
    buf_auto struct buf pem = BUF_INIT;
    struct tls_peer holder = {0};
    if (!base64_decode(mp_str(doc_path(e->event.status, "certificate")), &pem) || !pem.len) return;
    if (!tls_peer_of_pem(buf_str(&pem), &holder, NULL))
        take_certificate(t, r, &holder, mp_str(mp_get(caller, "user")));
    tls_peer_clear(&holder);
    noted_free(map_del(&t->requests, name.p, name.n));
}

/* --- entry points --- */

bool trail_steps_want(const struct txn *txn, const struct event *e)
{
    bool made =
        e->type == EVENT_CREATED && (e->kind == kind_secret || e->kind == kind_serviceaccount);
    return made || e->kind == kind_csr || is_audit_event(txn, e);
}

void trail_steps_take(struct trail_steps *t, const struct past_event *e, struct mp caller)
{
    if (e->event.kind == kind_csr)
        take_request(t, e, caller);
    else if (e->event.kind == kind_secret)
        take_secret(t, e, caller);
    else if (e->event.kind == kind_serviceaccount)
        take_account(t, e, caller);
    else
        take_record(t, e, caller);
}
