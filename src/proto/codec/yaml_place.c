#include "proto/codec/yaml_place.h"

#include "base/mem.h"

#include <yaml.h>

static bool place_node_is(const yaml_node_t *node, struct str text)
{
    return node && node->type == YAML_SCALAR_NODE &&
           str_eq((struct str){(const char *)node->data.scalar.value, node->data.scalar.length},
                  text);
}

/* Returns the member or element that one step selects, and stores its line. */
static yaml_node_t *place_step(yaml_document_t *doc, const yaml_node_t *node, struct str step,
                               size_t *line)
{
    /* Of duplicate keys, the last one counts. */
    if (node->type == YAML_MAPPING_NODE)
        for (const yaml_node_pair_t *p = node->data.mapping.pairs.top;
             p > node->data.mapping.pairs.start;) {
            const yaml_node_t *key = yaml_document_get_node(doc, (--p)->key);
            if (!place_node_is(key, step)) continue;
            *line = key->start_mark.line;
            return yaml_document_get_node(doc, p->value);
        }
    if (node->type != YAML_SEQUENCE_NODE) return NULL;
    uint64_t index;
    size_t unused;
    struct str key = {0}, value = {0};
    bool is_index = str_to_u64(step, &index);
    if (!is_index && !(str_split(&step, '=', &key) && str_split(&step, ',', &value))) return NULL;
    for (const yaml_node_item_t *i = node->data.sequence.items.start;
         i < node->data.sequence.items.top; i++) {
        yaml_node_t *element = yaml_document_get_node(doc, *i);
        if (is_index ? index-- > 0 : !place_node_is(place_step(doc, element, key, &unused), value))
            continue;
        *line = element->start_mark.line;
        return element;
    }
    return NULL;
}

/* Counts `left` down for each manifest in the node, and returns the one at which it reaches 0. */
static const yaml_node_t *place_item(yaml_document_t *doc, const yaml_node_t *node, unsigned *left)
{
    size_t unused;
    const yaml_node_t *items = place_step(doc, node, STR("items"), &unused), *found = NULL;
    if (!items || items->type != YAML_SEQUENCE_NODE) return --*left ? NULL : node;
    for (const yaml_node_item_t *i = items->data.sequence.items.start;
         !found && i < items->data.sequence.items.top; i++)
        found = place_item(doc, yaml_document_get_node(doc, *i), left);
    return found;
}

size_t yaml_place_line(const struct yaml_place *place, struct str path)
{
    mem_auto char *steps = mem_printf("%.*s", STR_ARGS(path));
    unsigned left = place->item;
    yaml_parser_t parser;
    yaml_document_t doc;
    size_t line = 0;
    if (!yaml_parser_initialize(&parser)) return place->skipped + 1;
    yaml_parser_set_input_string(&parser, (const unsigned char *)str_not_null(place->text.p),
                                 place->text.n);
    if (yaml_parser_load(&parser, &doc)) {
        const yaml_node_t *node = yaml_document_get_root_node(&doc);
        if (node && left) node = place_item(&doc, node, &left);
        if (node) line = node->start_mark.line;
        for (const char *at = steps; node && *at; at += strspn(at, "\"].")) {
            const char *ends = *at == '[' ? "\"]" : ".[";
            at += strspn(at, "[\"");
            struct str step = {at, strcspn(at, ends)};
            node = place_step(&doc, node, step, &line);
            at += step.n;
        }
        yaml_document_delete(&doc);
    }
    yaml_parser_delete(&parser);
    return place->skipped + line + 1;
}
