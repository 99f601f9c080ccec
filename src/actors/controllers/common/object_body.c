#include "actors/controllers/common/object_body.h"

#include "proto/object/object_fields.h"
#include "proto/object/owners.h"
#include "proto/scalar/names.h"

#include <stdio.h>

struct doc *body_empty(void)
{
    return RECORD_DOC(FIELD_MAP("metadata", FIELD_NONE));
}

void body_generate_name(struct system *s, struct str prefix, char *out, size_t size)
{
    struct host *host = system_host(s);
    unsigned char random[8];
    char suffix[6];
    host->random(host, random, sizeof random);
    name_suffix(random, suffix);
    snprintf(out, size, "%.*s%s", STR_ARGS(prefix), suffix);
}

bool body_has_owner(const struct doc *body, const struct object *owner)
{
    struct uid uid;
    mp_each(it, doc_path(body, "metadata.ownerReferences"))
        if (owner_reference_uid(it.value, &uid) && uid_equal(&uid, &owner->id->uid)) return true;
    return false;
}

static struct doc *body_with_owners(const struct doc *body, const struct object *owner, bool adopt)
{
    record_list_auto struct record_list list = {0};
    struct mp owners = doc_path(body, "metadata.ownerReferences");
    mp_each(it, owners) {
        struct uid uid;
        if (owner_reference_uid(it.value, &uid) && uid_equal(&uid, &owner->id->uid)) continue;
        record_list_add(&list, FIELD_VALUE(NULL, it.value));
    }
    if (adopt) record_list_add(&list, FIELD_OWNER(owner));
    return edit_field(body, OMIT_EMPTY(FIELD_LIST("metadata.ownerReferences", &list)));
}

struct doc *body_with_controller(const struct doc *body, const struct object *owner)
{
    return body_with_owners(body, owner, true);
}

struct doc *body_without_owner(const struct doc *body, const struct object *owner)
{
    return body_with_owners(body, owner, false);
}
