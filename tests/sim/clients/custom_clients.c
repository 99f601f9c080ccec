/* Clients of a custom resource, in a third of the runs; in half of those it is cluster-scoped. They
 * create and delete its definition, and objects that match the schema or violate it, some with
 * finalizers. Lists are compared with the log. Two of them also own fields of one config map by
 * server-side apply. Rules for all objects are checked in checks/; here is only what an answer
 * alone can show. */
#include "clients/api_client.h"

enum { OBJECTS = 5 };

#define DEFINITIONS "/apis/apiextensions.k8s.io/v1/customresourcedefinitions"

struct custom_client {
    struct api_client client;
    unsigned number;
    const char *widgets; /* the path of the collection */
    bool namespaced, against, listing, applies, began, done;
    unsigned closed; /* at the end: number of objects that are released */
    uint64_t value;  /* the last one that it applied */
};

struct custom_clients {
    struct custom_client clients[2];
};

static const char json[] = "application/json", merge[] = "application/merge-patch+json";

/* The argument of this format is the scope. */
static const char definition[] =
    "{\"metadata\":{\"name\":\"widgets.sim.example\"},\"spec\":{\"group\":\"sim.example\","
    "\"scope\":\"%s\",\"names\":{\"plural\":\"widgets\",\"kind\":\"Widget\"},\"versions\":"
    "[{\"name\":\"v1\",\"served\":true,\"storage\":true,\"subresources\":{\"status\":{}},"
    "\"schema\":{\"openAPIV3Schema\":{\"type\":\"object\",\"properties\":{\"spec\":{\"type\":"
    "\"object\",\"properties\":{\"size\":{\"type\":\"integer\",\"minimum\":0,\"default\":7},\"v\":"
    "{\"type\":\"string\"}}},\"status\":{\"type\":\"object\",\"properties\":{\"seen\":{\"type\":"
    "\"integer\"}}}}}}}]}}";

static void custom_client_next(void *arg);

/* Defaults are set, and fields outside the schema are pruned. */
static void custom_client_check_widget(struct custom_client *c, struct mp doc)
{
    struct sim *s = c->client.sim;
    struct mp size = mp_path(doc, "spec.size");
    if (lie_now(s, LIE_CUSTOM_BARE)) size.type = MP_END;
    if (mp_i64(size, -1) < 0)
        sim_fail(s, "%s: a custom object has no size, or a wrong one, at revision %llu",
                 c->client.name, (unsigned long long)answer_revision(doc));
    if (mp_path(doc, "spec.other").type != MP_END)
        sim_fail(s, "%s: a field outside the schema was kept", c->client.name);
}

static void custom_client_check_applied(struct custom_client *c, struct mp doc)
{
    struct sim *s = c->client.sim;
    uint64_t n = 0;
    mem_auto char *path = mem_printf("data.by%u", c->number);
    str_to_u64(mp_str(mp_path(doc, path)), &n);
    if (lie_now(s, LIE_APPLY_OTHER)) n++;
    if (n != c->value)
        sim_fail(s, "%s: applied %llu, and the answer of revision %llu has %llu", c->client.name,
                 (unsigned long long)c->value, (unsigned long long)answer_revision(doc),
                 (unsigned long long)n);
    mem_auto char *gone = mem_printf("data.was%u", c->number);
    if (c->value % 2 && mp_path(doc, gone).type != MP_END)
        sim_fail(s, "%s: a field that it no longer applies is still there", c->client.name);
}

static void custom_client_check_list(struct custom_client *c, struct mp doc)
{
    uint64_t revision = 0;
    str_to_u64(mp_str(mp_path(doc, "metadata.resourceVersion")), &revision);
    object_history_check_list(c->client.sim, kind_by_key(STR("widgets.sim.example")),
                              c->namespaced ? istr_of("default") : NULL, revision,
                              mp_path(doc, "items"), c->client.name);
    c->client.sim->api_clients->lists_checked++;
}

static void custom_client_answered(void *arg, const struct api_answer *a)
{
    struct custom_client *c = arg;
    struct sim *s = c->client.sim;
    bool well = a->http == 200 || a->http == 201;
    struct str message = mp_str(mp_get(a->doc, "message"));
    sim_log(s, "%s: %d %.*s", c->client.name, a->http, (int)message.n, message.n ? message.p : "");
    if (a->http == 400 || a->http == 406 || a->http == 415)
        sim_fail(s, "%s: answer %d: %.*s", c->client.name, a->http, (int)message.n,
                 message.n ? message.p : "");
    if (c->against && (well || lie_now(s, LIE_CUSTOM_AGAINST)))
        sim_fail(s, "%s: an object that violates its schema was accepted", c->client.name);
    if (well && c->applies) custom_client_check_applied(c, a->doc);
    if (well && c->listing) custom_client_check_list(c, a->doc);
    if (well && mp_is(mp_get(a->doc, "kind"), "Widget")) custom_client_check_widget(c, a->doc);
    if (!s->clients_active && (well || a->http == 404)) c->closed++;
    if (!a->http || a->http == 503) api_client_reconnect(&c->client);
    c->against = c->listing = c->applies = false;
    sim_after(s, NULL, 1 + random_below(s, s->clients_active ? 8 * s->profile.think_us : 20 * MS),
              custom_client_next, c);
}

/* Arguments: method, content type, body, and the target as a format. */
#define custom_client_request(c, ...)                                                              \
    api_client_request(&(c)->client, custom_client_answered, c, __VA_ARGS__)

static unsigned any_object(struct custom_client *c)
{
    return (unsigned)random_below(c->client.sim, OBJECTS);
}

static void create_definition(struct custom_client *c)
{
    mem_auto char *body = mem_printf(definition, c->namespaced ? "Namespaced" : "Cluster");
    if (random_chance(c->client.sim, 150))
        custom_client_request(c, "DELETE", NULL, NULL, DEFINITIONS "/widgets.sim.example");
    else
        custom_client_request(c, "POST", json, body, DEFINITIONS);
}

/* Some have no size, for which the schema has a default; all have a field that is not in the
 * schema. */
static void create_widget(struct custom_client *c)
{
    struct sim *s = c->client.sim;
    c->against = random_chance(s, 150);
    mem_auto char *body = mem_printf(
        "{\"apiVersion\":\"sim.example/v1\",\"kind\":\"Widget\",\"metadata\":{\"name\":\"w%u\"%s},"
        "\"spec\":{\"v\":\"%s%llu\",\"other\":1%s}}",
        any_object(c), random_chance(s, 250) ? ",\"finalizers\":[\"sim.example/hold\"]" : "",
        sim_padding(s), (unsigned long long)random_below(s, 1000),
        c->against              ? ",\"size\":-1"
        : random_chance(s, 500) ? ",\"size\":3"
                                : "");
    custom_client_request(c, "POST", json, body, "%s", c->widgets);
}

/* A PUT without a version must be refused. */
static void put_widget(struct custom_client *c)
{
    unsigned which = any_object(c);
    bool put = random_chance(c->client.sim, 300);
    mem_auto char *body = mem_printf(
        "{\"apiVersion\":\"sim.example/v1\",\"kind\":\"Widget\",\"metadata\":{\"name\":\"w%u\"},"
        "\"spec\":{\"v\":\"%s%llu\"}}",
        which, sim_padding(c->client.sim), (unsigned long long)random_below(c->client.sim, 1000));
    custom_client_request(c, put ? "PUT" : "PATCH", put ? json : merge, body, "%s/w%u", c->widgets,
                          which);
}

static void patch_widget(struct custom_client *c)
{
    struct sim *s = c->client.sim;
    static const char *const patches[] = {"{\"metadata\":{\"finalizers\":null}}",
                                          "{\"spec\":{\"size\":null}}", "{\"spec\":{\"size\":9}}",
                                          "{\"spec\":{\"size\":-5}}"};
    unsigned which = (unsigned)random_below(s, 4);
    c->against = which == 3;
    custom_client_request(c, "PATCH", merge, patches[which], "%s/w%u", c->widgets, any_object(c));
}

static void patch_widget_status(struct custom_client *c)
{
    mem_auto char *body = mem_printf("{\"status\":{\"seen\":%llu}}",
                                     (unsigned long long)random_below(c->client.sim, 1000));
    custom_client_request(c, "PATCH", merge, body, "%s/w%u/status", c->widgets, any_object(c));
}

static void delete_widget(struct custom_client *c)
{
    static const char *const policies[] = {"Background", "Foreground", "Orphan"};
    custom_client_request(c, "DELETE", NULL, NULL, "%s/w%u?propagationPolicy=%s", c->widgets,
                          any_object(c), policies[random_below(c->client.sim, 3)]);
}

static void list_widgets(struct custom_client *c)
{
    c->listing = true;
    custom_client_request(c, "GET", NULL, NULL, "%s", c->widgets);
}

/* Every second time it applies one more field, which must be gone after the next apply. */
static void apply(struct custom_client *c)
{
    c->applies = true;
    c->value = ++c->client.sim->next_value;
    mem_auto char *more = c->value % 2 ? mem_strdup("") : mem_printf(",\"was%u\":\"1\"", c->number);
    mem_auto char *body = mem_printf(
        "{\"apiVersion\":\"v1\",\"kind\":\"ConfigMap\",\"metadata\":{\"name\":\"applied\"},"
        "\"data\":{\"by%u\":\"%llu\"%s}}",
        c->number, (unsigned long long)c->value, more);
    custom_client_request(c, "PATCH", "application/apply-patch+yaml", body,
                          "/api/v1/namespaces/default/configmaps/applied?fieldManager=%s%s",
                          c->client.name, random_chance(c->client.sim, 300) ? "&force=true" : "");
}

static void (*const requests[])(struct custom_client *) = {
    create_definition,
    create_widget,
    create_widget,
    create_widget,
    put_widget,
    patch_widget,
    patch_widget,
    patch_widget_status,
    delete_widget,
    delete_widget,
    list_widgets,
    apply,
    apply,
    apply,
};

/* At the end, removes the finalizers from all objects. */
static void custom_client_release(struct custom_client *c)
{
    if (c->closed < OBJECTS)
        custom_client_request(c, "PATCH", merge, "{\"metadata\":{\"finalizers\":null}}", "%s/w%u",
                              c->widgets, c->closed);
    else
        c->done = true;
}

static void custom_client_next(void *arg)
{
    struct custom_client *c = arg;
    struct sim *s = c->client.sim;
    if (!s->clients_active) {
        custom_client_release(c);
        return;
    }
    if (random_chance(s, 50)) api_client_reconnect(&c->client);
    if (c->began)
        requests[random_below(s, sizeof requests / sizeof *requests)](c);
    else
        create_definition(c);
    c->began = true;
}

const char *custom_clients_busy(struct sim *s)
{
    struct custom_clients *all = s->api_clients->custom_clients;
    return !all || (all->clients[0].done && all->clients[1].done)
               ? NULL
               : "a client has not released its custom objects";
}

void custom_clients_start(struct sim *s)
{
    if (sim_seed_hash(s, "custom") % 3) return;
    struct custom_clients *all = s->api_clients->custom_clients = mem_new(struct custom_clients);
    memset(all, 0, sizeof *all);
    for (unsigned i = 0; i < 2; i++) {
        struct custom_client *c = &all->clients[i];
        mem_auto char *name = mem_printf("x%u", i + 1);
        c->number = i + 1;
        c->namespaced = sim_seed_hash(s, "custom scope") % 2;
        c->widgets = c->namespaced ? "/apis/sim.example/v1/namespaces/default/widgets"
                                   : "/apis/sim.example/v1/widgets";
        api_client_init(&c->client, s, name);
        sim_after(s, NULL, 1 + random_below(s, US), custom_client_next, c);
    }
}
