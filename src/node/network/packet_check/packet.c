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

bool packet_read(struct str bytes, struct packet *out)
{
    struct iphdr ip;
    struct udphdr udp;
    if (bytes.n < sizeof ip + sizeof udp) return false;
    memcpy(&ip, bytes.p, sizeof ip);
    size_t head = ip.ihl * 4u;
    if (ip.version != 4 || ip.protocol != IPPROTO_UDP || head < sizeof ip ||
        bytes.n < head + sizeof udp)
        return false;
    memcpy(&udp, bytes.p + head, sizeof udp);
    *out = (struct packet){.from.size = 4,
                           .to.size = 4,
                           .from_port = ntohs(udp.source),
                           .to_port = ntohs(udp.dest),
                           .data = {bytes.p + head + sizeof udp, bytes.n - head - sizeof udp}};
    memcpy(out->from.bytes, &ip.saddr, 4);
    memcpy(out->to.bytes, &ip.daddr, 4);
    return true;
}
