/* Keeps the libraries of a release from loading the machine's plugins, which were built for other versions of glibc and
 * OpenSSL. The launcher preloads this library, so the program itself is the same as in every other build. */
#include <nss.h>
#include <openssl/crypto.h>
#include <stdlib.h>

__attribute__((constructor)) static void isolate(void)
{
    /* /etc/nsswitch.conf may name modules such as sss or resolve. These two sources are built into glibc. */
    __nss_configure_lookup("hosts", "files dns");
    __nss_configure_lookup("passwd", "files");
    __nss_configure_lookup("group", "files");
    __nss_configure_lookup("services", "files");
    /* The machine's openssl.cnf may name providers and algorithms that this OpenSSL lacks, which would break TLS. */
    if (!getenv("OPENSSL_CONF")) OPENSSL_init_crypto(OPENSSL_INIT_NO_LOAD_CONFIG, NULL);
}
