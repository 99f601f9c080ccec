#include "api/auth/credentials/account_issuer.h"

#include "base/mem.h"
#include "proto/record/record.h"
#include "proto/settings/setting.h"

#include <stdatomic.h>

/* Settings are immutable and never freed, so threads read them without a lock. They change very rarely. */
struct issuer_settings {
    struct mp issuers, audiences;
    istr jwks_uri;
    struct record_list lists[2];
    const struct issuer_settings *previous;
};

static const struct issuer_settings default_issuer_settings;
static const struct issuer_settings *_Atomic issuer_settings = &default_issuer_settings;

static struct mp split_at_commas(struct str text, struct record_list *list)
{
    for (struct str item; text.n && str_split(&text, ',', &item);)
        record_list_add(list, FIELD_TEXT(NULL, item));
    return record_list_end(list);
}

void account_issuer_configure(const char *issuers, const char *audiences, const char *jwks_uri)
{
    struct issuer_settings *s = mem_new(struct issuer_settings);
    s->issuers = split_at_commas(str_of(issuers), &s->lists[0]);
    s->audiences = split_at_commas(str_of(audiences), &s->lists[1]);
    if (!s->audiences.count) s->audiences = s->issuers;
    s->jwks_uri = jwks_uri && *jwks_uri ? istr_of(jwks_uri) : NULL;
    s->previous = issuer_settings;
    issuer_settings = s;
}

struct str account_issuer(void)
{
    const struct mp issuers = atomic_load(&issuer_settings)->issuers;
    return issuers.count ? mp_str(mp_at(issuers, 0))
                         : str_of(setting_default(SETTING_SERVICE_ACCOUNT_ISSUER));
}

const char *account_issuer_jwks_uri(void)
{
    return atomic_load(&issuer_settings)->jwks_uri;
}

bool account_issuer_is_ours(struct str issuer)
{
    return str_is(issuer, setting_default(SETTING_SERVICE_ACCOUNT_ISSUER)) ||
           mp_list_has(atomic_load(&issuer_settings)->issuers, issuer);
}

bool account_audience_denotes_us(struct str audience)
{
    return str_is(audience, setting_default(SETTING_SERVICE_ACCOUNT_ISSUER)) ||
           mp_list_has(atomic_load(&issuer_settings)->audiences, audience);
}

bool account_audience_is_ours(struct mp wanted)
{
    mp_each(it, wanted)
        if (account_audience_denotes_us(mp_str(it.value))) return true;
    return !wanted.count;
}

void account_put_our_audience(struct buf *out)
{
    const struct mp audiences = atomic_load(&issuer_settings)->audiences;
    if (audiences.count)
        mp_put(out, audiences);
    else
        record_write(
            out,
            FIELD_ARRAY(NULL, FIELD_TEXT(NULL, setting_default(SETTING_SERVICE_ACCOUNT_ISSUER))));
}

void account_put_wanted_audience(struct mp wanted, struct buf *out)
{
    record_list_auto struct record_list list = {0};
    mp_each(it, wanted)
        if (account_audience_denotes_us(mp_str(it.value)))
            record_list_add(&list, FIELD_VALUE(NULL, it.value));
    if (wanted.count)
        record_write(out, FIELD_LIST(NULL, &list));
    else
        account_put_our_audience(out);
}
