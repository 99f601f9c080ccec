/* A fixture whose service accounts get tokens. */
#pragma once

#include "actors/fixture.h"

#include "actors/admission/issuers/account_tokens.h"
#include "proto/object/edit.h"

/* Makes tokens that hold the name of their account. */
static inline struct doc *fake_mint(const struct token_issuer *m, const struct object *account,
                                    struct str secret, const struct doc *body)
{
    (void)m;
    char token[128];
    snprintf(token, sizeof token, "%s/%s/%.*s", account->id->ns, account->id->name, (int)secret.n,
             secret.p);
    buf_auto struct buf data = BUF_INIT;
    mp_put_map(&data, 1);
    mp_put_z(&data, "token");
    mp_put_z(&data, token);
    return edit_doc(body, "data", buf_str(&data));
}

static inline struct str fake_root_ca(const struct token_issuer *m)
{
    (void)m;
    return STR("the CA");
}

static const struct token_issuer fake = {fake_mint, fake_root_ca, NULL, NULL};

static inline struct fixture *open_fixture(void)
{
    struct fixture *s = fixture_open_with(NULL, &fake);
    fixture_advance(s, 200);
    return s;
}

/* The only token Secret that the account lists. */
static inline struct object *token_of(struct fixture *s, const char *account)
{
    struct object *o = fixture_get(s, kind_serviceaccount, account), *found = NULL;
    assert_non_null(o);
    struct mp list = doc_path(o->body, "secrets");
    for (struct mp_iter it = mp_items(list); mp_iter_next(&it);) {
        struct object *secret =
            world_get(s->world, kind_secret, o->id->ns, mp_str(mp_get(it.value, "name")));
        if (!secret || !token_is_of(secret, o)) continue;
        assert_null(found);
        found = secret;
    }
    return found;
}
