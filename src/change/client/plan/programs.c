/* Runs the user's own kubectl for the inputs that only it can read. */
#include "change/client/plan/gathering.h"

#include "base/clock.h"
#include "base/mem.h"
#include "base/text_file.h"
#include "node/host/exec.h"

int programs_run(struct gathering *g, const char *const *argv, const char *const *env,
                 struct buf *out, struct buf *errors, struct error *err)
{
    mem_auto char *found = exec_find(argv[0]);
    if (!found)
        return error_set(err, E_NOTFOUND, "this input needs '%s', which is not on the PATH",
                         argv[0]);
    uint64_t now = clock_now_ms(), left = g->request.end_ms > now ? g->request.end_ms - now : 1;
    buf_clear(out);
    buf_clear(errors);
    const struct exec_options options = {.env = env,
                                         .timeout_ms =
                                             left < INT32_MAX ? (unsigned)left : INT32_MAX,
                                         .errors = errors,
                                         .out_max = TEXT_FILE_MAX};
    int rc = exec_run(argv, &options, out, err);
    /* The start of a message says more than its end, which is what exec_run quotes. */
    struct str said = text_trim(buf_str(errors));
    const char *start = said.n ? strstr(said.p, "Error: ") : NULL;
    if (start) said = text_trim(str_of(start + strlen("Error: ")));
    if (rc != E_IO || !said.n) return rc;
    const char *message = arena_text(g->memory, said);
    buf_clear(errors);
    buf_puts(errors, message);
    return error_set(err, rc, "%s %s failed: %s", argv[0], argv[1], message);
}

static int programs_read(struct gathering *g, const char *name, const char *const *argv,
                         struct error *err)
{
    buf_auto struct buf out = BUF_INIT, errors = BUF_INIT;
    size_t before = g->writes.len;
    int rc = programs_run(g, argv, NULL, &out, &errors, err);
    if (!rc) rc = inputs_add_rendered(g, name, buf_str(&out), err);
    return rc || before != g->writes.len ? rc
                                         : error_set(err, E_INVALID, "%s has no manifests", name);
}

int programs_kustomize(struct gathering *g, const char *directory, struct error *err)
{
    inputs_note_path(g, directory);
    origins_add_kustomization(g, directory);
    return programs_read(g, directory, EXEC("kubectl", "kustomize", "--", directory), err);
}

/* An empty local patch makes kubectl print what it has read, without asking a cluster. */
int programs_download(struct gathering *g, const char *url, struct error *err)
{
    return programs_read(g, url,
                         EXEC("kubectl", "patch", "--local", "--type=merge", "--patch={}",
                              "--output=json", "--filename", url),
                         err);
}
