/* Collects the options and logs on this machine, which are there even if no process runs. */
#include "setup/support/bundle.h"

#include "base/file_glob.h"
#include "base/files.h"
#include "base/mem.h"
#include "base/redact.h"
#include "node/host/service_manager.h"
#include "setup/machine/machine.h"
#include "setup/machine/reset/reset_files.h"
#include "setup/master/master_args.h"
#include "setup/node/node_args.h"

#include <fcntl.h>
#include <fts.h>
#include <sys/utsname.h>
#include <unistd.h>

#define MACHINE_GROUP "this-machine"

enum { LOG_TAIL_BYTES = 2 << 20, LISTED_FILES_MAX = 10000 };

static int read_tail(const char *path, struct buf *out, struct error *err)
{
    int fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
    if (fd < 0) return files_errno(err, "open", path);
    off_t size = lseek(fd, 0, SEEK_END), from = size > LOG_TAIL_BYTES ? size - LOG_TAIL_BYTES : 0;
    ssize_t n = pread(fd, buf_reserve(out, LOG_TAIL_BYTES), LOG_TAIL_BYTES, from);
    int rc = n < 0 ? files_errno(err, "read", path) : 0;
    out->len = rc ? 0 : (size_t)n;
    close(fd);
    return rc;
}

static void add_log_files(struct support_bundle *b, const char *dir)
{
    glob_t found;
    if (!file_glob_find(dir, "*.log", &found)) return;
    for (size_t i = 0; i < found.gl_pathc; i++) {
        const char *path = found.gl_pathv[i];
        buf_auto struct buf tail = BUF_INIT, text = BUF_INIT;
        struct error why = {0};
        if (str_ends(str_of(path), "audit.log")) continue;
        if (read_tail(path, &tail, &why)) {
            support_note(&b->missing, "a log on this machine", &why);
            continue;
        }
        redact_put_log(buf_str(&tail), &text);
        support_add(b, MACHINE_GROUP, strrchr(path, '/') + 1, "", buf_str(&text));
    }
    globfree(&found);
}

void support_add_local_cluster(struct support_bundle *b, const char *dir)
{
    mem_auto char *logs = mem_printf("%s/logs", dir);
    add_log_files(b, logs);
}

/* Only the values of known options are shown, because a misspelled one may have a token too. */
static void put_words(const struct option_list *words, struct option_rows rows, struct buf *out)
{
    bool is_hidden = true;
    for (size_t i = 0; i < words->count; i++) {
        const char *word = words->items[i];
        bool is_name = str_starts(str_of(word), "--");
        const struct option_row *row = is_name ? options_find(rows, str_of(word + 2)) : NULL;
        buf_printf(out, "%s%s", is_name ? "\n  " : " ", is_name || !is_hidden ? word : REDACTED);
        is_hidden = !is_name || (row ? option_takes(row, "TOKEN") : strcmp(word, "--config") != 0);
    }
    buf_putc(out, '\n');
}

/* The files are not copied, because their comments and environment variables may hold credentials. */
static void add_options(struct support_bundle *b, const struct service *s, struct option_rows rows)
{
    buf_auto struct buf text = BUF_INIT;
    mem_auto char *name = mem_printf("%s-options.txt", s->verb);
    if (!s->exists) return;
    buf_puts(&text, "On the command line:");
    put_words(&s->options.words, rows, &text);
    buf_puts(&text, "In the configuration file:");
    put_words(&s->options.configured, rows, &text);
    support_add(b, MACHINE_GROUP, NULL, name, buf_str(&text));
}

static void add_listing(struct support_bundle *b, const char *dir)
{
    buf_auto struct buf text = BUF_INIT;
    char *const roots[] = {(char *)dir, NULL};
    FTS *tree = fts_open(roots, FTS_PHYSICAL | FTS_COMFOLLOW | FTS_NOCHDIR, NULL);
    size_t count = 0;
    for (FTSENT *e; tree && count++ < LISTED_FILES_MAX && (e = fts_read(tree));)
        if (e->fts_info == FTS_F)
            buf_printf(&text, "%12lld %s\n", (long long)e->fts_statp->st_size, e->fts_path);
        else if (e->fts_errno)
            buf_printf(&text, "%s: %s\n", e->fts_path, strerror(e->fts_errno));
    if (tree) fts_close(tree);
    if (count > LISTED_FILES_MAX) buf_puts(&text, "(the other files are left out)\n");
    support_add(b, MACHINE_GROUP, NULL, "master-files.txt", buf_str(&text));
}

static void add_system(struct support_bundle *b, const struct machine *m)
{
    buf_auto struct buf text = BUF_INIT, journal = BUF_INIT;
    struct error why = {0};
    struct utsname u;
    if (!uname(&u))
        buf_printf(&text, "%s %s %s %s %s\n", u.sysname, u.nodename, u.release, u.version,
                   u.machine);
    if (files_read_all("/etc/os-release", &text, &why)) buf_printf(&text, "%s\n", why.text);
    support_add(b, MACHINE_GROUP, NULL, "system.txt", buf_str(&text));
    if (strcmp(m->config_dir, MACHINE_CONFIG_DIR) != 0 || !files_exists("/run/systemd/system"))
        return;
    if (service_manager_put_journal(&journal, &why))
        support_note(&b->missing, "the journal of this machine", &why);
    else
        support_add(b, MACHINE_GROUP, NULL, "journal.txt", buf_str(&journal));
}

void support_add_machine(struct support_bundle *b, const char *config_dir, const char *data_dir)
{
    static struct machine m;
    struct error why = {0};
    m = (struct machine){.config_dir = config_dir, .data_dir = data_dir};
    int rc = machine_open(&m, &why);
    bool is_member = m.master.exists || m.node.exists;
    if (!rc && !is_member && config_dir)
        rc = error_set(&why, E_NOTFOUND, "%s has none", config_dir);
    if (rc && (is_member || config_dir || rc == E_DENIED))
        support_note(&b->missing, "the options of this machine", &why);
    if (!is_member) return;
    add_options(b, &m.master, master_rows);
    add_options(b, &m.node, node_rows);
    add_system(b, &m);
    const char *configured = reset_files_data_dir(&m),
               *master_dir = options_file_get(&m.master.options, "--dir");
    add_log_files(b, !data_dir && configured ? configured : m.data_dir);
    if (master_dir) add_listing(b, master_dir);
}
