#include "api/write/delete_options.h"

#include "api/admission/admit.h"
#include "api/server/legacy_setting.h"
#include "api/server/reply.h"
#include "proto/codec/json.h"
#include "proto/object/edit.h"
#include "proto/object/object_fields.h"

static bool options_refuse(struct request *r, const char *field, bool unsupported, const char *why)
{
    reply_invalid_field(r, "meta.k8s.io", "DeleteOptions", (struct str){0},
                        unsupported ? "FieldValueNotSupported" : "FieldValueInvalid", field, why);
    return false;
}

static bool options_refuse_value(struct request *r, const char *field, bool unsupported,
                                 struct str value, const char *why)
{
    buf_auto struct buf message = BUF_INIT;
    buf_puts(&message, unsupported ? "Unsupported value: " : "Invalid value: ");
    json_write_str(value, &message);
    buf_printf(&message, ": %s", why);
    return options_refuse(r, field, unsupported, message.data);
}

/* Query parameters apply only if there is no body. Even an empty object overrides them. */
static struct str options_param(struct request *r, struct mp body, const char *name)
{
    return body.type == MP_MAP ? (struct str){0} : http_param(r->x, name);
}

static bool options_grace(struct request *r, struct mp body, struct delete_options *o)
{
    struct str param = options_param(r, body, "gracePeriodSeconds");
    struct mp given = mp_get(body, "gracePeriodSeconds");
    int64_t grace = mp_i64(given, INT64_MAX);
    if (param.p && !(param.n && str_to_i64(param, &grace))) {
        buf_auto struct buf text = BUF_INIT;
        json_write_str(param, &text);
        reply_error(r, 400, NULL, "strconv.ParseInt: parsing %s: invalid syntax", text.data);
        return false;
    }
    if (!param.p && (given.type == MP_END || given.type == MP_NIL)) return true;
    if (grace > INT32_MAX)
        return options_refuse(r, "gracePeriodSeconds", false,
                              "Invalid value: must be a number of seconds");
    /* As in Kubernetes, a negative value means 1. */
    o->grace_s = grace < 0 ? 1 : (int32_t)grace;
    return true;
}

/* Reads orphanDependents, the deprecated way to choose the propagation, and returns whether it was set. As a query
 * parameter, any value other than "false" and "0" is true. */
static bool options_orphan(struct request *r, struct mp body, struct delete_options *o)
{
    struct str param = options_param(r, body, "orphanDependents");
    struct mp given = mp_get(body, "orphanDependents");
    if (!param.n && given.type != MP_BOOL) return false;
    bool orphan = param.n ? !str_is(param, "false") && !str_is(param, "0") : given.b;
    o->propagation = orphan ? PROPAGATION_ORPHAN : PROPAGATION_BACKGROUND;
    o->names_orphans = true;
    o->cascades = !orphan;
    return true;
}

static bool options_propagation(struct request *r, struct mp body, struct delete_options *o)
{
    static const struct {
        const char *name;
        enum propagation propagation;
    } names[] = {{.name = "Background", .propagation = PROPAGATION_BACKGROUND},
                 {.name = "Foreground", .propagation = PROPAGATION_FOREGROUND},
                 {.name = "Orphan", .propagation = PROPAGATION_ORPHAN}};
    struct str text = options_param(r, body, "propagationPolicy");
    if (!text.p) text = mp_str(mp_get(body, "propagationPolicy"));
    if (options_orphan(r, body, o) && text.p)
        return options_refuse_value(r, "propagationPolicy", false, text,
                                    "orphanDependents and deletionPropagation cannot be both "
                                    "set");
    if (!text.p) return true; /* An empty value is not absent, and is rejected below. */
    for (size_t i = 0; i < COUNT_OF(names); i++)
        if (str_is(text, names[i].name)) {
            o->propagation = names[i].propagation;
            return true;
        }
    return options_refuse_value(r, "propagationPolicy", true, text,
                                "supported values: \"Foreground\", \"Background\", \"Orphan\", "
                                "\"nil\"");
}

static void options_preconditions(struct mp body, struct delete_options *o)
{
    struct str uid = mp_str(mp_path(body, "preconditions.uid"));
    struct str version = mp_str(mp_path(body, "preconditions.resourceVersion"));
    /* An invalid resourceVersion must match no object, and no revision ever reaches INT64_MAX. */
    if (version.n && (!str_to_u64(version, &o->revision) || o->revision > INT64_MAX))
        o->revision = INT64_MAX;
    o->has_uid = uid.n > 0;
    /* An invalid UID must match no object, and the UID with all bits set is never assigned. */
    if (uid.n && !uid_parse(uid, &o->uid)) memset(&o->uid, 0xff, sizeof o->uid);
}

bool delete_options_read(struct request *r, struct mp doc, struct delete_options *out)
{
    struct delete_options o = {.write = out->write, .grace_s = -1};
    mp_each(it, mp_get(doc, "dryRun")) {
        if (!mp_is(it.value, "All"))
            return options_refuse_value(r, "dryRun", true, mp_str(it.value),
                                        "supported values: \"All\"");
        o.write.dry_run = true;
    }
    if (!options_grace(r, doc, &o) || !options_propagation(r, doc, &o)) return false;
    if (r->route.kind == kind_job && o.propagation == PROPAGATION_DEFAULT &&
        !legacy_setting_is_enabled(r->api))
        reply_warn(r, STR("child pods are preserved by default when jobs are deleted; set "
                          "propagationPolicy=Background to remove them or set "
                          "propagationPolicy=Orphan to suppress this warning"));
    options_preconditions(doc, &o);
    *out = o;
    return true;
}

bool delete_options_parse(struct request *r, struct delete_options *out)
{
    buf_auto struct buf body = BUF_INIT;
    if (!body_read(r, type_by_name("apis.meta.v1.DeleteOptions"), true, &body)) return false;
    struct mp doc = mp_read_buf(&body);
    struct str kind = mp_str(mp_get(doc, "kind"));
    out->write = (struct write_options){0};
    if (doc.type != MP_MAP && !write_options_parse(r, &out->write)) return false;
    if (!kind.n || str_is(kind, "DeleteOptions")) return delete_options_read(r, doc, out);
    reply_error(r, 400, NULL, "the body of a deletion must be DeleteOptions, not %.*s",
                STR_ARGS(kind));
    return false;
}

/* Admission sees the options as the client gave them. */
static void delete_describe(struct request *r, const struct delete_options *o,
                            const struct command *c)
{
    buf_auto struct buf all = BUF_INIT, given = BUF_INIT;
    command_put_delete_options(c, &all);
    record_write(&given, FIELD_EDIT(NULL, mp_read_buf(&all),
                                    FIELD_IF(o->names_orphans, FIELD_REMOVED("propagationPolicy")),
                                    FIELD_IF(o->names_orphans,
                                             FIELD_BOOL("orphanDependents", !o->cascades))));
    admit_describe(r, mp_read_buf(&given));
    if (!r->route.name.p)
        r->requester = replace_field(r->requester, FIELD_BOOL("ofCollection", true));
}

struct command *delete_command(struct request *r, const struct delete_options *o, istr ns,
                               struct str name)
{
    struct command *c =
        command_new(COMMAND_DELETE, kind_identity(r->route.kind), ns, name, r->user);
    c->grace_s = o->grace_s;
    c->propagation = o->propagation;
    c->has_uid = o->has_uid;
    c->uid = o->uid;
    c->revision = o->revision;
    c->dry_run = o->write.dry_run;
    c->api_version = write_api_version(r);
    if (r->x && !r->requester && admit_is_needed(r, RULE_DELETE, REVIEW_BOTH))
        delete_describe(r, o, c);
    admit_mark_command(r, c);
    return c;
}
