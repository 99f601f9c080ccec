/* Populates the service account token Secrets that users create, and deletes those whose ServiceAccount no longer
 * exists. With legacy behavior, it also generates a token Secret for every ServiceAccount and lists it in the account's
 * `secrets`. */
#include "actors/admission/issuers/account_tokens.h"
#include "actors/controllers/common/commands.h"
#include "actors/controllers/common/object_body.h"
#include "actors/controllers/common/reconciler.h"
#include "actors/controllers/common/sorted_index.h"
#include "actors/objects/world/legacy.h"
#include "base/mem.h"
#include "base/work.h"
#include "proto/object/object_fields.h"

#include <stdio.h>

enum { SIGNING_WORK = WORK_PER_MS }; /* The library that signs tokens counts no work. */

struct token_controller {
    struct reconciler reconciler;
    struct sorted_index by_account; /* The token Secrets by account_key. */
};

static struct sorted_index *tokens_of(struct reconciler *r)
{
    return &container_of(r, struct token_controller, reconciler)->by_account;
}

static char *account_key(istr ns, struct str account)
{
    return mem_printf("%s/%.*s", ns, STR_ARGS(account));
}

/* Returns the name of the ServiceAccount that a token Secret refers to. */
static struct str token_account(const struct object *secret)
{
    return mp_str(mp_get(doc_path(secret->body, "metadata.annotations"), TOKEN_ACCOUNT));
}

/* --- accounts --- */

static bool has_token(struct world *w, const struct object *account)
{
    struct mp secrets = doc_path(account->body, "secrets");
    mp_each(it, secrets) {
        struct object *o =
            world_get(w, kind_secret, account->id->ns, mp_str(mp_get(it.value, "name")));
        if (o && token_is_of(o, account)) return true;
    }
    return false;
}

/* Writes the name prefix of the account's generated token Secrets, such as "default-token-". */
static void token_prefix(const struct object *account, char *out, size_t size)
{
    enum { BASE_MAX = 180 };
    snprintf(out, size, "%.*s-token-", BASE_MAX, account->id->name);
}

static struct doc *token_body(const struct object *account)
{
    return RECORD_DOC(
        FIELD_MAP("metadata",
                  FIELD_MAP("annotations", FIELD_TEXT(TOKEN_ACCOUNT, object_name(account)),
                            FIELD_UID(TOKEN_ACCOUNT_ID, &account->id->uid))),
        FIELD_TEXT("type", TOKEN_TYPE));
}

/* Returns the account's body with `secret` added to its Secrets, and with generated Secrets that no longer exist
 * removed. */
static struct doc *account_with_secret(struct world *w, const struct object *account,
                                       const char *secret)
{
    char prefix[256];
    token_prefix(account, prefix, sizeof prefix);
    record_list_auto struct record_list list = {0};
    struct mp old = doc_path(account->body, "secrets");
    mp_each(it, old) {
        struct str name = mp_str(mp_get(it.value, "name"));
        if (str_starts(name, prefix) && !world_get(w, kind_secret, account->id->ns, name)) continue;
        record_list_add(&list, FIELD_VALUE(NULL, it.value));
    }
    record_list_add(&list, RECORD(FIELD_TEXT("name", secret)));
    return edit_field(account->body, FIELD_LIST("secrets", &list));
}

static void list_token(struct reconciler *r, struct work_item *item, const struct object *account,
                       const char *secret)
{
    struct command *update =
        command_on_version(COMMAND_UPDATE, account, r->queue.user, item->cause);
    update->body = account_with_secret(r->world, account, secret);
    work_item_send(item, update);
}

/* Returns the name of a token Secret that was already generated for the account, or NULL. A client that replaces the
 * account drops the Secret from its list. Generating a new one each time would accumulate tokens that never expire. */
static const char *find_generated_token(struct world *w, const struct object *account)
{
    char prefix[256];
    istr ns = account->id->ns;
    token_prefix(account, prefix, sizeof prefix);
    for (struct actor *a = world_after(w, kind_secret, ns, str_of(prefix));
         a && str_starts(actor_name(a), prefix); a = world_next(a, ns))
        if (!a->object->deleted_s && token_is_of(a->object, account) &&
            token_is_generated(doc_root(a->object->body)))
            return a->object->id->name;
    return NULL;
}

/* Creates a token Secret and adds it to the account, both in one log entry. If the creation is rejected, the account
 * lists a Secret that does not exist until the work item is retried. */
static void create_token(struct reconciler *r, struct work_item *item, const struct object *account)
{
    const struct token_issuer *issuer = system_token_issuer(r->system);
    char prefix[256], name[264];
    token_prefix(account, prefix, sizeof prefix);
    body_generate_name(r->system, str_of(prefix), name, sizeof name);
    struct doc *plain = token_body(account);
    work_add(SIGNING_WORK);
    struct doc *body = issuer->issue(issuer, account, str_of(name), plain);
    doc_unref(plain);
    work_item_send(item, work_item_create(item, kind_secret, account->id->ns, str_of(name), body));
    list_token(r, item, account, name);
}

/* Queues the token Secrets of a ServiceAccount that does not exist, so that they are deleted. */
static void add_tokens_of(struct reconciler *r, const struct work_item *item)
{
    mem_auto char *key = account_key(item->ns, work_item_name(item));
    sorted_index_queue(tokens_of(r), str_of(key), &r->queue, item->cause);
}

static bool namespace_lasts(struct world *w, istr ns)
{
    const struct object *o = world_get(w, kind_namespace, NULL, istr_str(ns));
    return o && !o->deleted_s;
}

static void reconcile_account(struct reconciler *r, struct work_item *item)
{
    const struct object *account =
        world_get(r->world, kind_serviceaccount, item->ns, work_item_name(item));
    if (!account) add_tokens_of(r, item);
    if (!account || account->deleted_s || !namespace_lasts(r->world, item->ns)) return;
    if (!legacy_behavior_is_enabled(legacy_holder(r->world)) || has_token(r->world, account))
        return;
    const char *generated = find_generated_token(r->world, account);
    if (generated)
        list_token(r, item, account, generated);
    else
        create_token(r, item, account);
}

/* --- tokens --- */

static bool is_filled(const struct object *secret)
{
    struct mp root = doc_root(secret->body);
    return mp_get(root, "sealed").type != MP_END || mp_get(root, "data").count > 0;
}

static void fill_token(struct reconciler *r, struct work_item *item, const struct object *account,
                       const struct object *secret)
{
    const struct token_issuer *issuer = system_token_issuer(r->system);
    struct mp old = doc_path(secret->body, "metadata.annotations");
    struct record_field annotations =
        FIELD_EDIT("metadata.annotations", old, FIELD_UID(TOKEN_ACCOUNT_ID, &account->id->uid));
    bool named = mp_get(old, TOKEN_ACCOUNT_ID).type != MP_END;
    struct doc *plain = named ? doc_ref(secret->body) : edit_field(secret->body, annotations);
    work_add(SIGNING_WORK);
    struct doc *body = issuer->issue(issuer, account, object_name(secret), plain);
    doc_unref(plain);
    if (!body) return;
    struct command *update = command_on_version(COMMAND_UPDATE, secret, r->queue.user, item->cause);
    update->body = body;
    work_item_send(item, update);
}

static void reconcile_token(struct reconciler *r, struct work_item *item)
{
    const struct token_issuer *issuer = system_token_issuer(r->system);
    struct object *secret = world_get(r->world, kind_secret, item->ns, work_item_name(item));
    if (!secret || secret->deleted_s || !token_is_secret(secret)) return;
    struct mp named = mp_get(doc_path(secret->body, "metadata.annotations"), TOKEN_ACCOUNT_ID);
    const struct object *account =
        world_get(r->world, kind_serviceaccount, item->ns, token_account(secret));
    if (!account || (named.type != MP_END && !token_is_of(secret, account)))
        work_item_send(item, command_on(COMMAND_DELETE, secret, r->queue.user, item->cause));
    else if (named.type == MP_END || !is_filled(secret) ||
             (issuer->is_outdated && issuer->is_outdated(issuer, secret)))
        fill_token(r, item, account, secret);
}

/* --- the reconciler --- */

static void index_token(struct reconciler *r, const struct object *o, int sign)
{
    if (!token_is_secret(o)) return;
    mem_auto char *key = account_key(o->id->ns, token_account(o));
    sorted_index_update(tokens_of(r), r->world, str_of(key), o, sign);
}

static void token_clear(struct reconciler *r)
{
    sorted_index_clear(tokens_of(r));
}

static void token_changed(struct reconciler *r, const struct change *change)
{
    const struct object *any = change_object(change);
    const struct kind *kind = any->id->kind;
    if (!system_token_issuer(r->system)) return;
    index_token(r, change->before, -1);
    index_token(r, change->after, 1);
    if (legacy_is_changed_by(change)) work_queue_add_all(&r->queue, kind_serviceaccount);
    if (kind != kind_serviceaccount && !token_is_secret(any)) return;
    work_queue_add(&r->queue, kind, any->id->ns, object_name(any), change->revision);
    struct str account = kind == kind_secret ? token_account(any) : (struct str){0};
    if (account.n)
        work_queue_add(&r->queue, kind_serviceaccount, any->id->ns, account, change->revision);
}

static void queue_if_token(struct work_queue *q, const struct object *secret, uint64_t cause)
{
    if (token_is_secret(secret))
        work_queue_add(q, kind_secret, secret->id->ns, object_name(secret), cause);
}

static void token_add_all(struct reconciler *r)
{
    if (!system_token_issuer(r->system)) return;
    work_queue_add_all(&r->queue, kind_serviceaccount);
    work_queue_scan(&r->queue, kind_secret, NULL, queue_if_token, 0);
}

static void token_reconcile(struct reconciler *r, struct work_item *item)
{
    if (item->kind == kind_serviceaccount)
        reconcile_account(r, item);
    else
        reconcile_token(r, item);
}

static const struct reconciler_type token_type = {
    .name = "tokens",
    .user = "system:serviceaccount:kube-system:tokens-controller",
    .size = sizeof(struct token_controller),
    .takes = "secrets",
    .free = token_clear,
    .restored = token_clear,
    .changed = token_changed,
    .add_all = token_add_all,
    .reconcile = token_reconcile};
const struct controller serviceaccount_token_controller = {.duties = {"serviceaccount-token"},
                                                           .reconciler = &token_type};
