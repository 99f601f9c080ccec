/* The IPAddress and ServiceCIDR kinds, which describe the addresses of Services. schema_init sets these pointers, like
 * those in schema.h. */
#ifndef LOGSHIP_PROTO_SCHEMA_ADDRESS_KINDS_H
#define LOGSHIP_PROTO_SCHEMA_ADDRESS_KINDS_H

struct kind;
extern const struct kind *kind_ipaddress, *kind_servicecidr;

#endif
