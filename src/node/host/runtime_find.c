#include "node/host/runtime_find.h"

#include "base/mem.h"
#include "node/host/exec.h"
#include "node/host/paths.h"

#include <unistd.h>

/* Appends the config.json of a test container that runs the host's /bin/true. */
static void probe_spec(struct buf *json)
{
    static const char *const dirs[] = {"/bin", "/lib", "/lib64", "/usr"};
    buf_puts(
        json,
        "{\"ociVersion\":\"1.0.2\",\"process\":{\"user\":{\"uid\":0,\"gid\":0},\"cwd\":\"/\","
        "\"args\":[\"/bin/true\"],\"env\":[\"PATH=/bin:/usr/bin\"]},\"root\":{\"path\":\"rootfs\"},"
        "\"mounts\":[{\"destination\":\"/proc\",\"type\":\"proc\",\"source\":\"proc\"},"
        "{\"destination\":\"/dev\",\"type\":\"tmpfs\",\"source\":\"tmpfs\"}");
    for (size_t i = 0; i < COUNT_OF(dirs); i++) {
        if (!path_exists(dirs[i])) continue;
        buf_printf(json,
                   ",{\"destination\":\"%s\",\"type\":\"bind\",\"source\":\"%s\",\"options\":["
                   "\"rbind\",\"ro\"]}",
                   dirs[i], dirs[i]);
    }
    buf_printf(
        json,
        "],\"linux\":{\"cgroupsPath\":\"/logship-probe-%d\",\"namespaces\":[{\"type\":\"mount\"},"
        "{\"type\":\"pid\"}]}}",
        (int)getpid());
}

static int probe_one(const char *runtime, const char *root, const char *bundle, struct error *err)
{
    mem_auto char *id = mem_printf("probe-%d", (int)getpid());
    struct exec_options options = {.timeout_ms = 20 * 1000};
    int rc =
        exec_run(EXEC(runtime, "--root", root, "run", "--bundle", bundle, id), &options, NULL, err);
    (void)exec_run(EXEC(runtime, "--root", root, "delete", "--force", id), &options, NULL, NULL);
    return rc;
}

static char *probe_describe(const char *runtime)
{
    struct buf out = BUF_INIT;
    if (exec_run(EXEC(runtime, "--version"), NULL, &out, NULL) < 0 || !out.len) {
        buf_free(&out);
        return mem_strdup("oci://unknown");
    }
    size_t n = strcspn(out.data, "\n");
    struct str line = {out.data, n}, word, last = {0};
    while (line.p && str_split(&line, ' ', &word)) last = word;
    const char *base = strrchr(runtime, '/') ? strrchr(runtime, '/') + 1 : runtime;
    char *text = mem_printf("%s://%.*s", base, STR_ARGS(last));
    buf_free(&out);
    return text;
}

static int probe_named(const char *name, const char *dir, char **path, struct error *err)
{
    mem_auto char *bundle = mem_printf("%s/probe", dir), *root = mem_printf("%s/runtime", dir);
    mem_auto char *program = exec_find(name);
    if (!program) return error_set(err, E_NOTFOUND, "%s is not installed", name);
    int rc = probe_one(program, root, bundle, err);
    if (rc < 0) return rc;
    *path = program;
    program = NULL;
    return 0;
}

int runtime_find(const char *wanted, const char *dir, char **path, char **describe,
                 struct error *err)
{
    const char *const candidates[] = {wanted ? wanted : "runc", wanted ? NULL : "crun", NULL};
    mem_auto char *bundle = mem_printf("%s/probe", dir), *rootfs = mem_printf("%s/rootfs", bundle);
    mem_auto char *file = mem_printf("%s/config.json", bundle);
    struct buf buf_auto json = BUF_INIT, why = BUF_INIT;
    int rc = path_make_dir(rootfs, 0755, err);
    probe_spec(&json);
    if (rc == 0) rc = path_write(file, buf_str(&json), 0600, err);
    bool found = false;
    for (size_t i = 0; rc == 0 && !found && candidates[i]; i++) {
        struct error one = {0};
        found = probe_named(candidates[i], dir, path, &one) == 0;
        if (!found) buf_printf(&why, "%s%s", why.len ? "; " : "", one.text);
    }
    path_remove_tree(bundle);
    if (rc < 0) return rc;
    if (found) return *describe = probe_describe(*path), 0;
    if (wanted)
        return error_set(err, E_UNSUPPORTED, "--runtime cannot run a container: %s", why.data);
    return error_set(err, E_UNSUPPORTED,
                     "no container runtime works on this machine (install runc or crun): %s",
                     why.data);
}
