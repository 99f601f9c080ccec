#include "node/network/ingress/haproxy_check.h"

#include "base/mem.h"
#include "node/host/exec.h"
#include "node/host/paths.h"

#include <stdio.h>

/* --- files --- */

void proxy_files_add(struct proxy_files *files, const char *name, struct str bytes)
{
    mem_grow(files->items, files->count, files->cap, 8);
    struct proxy_file *file = &files->items[files->count++];
    *file = (struct proxy_file){0};
    snprintf(file->name, sizeof file->name, "%s", name);
    buf_append(&file->bytes, str_not_null(bytes.p), bytes.n);
}

void proxy_files_free(struct proxy_files *files)
{
    for (unsigned i = 0; i < files->count; i++) buf_free(&files->items[i].bytes);
    mem_free(files->items);
}

bool proxy_files_are_in(const struct proxy_files *files, const char *dir)
{
    for (unsigned i = 0; i < files->count; i++) {
        mem_auto char *path = mem_printf("%s/%s", dir, files->items[i].name);
        struct buf buf_auto old = BUF_INIT;
        if (path_read(path, &old, NULL) || !str_eq(buf_str(&old), buf_str(&files->items[i].bytes)))
            return false;
    }
    return true;
}

int proxy_files_write(const struct proxy_files *files, const char *dir, struct error *err)
{
    int rc = path_make_dir(dir, 0700, err);
    for (unsigned i = 0; !rc && i < files->count; i++) {
        mem_auto char *path = mem_printf("%s/%s", dir, files->items[i].name);
        rc = path_replace(path, buf_str(&files->items[i].bytes), 0600, err);
    }
    return rc;
}

/* --- the program --- */

char *haproxy_find(struct error *err)
{
    char *program = exec_find("haproxy");
    if (!program)
        error_set(err, E_NOTFOUND, "haproxy is not installed; on Debian: apt-get install haproxy");
    return program;
}

static const char *after(const char *text, const char *end, const char *mark)
{
    const char *at = strstr(text, mark);
    return at && at < end ? at + strlen(mark) : text;
}

/* Appends the first alert in HAProxy's output, which gives the cause and may span several lines. The process ID, line
 * number and directory are omitted, because they mean nothing to the object's owner and change with each attempt. */
static void put_first_alert(const char *output, const char *dir, struct buf *out)
{
    const char *at = strstr(output, "[ALERT]");
    if (!at) return;
    const char *end = strstr(at, "\n[");
    if (!end) end = at + strlen(at);
    at = after(after(at, end, ") : "), end, "config : ");
    if (str_starts(str_of(at), "parsing [")) at = after(at, end, "]");
    at += strspn(at, " :");
    while (at < end) {
        if (str_starts((struct str){at, (size_t)(end - at)}, dir)) {
            at = after(at, end, dir) + 1;
            continue;
        }
        bool blank = *at == '\n' || *at == '\t' || *at == ' ';
        if (!blank || (out->len && out->data[out->len - 1] != ' '))
            buf_putc(out, blank ? ' ' : *at);
        at++;
    }
    while (out->len && strchr(" .", out->data[out->len - 1])) out->data[--out->len] = '\0';
}

int haproxy_run(const char *const *argv, const char *dir, struct error *err)
{
    struct buf buf_auto output = BUF_INIT, alert = BUF_INIT;
    struct error failure = {0};
    const struct exec_options options = {.errors = &output};
    if (!exec_run(argv, &options, NULL, &failure)) return 0;
    if (output.len) put_first_alert(output.data, dir, &alert);
    return error_set(err, E_INVALID, "%s", alert.len ? alert.data : failure.text);
}

int haproxy_check(const char *dir, const struct proxy_files *files, struct error *err)
{
    mem_auto char *program = haproxy_find(err);
    if (!program) return E_NOTFOUND;
    mem_auto char *trial = mem_printf("%s/check", dir);
    mem_auto char *config = mem_printf("%s/" HAPROXY_CONFIG_FILE, trial);
    if (proxy_files_write(files, trial, err)) return E_IO;
    int rc = haproxy_run(EXEC(program, "-c", "-f", config), dir, err);
    path_remove_tree(trial);
    return rc;
}
