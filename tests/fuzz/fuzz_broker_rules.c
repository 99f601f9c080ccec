/* Input: a path on one line, and then the body of a call to the file broker. Whatever the rules let a master write
 * cannot become a program or the configuration of one. */
#include "base/mem.h"
#include "client/access.h"
#include "master/broker/broker_rules.h"

#include <assert.h>

#define KUBECONFIG "/etc/logship/admin.conf"

static void check_kubeconfig(struct str text)
{
    struct kubeconfig *files = kubeconfig_new();
    const char *name;
    if (!kubeconfig_add(files, text, KUBECONFIG, NULL))
        for (size_t i = 0; (name = kubeconfig_context(files, i)); i++) {
            struct kube_access a;
            if (kubeconfig_choose(files, &(struct kube_choice){.context = name}, &a, NULL))
                continue;
            assert(a.exec.type == MP_END && !a.auth_provider && !a.proxy_url);
            assert(!a.ca.file && !a.cert.file && !a.key.file && !a.token.file);
        }
    kubeconfig_free(files);
}

static void check_allowed(enum broker_class class, enum broker_call call, const char *path,
                          struct str body)
{
    if (call == BROKER_READ || call == BROKER_APPEND || call == BROKER_REPLACE ||
        call == BROKER_REMOVE) {
        assert(class != BROKER_FOREIGN);
        assert(!str_ends(str_of(path), "/shadow") || strchr(path, '_'));
    }
    if (call == BROKER_ROTATE) {
        const char *slash = strrchr(path, '/'), *other = strrchr(body.p, '/');
        assert(!slash || (other - body.p == slash - path && !memcmp(path, body.p, slash - path)));
    }
    if (call != BROKER_REPLACE) return;
    assert(!str_ends(str_of(path), ".conf") || class == BROKER_KUBECONFIG);
    if (class == BROKER_KUBECONFIG) check_kubeconfig(body);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    buf_auto struct buf grants = BUF_INIT, body = BUF_INIT;
    struct str rest = {(const char *)data, size}, line;
    if (!size || !str_split(&rest, '\n', &line)) return 0;
    mem_auto char *path = mem_strndup(line.p, line.n);
    buf_puts(&body, "");
    if (rest.n) buf_append(&body, rest.p, rest.n);
    broker_grant_user(&grants, 999);
    broker_grant_file(&grants, BROKER_KUBECONFIG, KUBECONFIG);
    broker_grant_file(&grants, BROKER_MANAGED_KEY, "/etc/logship/ca.key");
    broker_grant_file(&grants, BROKER_NAMED_AUDIT_LOG, "/var/log/kube/audit");
    const enum broker_class class = broker_classify(buf_str(&grants), path);
    for (enum broker_call call = 0; call < BROKER_CALL_COUNT; call++)
        if (!broker_check_call(class, call, path, buf_str(&body)))
            check_allowed(class, call, path, buf_str(&body));
    assert(broker_check_new_place(path) || !str_starts(str_of(path), "/etc/"));
    return 0;
}
