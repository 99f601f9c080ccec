/* The IPAddress and ServiceCIDR kinds, which describe the addresses of Services. schema_init sets these pointers, like
 * those in schema.h. */
#pragma once

struct kind;
extern const struct kind *kind_ipaddress, *kind_servicecidr;
