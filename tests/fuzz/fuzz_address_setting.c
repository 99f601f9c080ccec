/* Fuzzes the cluster's address setting and the messages about its lease (master/address). */
#include "master/address/address_lease.h"
#include "master/address/address_setting.h"

#include <assert.h>

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t n);

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t n)
{
    struct str input = {(const char *)bytes, n};
    struct address_setting first, second;
    struct lease_message message;
    struct error err = {0};
    buf_auto struct buf json = BUF_INIT;
    if (lease_message_read(input, &message)) assert(message.type < LEASE_TYPES);
    if (address_setting_parse(input, &first, &err)) return 0;
    assert(first.floating == (address_setting_floating_ip(&first).size != 0));
    address_setting_put_json(&first, &json);
    int rc = address_setting_parse(buf_str(&json), &second, &err);
    assert(!rc && address_setting_equal(&first, &second));
    return 0;
}
