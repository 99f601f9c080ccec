#include "node/network/packet_check/packet.h"

#include <arpa/inet.h>
#include <linux/ip.h>
#include <linux/udp.h>
#include <netinet/in.h>

static uint16_t checksum(const void *bytes, size_t n)
{
    uint32_t sum = 0;
    for (const uint8_t *p = bytes; n > 1; p += 2, n -= 2)
        sum += (uint32_t)p[0] << 8 | p[1]; // NOLINT: all of the header is written
    while (sum >> 16) sum = (sum & 0xffff) + (sum >> 16);
    return (uint16_t)~sum;
}

void packet_write(const struct packet *p, struct buf *out)
{
    struct iphdr ip = {.version = 4,
                       .ihl = sizeof ip / 4,
                       .tot_len = htons((uint16_t)(sizeof ip + sizeof(struct udphdr) + p->data.n)),
                       .ttl = 8,
                       .protocol = IPPROTO_UDP};
    struct udphdr udp = {.source = htons(p->from_port),
                         .dest = htons(p->to_port),
                         .len = htons((uint16_t)(sizeof udp + p->data.n))};
    memcpy(&ip.saddr, p->from.bytes, 4);
    memcpy(&ip.daddr, p->to.bytes, 4);
    ip.check = htons(checksum(&ip, sizeof ip));
    buf_append(out, &ip, sizeof ip);
    buf_append(out, &udp, sizeof udp); /* The UDP checksum is optional, and stays 0. */
    buf_append(out, p->data.p, p->data.n);
}

bool packet_matches(const char head[PACKET_HEAD], const struct packet *p)
{
    const size_t from = offsetof(struct iphdr, saddr);
    buf_auto struct buf expected = BUF_INIT;
    packet_write(p, &expected);
    return memcmp(head + from, expected.data + from, PACKET_HEAD - from) == 0;
}
