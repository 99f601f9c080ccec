/* The rules of Kubernetes for names, labels and keys (apimachinery validation). */
#ifndef LOGSHIP_PROTO_SCALAR_NAMES_H
#define LOGSHIP_PROTO_SCALAR_NAMES_H

#include "base/error.h"
#include "proto/codec/mp.h"

/* Each returns NULL if the text is valid, else the message of Kubernetes for the cause in a Status;
 * several messages are separated by newlines. */
const char *name_check_dns_label(struct str s);     /* RFC 1123 label, 63 */
const char *name_check_dns_subdomain(struct str s); /* RFC 1123 subdomain, 253 */
const char *name_check_dns_1035(struct str s);      /* starts with a letter, 63 */
const char *name_check_path_segment(struct str s);  /* no / or %, not . or ..; roles */
const char *name_check_config_key(struct str s);    /* keys of configmaps and secrets */
const char *name_check_qualified(struct str s);     /* label keys, finalizers: prefix/name */
const char *name_check_label_value(struct str s);
/* The random end of a generated name: five characters and a NUL, from 8 random bytes. */
void name_suffix(const unsigned char random[8], char out[6]);
/* The end of a name that follows from content, such as a pod template: ten characters and a NUL. */
void name_of_hash(uint64_t hash, char out[11]);

#endif
