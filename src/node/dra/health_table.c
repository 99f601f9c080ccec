#include "node/dra/health_table.h"

#include "base/mem.h"
#include "base/utf8_cut.h"
#include "dra.pb-c.h"
#include "node/cri/grpc_message.h"

#include <stdio.h>

struct health_report {
    char *key; /* The key has the form "POOL/DEVICE". */
    const char *health;
    char *message;
    uint64_t until_ms;
};

static const char *health_name(int32_t health)
{
    static const char *const names[] = {"Unknown", "Healthy", "Unhealthy"};
    return names[health > 0 && (size_t)health < COUNT_OF(names) ? health : 0];
}

/* The masters reject a whole status for one text that is too long or not UTF-8. */
static char *health_message(struct str text)
{
    static const char dots[] = "...";
    if (!str_is_utf8(text)) return mem_strdup("the driver's message is not valid UTF-8");
    if (text.n <= HEALTH_MESSAGE_MAX) return mem_printf("%.*s", STR_ARGS(text));
    text.n = utf8_whole_length(text.p, HEALTH_MESSAGE_MAX - strlen(dots));
    return mem_printf("%.*s%s", STR_ARGS(text), dots);
}

static bool health_table_put(struct health_table *t, const Dra__DeviceHealth *d, uint64_t now_ms)
{
    mem_auto char *key = mem_printf("%s/%s", d->device->pool, d->device->name);
    struct health_report *r = map_get(&t->devices, key, strlen(key));
    if (!r) {
        r = mem_new(struct health_report);
        r->key = mem_strdup(key);
        map_put(&t->devices, r->key, strlen(key), r);
    }
    char *message =
        health_message((struct str){str_not_null((const char *)d->message.data), d->message.len});
    bool changes = r->health != health_name(d->health) || strcmp(r->message, message) != 0;
    int64_t timeout_s = d->timeout_s > 0 ? d->timeout_s : HEALTH_DEFAULT_TIMEOUT_S;
    mem_free(r->message);
    r->message = message;
    r->health = health_name(d->health);
    r->until_ms = now_ms + (uint64_t)(timeout_s < INT32_MAX ? timeout_s : INT32_MAX) * 1000;
    return changes;
}

bool health_table_update(struct health_table *t, struct str response, uint64_t now_ms,
                         bool *changed)
{
    Dra__HealthResponse *all = grpc_message_unpack(&dra__health_response__descriptor, response);
    if (!all) return false;
    for (size_t i = 0; i < all->n_devices; i++)
        if (all->devices[i]->device) *changed |= health_table_put(t, all->devices[i], now_ms);
    grpc_message_free(all);
    return true;
}

bool health_table_expire(struct health_table *t, uint64_t now_ms)
{
    struct map valid = {0};
    struct health_report *r;
    for (size_t i = 0; (r = map_next(&t->devices, &i));) {
        if (now_ms < r->until_ms) {
            map_put(&valid, r->key, strlen(r->key), r);
            continue;
        }
        mem_free(r->key);
        mem_free(r->message);
        mem_free(r);
    }
    bool dropped = valid.count < t->devices.count;
    map_free(&t->devices);
    t->devices = valid;
    return dropped;
}

bool health_table_find(const struct health_table *t, const char *pool, const char *device,
                       struct device_health *out)
{
    mem_auto char *key = mem_printf("%s/%s", pool, device);
    const struct health_report *r = map_get(&t->devices, key, strlen(key));
    if (!r) return false;
    out->health = r->health;
    snprintf(out->message, sizeof out->message, "%s", r->message);
    return true;
}
