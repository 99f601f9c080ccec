#include "setup/record/record_access.h"

#include "base/files.h"
#include "recorder/access/source_access.h"
#include "terminal/print.h"

/* Writes the CAs of the recording and of its source to one file. While the source is down, the last file is kept. */
static int record_write_client_ca(const struct record_args *args, const char *own_ca,
                                  const char *path, struct error *err)
{
    buf_auto struct buf pem = BUF_INIT;
    struct error why = {0};
    int rc = files_read_all(own_ca, &pem, err);
    if (rc) return rc;
    rc = source_access_read_client_ca(&args->source.access, &pem, &why);
    if (rc && rc != E_DENIED && rc != E_NOTFOUND && files_exists(path)) return 0;
    if (rc)
        print_line(stderr,
                   "Warning: users need tokens, because the CA of the cluster's client "
                   "certificates cannot be read: %s",
                   why.text);
    return files_update(path, buf_str(&pem), 0600, err);
}

int record_access_configure(const struct record_args *args, const struct cluster_dir *d,
                            struct master_options *options, struct error *err)
{
    if (!args->source.is_offline)
        options->api.source = source_access_new(&args->source.access, args->is_shared);
    if (args->tls_dir) {
        options->api_cert_file = istr_printf("%s/tls.crt", args->tls_dir);
        options->api_key_file = istr_printf("%s/tls.key", args->tls_dir);
    }
    if (!args->is_shared) return 0;
    options->client_ca_file = cluster_file(d, "pki/client-ca.crt");
    return record_write_client_ca(args, options->ca_file, options->client_ca_file, err);
}
