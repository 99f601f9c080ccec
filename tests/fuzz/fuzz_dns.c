/* Input: a packet from a pod or a name server. It is read as a question, which the cluster's zone
 * answers, and as an answer. */
#include "node/network/dns/dns_forward.h"
#include "node/network/dns/dns_zone.h"

#include <assert.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static struct view *view;
    static struct dns_zone *zone;
    if (!view) view = view_new(istr_of("n1")), zone = dns_zone_new(view);
    struct str m = {(const char *)data, size};
    struct dns_question q, again;
    struct dns_answer a;
    struct dns_name name;
    struct buf buf_auto out = BUF_INIT;
    struct dns_record r;
    if (dns_question_read(m, &q) == DNS_OK) {
        enum dns_zone_result result = dns_zone_resolve(zone, &q, m, false, &out, &a, &name);
        if (result == ZONE_ANSWERED) {
            assert(out.len <= q.udp_size);
            out.data[2] &= 0x7f; /* as a question */
            assert(dns_question_read((struct str){out.data, out.len}, &again) == DNS_OK);
            assert(dns_name_equal(&q.name, &again.name));
        }
    }
    (void)dns_answer_is_loopback(m);
    size_t at = size < DNS_HEADER ? size : DNS_HEADER;
    while (dns_record_next(m, &at, &r)) {
        assert(r.data_at + r.data_size <= size);
        buf_clear(&out);
        (void)dns_record_data(m, &r, &out);
        (void)dns_soa_negative_ttl(m, &r);
    }
    return 0;
}
