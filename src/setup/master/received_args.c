#include "setup/master/received_args.h"

#include "base/mem.h"
#include "master/audit/audit_path.h"
#include "master/broker/broker_rules.h"
#include "setup/master/master_args.h"
#include "terminal/print.h"

#include <fcntl.h>
#include <unistd.h>

/* A master sends each value as a word of its own. "--name=value" would be split later, and the value could then be
 * another option. */
static bool word_may_name_a_path(const char *word)
{
    if (!str_starts(str_of(word), "--")) return false;
    if (strchr(word, '=')) return true;
    const struct option_row *row = options_find(master_rows, str_of(word + 2));
    return row && (str_starts(str_of(row->help), "FILE ") || str_starts(str_of(row->help), "DIR "));
}

static bool log_path_is_harmless(const char *path)
{
    if (strcmp(path, "-") == 0 || strcmp(path, "/dev/stdout") == 0) return true;
    mem_auto char *real = audit_path_resolve(path);
    if (*path != '/' || strstr(path, "//") || broker_check_new_place(path) ||
        broker_check_new_place(real))
        return false;
    /* With any other name, the file could be one that root runs, such as a package's script. */
    if (broker_classify((struct str){0}, path) != BROKER_AUDIT_LOG) return false;
    int fd = open(path, O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC);
    if (fd < 0) return errno == ENOENT;
    struct stat st;
    bool is_log = !fstat(fd, &st) && S_ISREG(st.st_mode) && audit_path_holds_events(fd);
    close(fd);
    return is_log;
}

void received_args_add(struct mp words, struct option_list *out)
{
    for (struct mp_iter it = mp_items(words); mp_iter_next(&it);) {
        istr word = istr_get(mp_str(it.value));
        if (!word_may_name_a_path(word)) {
            option_list_add(out, word);
            continue;
        }
        istr path = !strchr(word, '=') && mp_iter_next(&it) ? istr_get(mp_str(it.value)) : "";
        bool is_log = strcmp(word, "--audit-log-path") == 0;
        if (!is_log || !log_path_is_harmless(path))
            print_line(stderr,
                       "warning: the option %s %s of another master is not used, because it would "
                       "expose that path. If you want it, add it to the master's options",
                       word, path);
        /* A master with an audit policy needs some place for the log, so it gets standard output. */
        if (!is_log) continue;
        option_list_add(out, word);
        option_list_add(out, log_path_is_harmless(path) ? path : "-");
    }
}
