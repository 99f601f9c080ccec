/* Serves access reviews, which report what a user may do by running the same authorizer as real requests. `kubectl auth
 * can-i` uses them. */
#include "api/auth/authorize.h"
#include "api/auth/delegation.h"
#include "api/auth/endpoints/review.h"
#include "api/server/reply.h"
#include "kube/selector/field_selector.h"
#include "proto/record/record.h"

/* A review that is sent to an earlier state asks about the roles of that time. */
static const struct authorizer *review_choose_authorizer(struct request *r)
{
    const struct authorizer *past = r->api->past_authorizer;
    if (authorizer_may_have_been_off(past)) reply_warn(r, STR(AUTHORIZER_OFF_WARNING));
    return past ? past : r->api->authorizer;
}

/* --- SubjectAccessReview and its variants --- */

static struct rbac_access access_of_spec(struct mp spec)
{
    struct mp path = mp_get(spec, "nonResourceAttributes");
    struct mp resource = mp_get(spec, "resourceAttributes");
    if (path.type == MP_MAP) {
        struct rbac_access a = {.verb = mp_str(mp_get(path, "verb")),
                                .path = mp_str(mp_get(path, "path"))};
        if (!a.path.p) a.path = STR("");
        return a;
    }
    return (struct rbac_access){.verb = mp_str(mp_get(resource, "verb")),
                                .group = mp_str(mp_get(resource, "group")),
                                .resource = mp_str(mp_get(resource, "resource")),
                                .subresource = mp_str(mp_get(resource, "subresource")),
                                .ns = mp_str(mp_get(resource, "namespace")),
                                .name = mp_str(mp_get(resource, "name"))};
}

/* Returns the node to which the review's field selector restricts pods or volumes, if any. If the result points into a
 * parsed selector, *parsed is set to that selector, which the caller frees. */
static struct str reviewed_node(struct mp resource, struct field_selector **parsed)
{
    struct mp selector = mp_get(resource, "fieldSelector"), name = mp_get(resource, "resource");
    struct str text = mp_str(mp_get(selector, "rawSelector"));
    const struct kind *kind = mp_is(name, kind_pod->resource)  ? kind_pod
                              : mp_is(name, kind_pv->resource) ? kind_pv
                                                               : NULL;
    if (!kind || mp_str(mp_get(resource, "group")).n) return (struct str){0};
    const char *field = authorize_node_field(kind);
    mp_each(it, mp_get(selector, "requirements")) {
        struct mp values = mp_get(it.value, "values");
        if (mp_is(mp_get(it.value, "key"), field) && mp_is(mp_get(it.value, "operator"), "In") &&
            values.count == 1)
            return mp_str(mp_at(values, 0));
    }
    if (!text.n || field_selector_parse(kind, NULL, text, parsed, NULL)) return (struct str){0};
    return field_selector_required_value(*parsed, field);
}

static void refuse_unknown(struct request *r)
{
    reply_error(r, 503, NULL, "this master has not read the roles yet; try again");
}

/* The groups do not imply `is_admin` on a server without TLS, whose clients have no credentials. */
static void answer_access(struct request *r, const struct rbac_user *u, bool is_admin)
{
    buf_auto struct buf status = BUF_INIT, why = BUF_INIT;
    struct field_selector *selector = NULL;
    struct rbac_access a = access_of_spec(review_spec(r));
    a.of_node = reviewed_node(mp_get(review_spec(r), "resourceAttributes"), &selector);
    const struct authorizer *z = review_choose_authorizer(r);
    enum verdict verdict = is_admin ? ACCESS_ALLOWED : authorizer_decide(z, u, &a, &why);
    field_selector_free(selector);
    if (verdict == ACCESS_UNKNOWN) {
        refuse_unknown(r);
        return;
    }
    record_write(&status, RECORD(FIELD_BOOL("allowed", verdict == ACCESS_ALLOWED),
                                 OMIT_EMPTY(FIELD_TEXT("reason", &why))));
    review_answer(r, &status);
}

static void answer_delegated_access(struct request *r)
{
    buf_auto struct buf status = BUF_INIT;
    const struct rbac_access a = access_of_spec(review_spec(r));
    enum verdict verdict = delegation_decide(r, &a);
    record_write(&status, RECORD(FIELD_BOOL("allowed", verdict == ACCESS_ALLOWED)));
    if (verdict == ACCESS_UNKNOWN)
        delegation_wait(r);
    else
        review_answer(r, &status);
}

void review_own_access(struct request *r)
{
    if (delegation_is_enabled(r->api) && !r->masters && !r->api->live) {
        answer_delegated_access(r);
        return;
    }
    struct request_user u;
    request_user_init(&u, r);
    answer_access(r, &u.user, r->masters);
    request_user_free(&u);
}

void review_access(struct request *r)
{
    struct mp spec = review_spec(r), groups = mp_get(spec, "groups");
    /* The field is called "group" in v1beta1. */
    if (groups.type == MP_END) groups = mp_get(spec, "group");
    answer_access(r, &(struct rbac_user){mp_str(mp_get(spec, "user")), groups}, false);
}

/* --- SelfSubjectRulesReview --- */

struct rule_lists {
    struct record_list resources, paths;
};

#define RULE_PART(name, rule)                                                                      \
    OMIT_EMPTY(FIELD_ARRAY(name, FIELD_ITEMS_OF(mp_get((rule)->doc, name))))

static bool add_rule(void *ctx, const struct rbac_rule *rule)
{
    struct rule_lists *l = ctx;
    if (rule->resources.count) {
        record_list_add(&l->resources,
                        RECORD(RULE_PART("verbs", rule), RULE_PART("apiGroups", rule),
                               RULE_PART("resources", rule), RULE_PART("resourceNames", rule)));
    }
    if (rule->paths.count) {
        record_list_add(&l->paths,
                        RECORD(RULE_PART("verbs", rule), RULE_PART("nonResourceURLs", rule)));
    }
    return true;
}

/* Adds two rules that together allow everything. */
static void add_wildcards(struct rule_lists *l)
{
    struct record_field all = FIELD_TEXT(NULL, "*");
    record_list_add(&l->resources, RECORD(FIELD_ARRAY("verbs", all), FIELD_ARRAY("apiGroups", all),
                                          FIELD_ARRAY("resources", all)));
    record_list_add(&l->paths,
                    RECORD(FIELD_ARRAY("verbs", all), FIELD_ARRAY("nonResourceURLs", all)));
}

void review_own_rules(struct request *r)
{
    const struct authorizer *z = review_choose_authorizer(r);
    const struct rbac *table = authorizer_table(z);
    struct str ns = mp_str(mp_get(review_spec(r), "namespace"));
    struct rule_lists l = {0};
    buf_auto struct buf status = BUF_INIT;
    bool everything = r->masters || !z;
    if (!everything && !table) {
        refuse_unknown(r);
        return;
    }
    struct request_user u;
    request_user_init(&u, r);
    if (everything)
        add_wildcards(&l);
    else
        rbac_each_rule(table, &u.user, ns, add_rule, &l);
    request_user_free(&u);
    record_write(&status,
                 RECORD(FIELD_LIST("resourceRules", &l.resources),
                        FIELD_LIST("nonResourceRules", &l.paths), FIELD_BOOL("incomplete", false)));
    review_answer(r, &status);
    record_list_free(&l.resources);
    record_list_free(&l.paths);
}
