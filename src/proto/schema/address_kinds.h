/* The kinds that describe the addresses of Services. schema_init sets them, like those of schema.h. */
#ifndef LOGSHIP_PROTO_SCHEMA_ADDRESS_KINDS_H
#define LOGSHIP_PROTO_SCHEMA_ADDRESS_KINDS_H

struct kind;
extern const struct kind *kind_ipaddress, *kind_servicecidr;

#endif
