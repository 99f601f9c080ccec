/* Input: a kubeconfig. Whatever it says, its texts can be used, and a choice of another context than
 * the current one gives that context or an error. The input is also read as the output of a credential plugin. */
#include "client/credential_plugin.h"
#include "client/kubeconfig.h"
#include "client/session.h"

#include <assert.h>
#include <stdint.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void check(const struct kube_access *a)
{
    struct server_url url;
    if (a->server && server_url_parse(a->server, &url, NULL) == 0) assert(strchr(url.address, ':'));
    assert(!a->ca.text.p || !a->ca.file);
    assert(!a->cert.text.p || memchr(a->cert.text.p, 0, a->cert.text.n + 1));
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct kubeconfig *files = kubeconfig_new();
    struct kube_access access;
    struct error err = {0};
    int rc = kubeconfig_add(files, (struct str){(const char *)data, size}, "dir/config", &err);
    assert(!rc || err.text[0]);
    const struct kube_choice none = {0}, other = {.context = "b", .user = "u"};
    if (kubeconfig_choose(files, &none, &access, NULL) == 0) check(&access);
    if (kubeconfig_choose(files, &other, &access, NULL) == 0) {
        assert(strcmp(access.context, "b") == 0 && strcmp(access.user, "u") == 0);
        check(&access);
    }
    kubeconfig_free(files);
    buf_auto struct buf packed = BUF_INIT;
    struct plugin_answer answer;
    if (!credential_plugin_parse((struct str){(const char *)data, size}, &packed, &answer, NULL))
        assert(answer.expires_ms >= 0 && (answer.token.n || answer.key.n));
    return 0;
}
