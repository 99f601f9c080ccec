#include "proto/object/containers.h"

static const struct {
    const char *in_spec, *in_status;
} list_names[] = {
    {.in_spec = "initContainers", .in_status = "initContainerStatuses"},
    {.in_spec = "containers", .in_status = "containerStatuses"},
    {.in_spec = "ephemeralContainers", .in_status = "ephemeralContainerStatuses"},
};

bool container_iter_next(struct container_iter *it)
{
    it->index++;
    while (!mp_iter_next(&it->items)) {
        if (!it->lists_left) return false;
        int number = __builtin_ctz(it->lists_left);
        it->list = 1 << number;
        it->lists_left &= ~it->list;
        it->field = it->of_status ? list_names[number].in_status : list_names[number].in_spec;
        it->items = mp_items(mp_get(it->parent, it->field));
        it->index = 0;
    }
    it->value = it->items.value;
    return true;
}
