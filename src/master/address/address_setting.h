/* The cluster-wide setting that `logship address` changes: the address at which clients reach the API, and further
 * names for the masters' certificates. This code does no I/O.
 *
 * The setting is written as JSON, such as {"address": "192.0.2.10:6443", "floating": true, "names": ["api.example"]}.
 * The cluster stores it in an annotation of a Secret. A ConfigMap would let too many users choose what the CA signs. */
#pragma once

#include "base/error.h"
#include "history/backup/single/site_addresses.h"
#include "proto/codec/mp.h"
#include "proto/scalar/address.h"

#define ADDRESS_PATH       "/logship/address"
#define ADDRESS_ANNOTATION "logship.io/setting"

enum { SETTING_NAMES_MAX = 100, SETTING_NAME_TEXT = 254, SETTING_ADDRESS_TEXT = 264 };

/* A zeroed setting has no address and no names. All texts are in canonical form, so they can be compared bytewise. */
struct address_setting {
    char address[SETTING_ADDRESS_TEXT]; /* "host:port", or "" if the cluster has no address. */
    bool floating; /* The masters hold the address themselves. Otherwise a load balancer has it. */
    unsigned name_count;
    char names[SETTING_NAMES_MAX][SETTING_NAME_TEXT];
};

/* The following three functions leave the setting unchanged if they fail. `text` is HOST or HOST:PORT. */
int address_setting_set(struct address_setting *s, struct str text, bool floating,
                        unsigned default_port, struct error *err);
/* Adds a DNS name or an IP address, unless the setting already has it. */
int address_setting_add_name(struct address_setting *s, struct str text, struct error *err);
/* Returns E_NOTFOUND if the setting does not have the name. */
int address_setting_remove_name(struct address_setting *s, struct str text, struct error *err);

/* Returns the floating IP address. Its size is 0 if the setting has none. */
struct ip address_setting_floating_ip(const struct address_setting *s);
/* Stores all names that a master's certificate needs, including the host of the address, in a NULL-terminated list. The
 * list points into `s` and `host`. */
void address_setting_list_names(const struct address_setting *s, char host[SETTING_NAME_TEXT],
                                const char *out[SETTING_NAMES_MAX + 2]);
bool address_setting_equal(const struct address_setting *a, const struct address_setting *b);

/* These two functions replace *out with a parsed setting, or leave it unchanged and return E_INVALID. */
MUST_CHECK int address_setting_read(struct mp value, struct address_setting *out,
                                    struct error *err);
MUST_CHECK int address_setting_parse(struct str json, struct address_setting *out,
                                     struct error *err);
void address_setting_put_json(const struct address_setting *s, struct buf *json);
