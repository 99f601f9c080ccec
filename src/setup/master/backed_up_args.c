#include "setup/master/backed_up_args.h"

#include "base/mem.h"
#include "history/archive/key_bundle.h"

static void backed_up_add(struct arg_list *list, struct option_rows rows, const char *option)
{
    const char *value = option_text(options_find(rows, str_of(option + strlen("--"))));
    if (value && *value) arg_list_add(list, option, value);
}

const char *const *backed_up_args(struct option_rows rows, const char *const *shared)
{
    static const char *const plain[] = {"--audit-log-path",
                                        "--audit-log-maxsize",
                                        "--audit-log-maxage",
                                        "--audit-log-maxbackup",
                                        "--audit-webhook-batch-max-size",
                                        "--audit-webhook-batch-max-wait",
                                        "--audit-webhook-batch-buffer-size",
                                        "--history-compression",
                                        "--history-query-ms"};
    static struct arg_list list;
    for (; shared && *shared; shared++) arg_list_add(&list, *shared, NULL);
    for (const struct bundled_file *f = bundled_files; f->option; f++)
        backed_up_add(&list, rows, f->option);
    for (size_t i = 0; i < COUNT_OF(plain); i++) backed_up_add(&list, rows, plain[i]);
    return list.words.items;
}
