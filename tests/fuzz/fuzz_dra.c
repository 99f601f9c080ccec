/* The input is read as a DRA driver's response, as the record of a claim, and as a runtime's description. Whatever is
 * accepted from a driver can be saved, and no record names a path outside its directory. */
#include "node/cri/cdi.h"
#include "node/dra/dra_internal.h"
#include "proto/codec/json.h"

#include <assert.h>

static void fuzz_response(struct str bytes)
{
    record_list_auto struct record_list devices = {0};
    struct error err = {0};
    if (dra_read_prepared(bytes, STR("gpu.example"), STR("u"), &devices, &err) == 0) {
        struct mp list = record_list_end(&devices);
        assert(mp_valid(list.raw.p, list.raw.n));
    }
    assert(str_is_utf8(str_of(err.text)));
    if (dra_read_unprepared(bytes, STR("u"), &err) < 0) assert(str_is_utf8(str_of(err.text)));
}

static void fuzz_health(struct str bytes)
{
    struct health_table table = {0};
    struct device_health found;
    bool changed = false;
    if (health_table_update(&table, bytes, 1, &changed) &&
        health_table_find(&table, "", "", &found))
        assert(changed && str_is_utf8(str_of(found.message)));
    bool dropped = health_table_expire(&table, UINT64_MAX);
    assert(dropped == changed && !table.devices.count);
}

static void check_device(void *arg, const struct held_device *device)
{
    (void)arg;
    for (size_t i = 0; i < device->cdi_count; i++) assert(device->cdi_names[i]);
}

static void fuzz_record(struct str bytes)
{
    buf_auto struct buf packed = BUF_INIT;
    if (json_parse(bytes.p, bytes.n, &packed, NULL) < 0) return;
    struct mp record = mp_read_buf(&packed);
    if (!claim_record_is_valid(record)) return;
    struct str uid = claim_text(record, "uid");
    assert(!memchr(uid.p, '/', uid.n));
    claim_record_each_device(record, mp_get(record, "use"), check_device, NULL);
    int rc = claim_record_admits(record, mp_get(record, "claim"), NULL);
    assert(rc == 0 || rc == E_BUSY);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);
int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct str bytes = {size ? (const char *)data : "", size};
    mem_auto char *text = mem_strndup(bytes.p, bytes.n);
    fuzz_response(bytes);
    fuzz_health(bytes);
    fuzz_record(bytes);
    int rc = cdi_check_description("containerd", text, "{\"enableCDI\":false}", NULL);
    assert(rc == E_UNSUPPORTED);
    return 0;
}
