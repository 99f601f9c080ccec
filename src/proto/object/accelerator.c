#include "proto/object/accelerator.h"

#include <ctype.h>
#include <strings.h>

static const char *const accelerator_words[] = {
    "accelerator", "ascend", "dcu",        "fpga",         "gaudi", "gcu",  "gpu",
    "hpu",         "ipu",    "mig",        "mlu",          "npu",   "pgpu", "tpu",
    "vgpu",        "neuron", "neuroncore", "neurondevice", "xpu",   NULL};
/* Plugins that share a device also offer its parts, in units that cannot be added to a number of devices. */
static const char *const accelerator_parts[] = {"core",       "mem",  "memory", "millicore",
                                                "monitoring", "tile", NULL};

/* A word may also be in the plural. */
static bool accelerator_word_is_in(struct str word, const char *const *list)
{
    word.n -= word.p[word.n - 1] == 's';
    for (; *list; list++)
        if (strlen(*list) == word.n && !strncasecmp(*list, word.p, word.n)) return true;
    return false;
}

bool accelerator_is_named(struct str name)
{
    bool found = false;
    for (size_t at = 0; at < name.n; at++) {
        struct str word = {name.p + at, 0};
        for (; at < name.n && isalpha((unsigned char)name.p[at]); at++) word.n++;
        if (!word.n) continue;
        if (found && accelerator_word_is_in(word, accelerator_parts)) return false;
        found |= accelerator_word_is_in(word, accelerator_words);
    }
    return found;
}
