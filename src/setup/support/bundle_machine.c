/* Collects the options and logs on this machine, which are there even if no process runs. */
#include "setup/support/bundle.h"

#include "base/file_glob.h"
#include "base/files.h"
#include "base/mem.h"
#include "base/progress_line.h"
#include "base/redact.h"
#include "node/host/exec.h"
#include "node/host/machine_report.h"
#include "node/host/service_manager.h"
#include "setup/machine/machine.h"
#include "setup/machine/reset/reset_files.h"
#include "setup/master/master_args.h"
#include "setup/node/node_args.h"

#include <fcntl.h>
#include <unistd.h>

#define MACHINE_GROUP "this-machine"

enum { LOG_TAIL_BYTES = 2 << 20, VERIFY_MS = 2 * 60 * 1000 };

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

/* Another process does the work, because a damaged file can crash its reader, and a long log takes minutes. */
static void add_verification(struct support_bundle *b, const char *dir)
{
    buf_auto struct buf text = BUF_INIT;
    struct error why = {0};
    PROGRESS_LINE(step, "Verifying the master's data");
    int rc = exec_run(EXEC("/proc/self/exe", "verify", "--dir", dir),
                      &(struct exec_options){.timeout_ms = VERIFY_MS}, &text, &why);
    if (rc == E_TIMEOUT) {
        error_set(&why, rc, "it takes more than %d s. Run 'logship verify --dir %s' yourself",
                  VERIFY_MS / 1000, dir);
        support_note(&b->missing, "the end of verify.txt", &why);
    }
    if (rc) buf_printf(&text, "\nThe verification has not passed: %s\n", why.text);
    support_add(b, MACHINE_GROUP, NULL, "verify.txt", buf_str(&text));
}

static void add_master_data(struct support_bundle *b, const char *dir)
{
    buf_auto struct buf text = BUF_INIT;
    machine_report_put_files(dir, &text);
    support_add(b, MACHINE_GROUP, NULL, "master-files.txt", buf_str(&text));
    add_verification(b, dir);
}

void support_add_local_cluster(struct support_bundle *b, const char *dir)
{
    mem_auto char *logs = mem_printf("%s/logs", dir);
    add_log_files(b, logs);
    add_verification(b, dir);
}

static void add_system(struct support_bundle *b, const struct machine *m)
{
    buf_auto struct buf text = BUF_INIT, journal = BUF_INIT;
    struct error why = {0};
    machine_report_put_system(&text);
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
    if (master_dir) add_master_data(b, master_dir);
}
