/* Validates the target and initiator names of iSCSI volumes in pods and PersistentVolumes. */
#include "kube/validation/rules/rules_internal.h"

#include "kube/structural/regex.h"

static bool matches_pattern(struct str name, const char *pattern)
{
    struct regex *form = NULL;
    bool has = !regex_compile(str_of(pattern), &form, NULL) && regex_matches(form, name);
    regex_free(form);
    return has;
}

static void check_iscsi_name(struct checker *c, const char *sub, struct mp name, bool persistent)
{
    static const char *const forms[][2] = {
        {"iqn", "iqn\\.\\d{4}-\\d{2}\\.([[:alnum:]-.]+)(:[^,;*&$|\\s]+)$"},
        {"eui", "^eui.[[:alnum:]]{16}$"},
        {"naa", "^naa.[[:alnum:]]{32}$"}};
    struct str text = mp_str(name);
    size_t i = 0;
    while (i < 3 && !str_starts(text, forms[i][0])) i++;
    if (i == 3 && !persistent)
        check_invalid(c, sub, name, "must be valid format starting with iqn, eui, or naa");
    else if (i == 3 || !matches_pattern(text, forms[i][1]))
        check_invalid(c, sub, name, "must be valid format");
}

/* The node joins the volume name and the target portal into one name, so their combined length is limited. */
static void check_total_length(struct checker *c, struct mp portal)
{
    enum { TOTAL_MAX = 64 };
    struct str volume = mp_str(mp_get(check_root_metadata(c), "name"));
    if (volume.n + 1 + mp_str(portal).n > TOTAL_MAX)
        check_invalid(c, "targetportal", portal, ISCSI_TOO_LONG);
}

check_fn check_iscsi;
void check_iscsi(struct checker *c, const struct check_scope *at)
{
    struct mp target = check_get(at, "iqn"), initiator = check_get(at, "initiatorName");
    bool chap = mp_bool(check_get(at, "chapAuthDiscovery"), false) ||
                mp_bool(check_get(at, "chapAuthSession"), false);
    bool persistent = strcmp(at->type->name, "core.v1.ISCSIVolumeSource") != 0;
    if (!check_empty(target)) check_iscsi_name(c, "iqn", target, persistent);
    if (chap && check_get(at, "secretRef").type == MP_END) check_required(c, "secretRef", NULL);
    if (initiator.type == MP_END) return;
    check_iscsi_name(c, "initiatorname", initiator, persistent);
    if (persistent) check_total_length(c, check_get(at, "targetPortal"));
}
