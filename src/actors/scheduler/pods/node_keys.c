#include "actors/scheduler/pods/node_keys.h"

#include "base/intern.h"
#include "base/mem.h"

const char node_key_name[] = "metadata.name";

struct key_list {
    istr *at;
    uint32_t count, cap;
};

static void key_list_add(struct key_list *list, istr key)
{
    mem_grow(list->at, list->count, list->cap, 2);
    list->at[list->count++] = key;
}

static void key_list_add_term(struct key_list *list, struct mp term)
{
    mp_each(it, mp_get(term, "matchExpressions"))
        key_list_add(list, istr_hold(mp_str(mp_get(it.value, "key"))));
    if (mp_get(term, "matchFields").count) key_list_add(list, node_key_name);
}

static int key_order(const void *a, const void *b)
{
    istr one = *(const istr *)a, other = *(const istr *)b;
    int order = strcmp(one, other);
    return order ? order : (one == node_key_name) - (other == node_key_name);
}

struct node_keys node_keys_read(struct mp node_selector, struct mp node_affinity)
{
    struct key_list list = {0};
    struct mp required = mp_get(node_affinity, "requiredDuringSchedulingIgnoredDuringExecution"),
              preferred = mp_get(node_affinity, "preferredDuringSchedulingIgnoredDuringExecution");
    mp_each(it, node_selector) key_list_add(&list, istr_hold(it.key));
    mp_each(it, mp_get(required, "nodeSelectorTerms")) key_list_add_term(&list, it.value);
    mp_each(it, preferred) key_list_add_term(&list, mp_get(it.value, "preference"));
    struct node_keys keys = {.at = list.at};
    if (list.count) qsort(list.at, list.count, sizeof *list.at, key_order);
    for (uint32_t i = 0; i < list.count; i++)
        if (!i || list.at[i] != list.at[i - 1])
            keys.at[keys.count++] = list.at[i];
        else
            node_key_release(list.at[i]);
    return keys;
}

void node_keys_free(struct node_keys *keys)
{
    for (uint32_t i = 0; i < keys->count; i++) node_key_release(keys->at[i]);
    mem_free(keys->at);
}

istr node_key_find(struct str text)
{
    istr key = istr_hold(text);
    istr_release(key);
    return key;
}

void node_key_retain(istr key)
{
    if (key && key != node_key_name) istr_retain(key);
}

void node_key_release(istr key)
{
    if (key != node_key_name) istr_release(key);
}
