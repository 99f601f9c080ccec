/* Evaluates the selectors of a request and its class for the devices of a slice, a few at a time, and caches the
 * results. Equal selectors, devices and slices share them. This header is private to this directory. */
#pragma once

#include "kube/devices/cache.h"
#include "kube/devices/pool.h"

struct device_selection {
    struct device_cache programs, devices, slices;
    /* No evaluation begins once `steps` has reached `steps_max`. */
    uint64_t steps, steps_max;
};

struct device_selectors {
    struct mp of_class, of_request;
    struct digest key; /* The digest of both lists. */
};

struct slice_selected {
    device_set matching, failing;
    uint32_t done; /* The number of devices that have been evaluated. */
};

struct device_selected {
    uint32_t passed; /* The number of selectors that are true, starting with the class's. */
    bool is_rejected;
    char *error; /* The error of the next selector, or NULL. */
};

void device_selection_init(struct device_selection *s);
void device_selection_free(struct device_selection *s);
/* These functions return NULL if the steps run out. A result is valid until the next call of either. */
const struct slice_selected *device_selection_of_slice(struct device_selection *s,
                                                       const struct device_selectors *selectors,
                                                       const struct device_slice *slice);
const struct device_selected *device_selection_of_device(struct device_selection *s,
                                                         const struct device_selectors *selectors,
                                                         const struct device *d);

/* The number of results for slices that are kept. An attempt that needed more would never finish. */
enum { SELECTED_SLICES_MAX = 1 << 16 };
