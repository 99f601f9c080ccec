/* Reads the Pod Security labels of a namespace. */
#include "kube/admission/pod_security/pod_security.h"

#include <stdio.h>

#define LABEL "pod-security.kubernetes.io/"

static const char *const levels[] = {"privileged", "baseline", "restricted"};

static void report(struct causes *wrong, const char *label, struct str value, const char *why)
{
    char field[96];
    struct buf shown buf_auto = BUF_INIT;
    if (!wrong) return;
    snprintf(field, sizeof field, "metadata.labels[%s]", label);
    causes_put_value(wrong, (struct mp){.type = MP_STR, .s = value}, &shown);
    causes_add(wrong, "FieldValueInvalid", field, "Invalid value: %s: %s", shown.data, why);
}

/* Parses "latest" or a version such as "v1.36". Leading zeros are not allowed. */
static bool read_version(struct str text, unsigned *out)
{
    uint64_t minor = 0;
    *out = POD_VERSION_LATEST;
    if (str_is(text, "latest")) return true;
    if (!str_starts(text, "v1.") || text.n < 4 || text.n > 8) return false;
    struct str number = {text.p + 3, text.n - 3};
    if ((number.n > 1 && number.p[0] == '0') || !str_to_u64(number, &minor)) return false;
    *out = (unsigned)minor;
    return true;
}

struct mode {
    const char *level, *version; /* The keys of the mode's level label and version label. */
    enum pod_level otherwise;    /* The level that applies if the level label is invalid. */
    bool has_level, has_version;
};

static void read_mode(struct mp labels, struct mode *m, struct pod_standard *out,
                      struct causes *wrong)
{
    struct mp level = mp_get(labels, m->level), version = mp_get(labels, m->version);
    bool known = level.type == MP_END;
    for (unsigned i = 0; i < 3 && !known; i++)
        if (mp_is(level, levels[i])) {
            out->level = i;
            known = m->has_level = true;
        }
    if (!known) {
        out->level = m->otherwise;
        report(wrong, m->level, mp_str(level), "must be one of privileged, baseline, restricted");
    }
    m->has_version = version.type != MP_END;
    if (m->has_version && !read_version(mp_str(version), &out->version))
        report(wrong, m->version, mp_str(version), "must be \"latest\" or \"v1.x\"");
}

void pod_policy_read(struct mp labels, struct pod_policy *out, struct causes *wrong)
{
    static const struct pod_standard everything = {POD_PRIVILEGED, POD_VERSION_LATEST};
    struct mode enforce = {LABEL "enforce", LABEL "enforce-version", POD_RESTRICTED, false, false};
    struct mode audit = {LABEL "audit", LABEL "audit-version", POD_PRIVILEGED, false, false};
    struct mode warn = {LABEL "warn", LABEL "warn-version", POD_PRIVILEGED, false, false};
    *out = (struct pod_policy){everything, everything, everything};
    if (!labels.count) return;
    read_mode(labels, &enforce, &out->enforce, wrong);
    read_mode(labels, &audit, &out->audit, wrong);
    read_mode(labels, &warn, &out->warn, wrong);
    /* Without a warn label, warnings follow the enforced level: a user who creates a Deployment wants to know that its
     * pods will be rejected. */
    if (mp_get(labels, warn.level).type != MP_END || !enforce.has_level) return;
    out->warn.level = out->enforce.level;
    if (!warn.has_version) out->warn.version = out->enforce.version;
}

void pod_standard_put(const struct pod_standard *s, struct buf *out)
{
    buf_printf(out, "%s:", levels[s->level]);
    if (s->version == POD_VERSION_LATEST)
        buf_puts(out, "latest");
    else
        buf_printf(out, "v1.%u", s->version);
}

bool pod_standard_is_stricter(const struct pod_standard *b, const struct pod_standard *a)
{
    if (b->level == POD_PRIVILEGED) return false;
    return b->level > a->level || b->version != a->version;
}
