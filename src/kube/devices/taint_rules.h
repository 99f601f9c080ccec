/* A set of DeviceTaintRules, indexed by their selectors. It belongs to one thread, and does no I/O. */
#pragma once

#include "base/map.h"
#include "proto/object/doc.h"

/* The driver, the pool and the name of a device, in this order. */
struct device_id {
    struct str parts[3];
};
/* Returns the ID in an item of an allocation's results. */
struct device_id device_id_of_result(struct mp result);

/* Returns whether a rule's spec.deviceSelector matches the device. An empty selector matches all devices. A missing
 * one matches none, and so does one with a field that is unknown or no string, which might have narrowed it. */
bool taint_selector_matches(struct mp selector, const struct device_id *id);

struct taint_rule {
    struct taint_rule *next; /* The next rule by name that has an equal selector. */
    struct str name;
    struct mp taint;
    unsigned parts; /* A bit for each part of an ID that the selector names. */
    struct buf key, bytes;
};

struct taint_rules { /* A zeroed set is empty. */
    struct map by_name, by_selector;
    uint32_t counts[8]; /* The number of rules for each value of `parts`. */
    struct buf key;
};
void taint_rules_free(struct taint_rules *set);
/* Adds or replaces a rule, or removes it if `body` is NULL. A rule is left out if it matches nothing or its effect is
 * neither NoSchedule nor NoExecute. Returns whether the set has changed. */
bool taint_rules_set(struct taint_rules *set, struct str name, const struct doc *body);
/* Returns the device's rule after `previous`, its first one if that is NULL, or NULL if there is no more. */
const struct taint_rule *taint_rules_next(struct taint_rules *set, const struct device_id *id,
                                          const struct taint_rule *previous);
