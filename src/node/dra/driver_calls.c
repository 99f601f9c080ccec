/* Calls DRA drivers, and validates their responses. A call is not canceled when its pod is deleted, because the driver
 * might continue and prepare what was just unprepared. */
#include "node/dra/dra_internal.h"

#include "dra.pb-c.h"
#include "node/cri/grpc.h"

enum { DRIVER_CALL_MS = 45 * 1000 };

#define NO_MESSAGE "the response is not a valid message"
#define NO_RESULT  "the response has no result for the claim"

static int driver_verdict(const char *error, struct error *err)
{
    if (!error[0]) return 0;
    return error_set(err, E_IO, "%s", str_is_utf8(str_of(error)) ? error : NO_MESSAGE);
}

static bool list_driver_texts(char *const *texts, size_t count, struct record_list *list)
{
    for (size_t i = 0; i < count; i++) {
        if (!texts[i][0] || !str_is_utf8(str_of(texts[i]))) return false;
        record_list_add(list, FIELD_TEXT(NULL, texts[i]));
    }
    return true;
}

static int add_prepared_device(const Dra__Device *device, struct str driver,
                               struct record_list *devices, struct error *err)
{
    record_list_auto struct record_list requests = {0}, cdi = {0};
    if (!list_driver_texts(device->requests, device->n_requests, &requests) ||
        !list_driver_texts(device->cdi_names, device->n_cdi_names, &cdi) ||
        !str_is_utf8(str_of(device->pool)) || !str_is_utf8(str_of(device->name)) ||
        !str_is_utf8(str_of(device->share_id)))
        return error_set(err, E_IO, "the response has a device with an invalid name");
    record_list_add(devices, RECORD(FIELD_TEXT("driver", driver), FIELD_TEXT("pool", device->pool),
                                    FIELD_TEXT("device", device->name),
                                    OMIT_EMPTY(FIELD_TEXT("shareID", device->share_id)),
                                    FIELD_LIST("requests", &requests), FIELD_LIST("cdi", &cdi)));
    return 0;
}

int dra_read_prepared(struct str response, struct str driver, struct str uid,
                      struct record_list *devices, struct error *err)
{
    Dra__PrepareResponse *all =
        dra__prepare_response__unpack(NULL, response.n, (const uint8_t *)str_not_null(response.p));
    if (!all) return error_set(err, E_IO, NO_MESSAGE);
    const Dra__PreparedEntry *entry = NULL;
    for (size_t i = 0; i < all->n_claims; i++)
        if (str_is(uid, all->claims[i]->uid)) entry = all->claims[i];
    const Dra__Prepared *result = entry ? entry->result : NULL;
    int rc =
        entry ? driver_verdict(result ? result->error : "", err) : error_set(err, E_IO, NO_RESULT);
    for (size_t i = 0; rc == 0 && result && i < result->n_devices; i++)
        rc = add_prepared_device(result->devices[i], driver, devices, err);
    dra__prepare_response__free_unpacked(all, NULL);
    return rc;
}

int dra_read_unprepared(struct str response, struct str uid, struct error *err)
{
    Dra__UnprepareResponse *all = dra__unprepare_response__unpack(
        NULL, response.n, (const uint8_t *)str_not_null(response.p));
    if (!all) return error_set(err, E_IO, NO_MESSAGE);
    const Dra__UnpreparedEntry *entry = NULL;
    for (size_t i = 0; i < all->n_claims; i++)
        if (str_is(uid, all->claims[i]->uid)) entry = all->claims[i];
    int rc = entry ? driver_verdict(entry->result ? entry->result->error : "", err)
                   : error_set(err, E_IO, NO_RESULT);
    dra__unprepare_response__free_unpacked(all, NULL);
    return rc;
}

static void put_driver_request(struct mp record, struct buf *out)
{
    struct arena *arena = arena_new();
    Dra__Claim claim = DRA__CLAIM__INIT, *claims = &claim;
    Dra__Request request = DRA__REQUEST__INIT;
    claim.ns = arena_text(arena, claim_text(record, "namespace"));
    claim.name = arena_text(arena, claim_text(record, "name"));
    claim.uid = arena_text(arena, claim_text(record, "uid"));
    request.claims = &claims, request.n_claims = 1;
    uint8_t *packed = (uint8_t *)buf_reserve(out, dra__request__get_packed_size(&request));
    out->len += dra__request__pack(&request, packed);
    arena_free(arena);
}

static int call_one_driver(struct dra *d, struct mp record, struct str driver, enum dra_call call,
                           struct record_list *devices, struct error *err)
{
    struct dra_endpoint endpoint;
    int rc = dra_driver_find(d, driver, &endpoint, err);
    if (rc < 0 || call == DRA_FIND) return rc;
    const char *method = call == DRA_PREPARE ? "NodePrepareResources" : "NodeUnprepareResources";
    mem_auto char *path =
        mem_printf("/k8s.io.kubelet.pkg.apis.dra.%s/%s", endpoint.service, method);
    buf_auto struct buf message = BUF_INIT, response = BUF_INIT;
    struct str uid = claim_text(record, "uid");
    put_driver_request(record, &message);
    const struct grpc_request request = {.address = endpoint.path,
                                         .path = path,
                                         .message = buf_str(&message),
                                         .timeout_ms = DRIVER_CALL_MS};
    rc = grpc_call(&request, &response, err);
    if (rc == 0)
        rc = call == DRA_PREPARE ? dra_read_prepared(buf_str(&response), driver, uid, devices, err)
                                 : dra_read_unprepared(buf_str(&response), uid, err);
    if (rc == 0) return 0;
    return error_wrap(err, E_IO, "%s of the driver %.*s failed", method, STR_ARGS(driver));
}

int dra_call_drivers(struct dra *d, struct mp record, enum dra_call call,
                     struct record_list *devices, struct error *err)
{
    struct map called = {0};
    int rc = 0;
    for (struct mp_iter it = mp_items(mp_get(record, "results")); rc == 0 && mp_iter_next(&it);) {
        struct str driver = claim_text(it.value, "driver");
        driver.p = str_not_null(driver.p);
        if (!map_put(&called, driver.p, driver.n, d))
            rc = call_one_driver(d, record, driver, call, devices, err);
    }
    map_free(&called);
    return rc;
}
