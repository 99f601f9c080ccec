/* Certificates and a tokens file in a temporary directory, for tests over TLS. */
#pragma once

#include "api/local_http.h"
#include "net/tls/pki.h"

#include <unistd.h>

static char tls_dir[64];
static struct tls_config *server_tls;
static struct tls_config *anonymous_tls; /* of clients without a certificate */

/* A path in the directory; valid until the fourth call after this one. */
static const char *tls_file(const char *name)
{
    static char path[4][128];
    static unsigned next;
    char *to = path[next++ % 4];
    snprintf(to, sizeof path[0], "%s/%s", tls_dir, name);
    return to;
}

/* Issues NAME and NAME.key, for a member of system:masters, and loads them. */
static struct tls_config *tls_issue(const char *name, enum tls_verify peer)
{
    static const char *const names[] = {"127.0.0.1", NULL};
    static const char *const groups[] = {"system:masters", NULL};
    struct pki_request identity = {
        .common_name = name, .organizations = groups, .names = names, .days = 1};
    struct error err = {0};
    struct tls_config *config = NULL;
    char key[140];
    snprintf(key, sizeof key, "%s.key", tls_file(name));
    assert_int_equal(
        pki_issue(tls_file("ca"), tls_file("ca.key"), &identity, tls_file(name), key, &err), 0);
    assert_int_equal(tls_config_load(&config, tls_file(name), key, tls_file("ca"), peer, &err), 0);
    return config;
}

static void tls_files_make(const char *tokens)
{
    struct error err = {0};
    snprintf(tls_dir, sizeof tls_dir, "/tmp/logship-tls-XXXXXX");
    assert_non_null(mkdtemp(tls_dir));
    assert_int_equal(pki_make_ca(tls_file("ca"), tls_file("ca.key"), "test", &err), 0);
    server_tls = tls_issue("server", TLS_PEER_REQUESTED);
    assert_int_equal(tls_config_client(&anonymous_tls, tls_file("ca"), &err), 0);
    FILE *file = fopen(tls_file("tokens"), "we");
    fputs(tokens, file);
    fclose(file);
}

static void tls_files_remove(void)
{
    mem_auto char *command = mem_printf("rm -rf '%s'", tls_dir);
    assert_int_equal(system(command), 0);
    tls_config_free(server_tls);
    tls_config_free(anonymous_tls);
}
