#include "master/keys/key_transfer.h"

#include "base/files.h"
#include "proto/record/record.h"

int key_transfer_put(const struct keyring *k, struct buf *packed, struct error *err)
{
    buf_auto struct buf trusted = BUF_INIT, signing = BUF_INIT, accounts = BUF_INIT,
                        seal = BUF_INIT;
    key_list_auto struct key_list list = {0};
    int rc = key_list_load(&list, k->options->account_key_file, err);
    key_list_put_keys(&list, &accounts);
    key_list_put_certificates(&k->authority.trusted, &trusted);
    key_list_put_certificates(&k->authority.signing, &signing);
    key_list_put_keys(&k->authority.signing, &signing);
    seal_list_put(&(struct seal_file){k->seal, k->sealed_since}, &seal);
    record_write(packed, RECORD(FIELD_TEXT("authority", &trusted), FIELD_TEXT("ca", &signing),
                                FIELD_TEXT("account", &accounts), FIELD_TEXT("seal", &seal)));
    return rc ? E_IO : 0;
}

static int check_pem(struct mp keys, const char *name, bool has_key, struct error *err)
{
    key_list_auto struct key_list list = {0};
    int rc = key_list_read(&list, mp_str(mp_get(keys, name)), err);
    if (rc || (has_key ? list.key_count : list.certificate_count)) return rc;
    return error_set(err, E_INVALID, "the received keys do not include \"%s\"", name);
}

int key_transfer_save(const struct key_files *files, struct mp keys, struct error *err)
{
    struct seal_file seal;
    int rc = seal_list_parse(mp_str(mp_get(keys, "seal")), &seal, err);
    if (!rc) rc = check_pem(keys, "account", true, err);
    if (!rc) rc = check_pem(keys, "authority", false, err);
    if (!rc) rc = check_pem(keys, "ca", true, err);
    if (!rc) rc = seal_key_save(files->seal_key, &seal, err);
    if (!rc) rc = files_update(files->account_key, mp_str(mp_get(keys, "account")), 0600, err);
    if (!rc) rc = files_update(files->ca, mp_str(mp_get(keys, "authority")), 0644, err);
    return rc ? rc : files_update(files->ca_key, mp_str(mp_get(keys, "ca")), 0600, err);
}
