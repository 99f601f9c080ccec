/* Input: a machine's configuration file. It is either refused with a message that names the file, or stands for a
 * complete command line. */
#include "base/mem.h"
#include "setup/master/master_args.h"
#include "setup/node/node_args.h"

#include <assert.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct config_file file = {0};
    const struct config_section sections[] = {{&file, "master", master_rows},
                                              {&file, "node", node_rows}};
    struct error err = {0};
    int rc = config_file_parse("c.yaml", (struct str){(const char *)data, size}, &file, &err);
    for (size_t i = 0; !rc && i < COUNT_OF(sections); i++) {
        struct option_list words = {0};
        rc = config_section_put_words(&sections[i], &words, &err);
        assert(rc ||
               options_are_complete(sections[i].rows, (int)words.count, (char **)words.items));
        mem_free((void *)words.items);
    }
    assert(!rc || str_starts(str_of(err.text), "c.yaml:"));
    yaml_file_free(&file.yaml);
    return 0;
}
