#include "api/auth/credentials/account_issuer.h"

#include "proto/record/record.h"

static struct account_issuer_settings issuer_settings;

void account_issuer_configure(const struct account_issuer_settings *settings)
{
    issuer_settings = *settings;
    if (!settings->audiences.count) issuer_settings.audiences = settings->issuers;
}

struct str account_issuer(void)
{
    return issuer_settings.issuers.count ? mp_str(mp_at(issuer_settings.issuers, 0))
                                         : STR(ACCOUNT_ISSUER_DEFAULT);
}

const char *account_issuer_jwks_uri(void)
{
    return issuer_settings.jwks_uri;
}

bool account_issuer_is_ours(struct str issuer)
{
    return str_is(issuer, ACCOUNT_ISSUER_DEFAULT) || mp_list_has(issuer_settings.issuers, issuer);
}

bool account_audience_denotes_us(struct str audience)
{
    return str_is(audience, ACCOUNT_ISSUER_DEFAULT) ||
           mp_list_has(issuer_settings.audiences, audience);
}

bool account_audience_is_ours(struct mp wanted)
{
    for (struct mp_iter it = mp_items(wanted); mp_iter_next(&it);)
        if (account_audience_denotes_us(mp_str(it.value))) return true;
    return !wanted.count;
}

void account_put_our_audience(struct buf *out)
{
    if (issuer_settings.audiences.count)
        mp_put(out, issuer_settings.audiences);
    else
        record_write(out, FIELD_ARRAY(NULL, FIELD_TEXT(NULL, ACCOUNT_ISSUER_DEFAULT)));
}

void account_put_wanted_audience(struct mp wanted, struct buf *out)
{
    record_list_auto struct record_list list = {0};
    for (struct mp_iter it = mp_items(wanted); mp_iter_next(&it);)
        if (account_audience_denotes_us(mp_str(it.value)))
            record_list_add(&list, FIELD_VALUE(NULL, it.value));
    if (wanted.count)
        record_write(out, FIELD_LIST(NULL, &list));
    else
        account_put_our_audience(out);
}
