#include "setup/clusterset/membership.h"

#include "base/mem.h"
#include "client/polling.h"
#include "kube/multicluster/import.h"
#include "proto/object/condition.h"
#include "proto/scalar/names.h"
#include "setup/clusterset/definitions.h"
#include "terminal/print.h"

#include <sodium.h>

/* --- checks --- */

static int choose_id(struct member_cluster *m, struct str wanted, struct error *err)
{
    session_answer_auto struct session_answer answer = {0};
    int rc =
        member_cluster_call(m, "GET", &answer, err, PROPERTIES_PATH "/" CLUSTERSET_ID_PROPERTY);
    if (rc) return rc;
    struct str stored = mp_str(mp_path(mp_read_buf(&answer.packed), "spec.value"));
    struct str id = stored.n ? stored : wanted.n ? wanted : str_of(m->place);
    if (wanted.n && !str_eq(id, wanted))
        return error_set(err, E_CONFLICT,
                         "%s already has another ID; to change it, leave the cluster set and run "
                         "'kubectl delete clusterproperty " CLUSTERSET_ID_PROPERTY "'",
                         m->place);
    if (name_check_dns_label(id))
        return error_set(err, E_INVALID, "%s needs an ID that is a DNS label, as in east=%s",
                         m->place, m->place);
    snprintf(m->id, sizeof m->id, "%.*s", STR_ARGS(id));
    return 0;
}

static int check_no_other_implementation(struct member_cluster *m, struct error *err)
{
    session_answer_auto struct session_answer answer = {0};
    int rc =
        member_cluster_call(m, "GET", &answer, err,
                            IMPORTS_PATH "?limit=1&labelSelector=%%21" CLUSTERSET_IMPORTED_LABEL);
    if (rc || !mp_get(mp_read_buf(&answer.packed), "items").count) return rc;
    return error_set(err, E_CONFLICT,
                     "%s has ServiceImports of another implementation; uninstall that and delete "
                     "them first, or both would write the same objects",
                     m->place);
}

/* `field` and `option` name the ranges of `b` that the pods of `a` must stay out of. */
static int check_ranges(const struct member_cluster *a, const struct member_cluster *b,
                        const char *field, const char *option, struct error *err)
{
    struct import_ranges pods = {0}, others = {0};
    struct ip_range pair[2];
    char first[IP_RANGE_TEXT], second[IP_RANGE_TEXT];
    import_ranges_add(&pods, member_cluster_field(a, "podRanges"));
    import_ranges_add(&others, member_cluster_field(b, field));
    if (!import_ranges_overlap(&pods, &others, pair)) return 0;
    return error_set(
        err, E_CONFLICT,
        "the pod range %s of %s overlaps with %s, the %s of %s, so an address would "
        "not identify one pod. Create one of the clusters with another --cluster-cidr; "
        "'logship import' copies its namespaces",
        ip_range_text(pair[0], first), a->id, ip_range_text(pair[1], second), option, b->id);
}

static int check_pair(const struct member_cluster *a, const struct member_cluster *b,
                      struct error *err)
{
    if (strcmp(a->id, b->id) == 0)
        return error_set(err, E_CONFLICT, "%s and %s have the same ID, %s", a->place, b->place,
                         a->id);
    if (mp_same(member_cluster_field(a, "caBundle"), member_cluster_field(b, "caBundle")) &&
        mp_same(member_cluster_field(a, "addresses"), member_cluster_field(b, "addresses")))
        return error_set(err, E_CONFLICT, "%s and %s are the same cluster", a->place, b->place);
    int rc = check_ranges(a, b, "podRanges", "--cluster-cidr", err);
    return rc ? rc : check_ranges(a, b, "serviceRanges", "--service-cluster-ip-range", err);
}

/* Returns the HOST:PORT of an --address option if it is meant for this cluster, and NULL otherwise. */
static const char *address_for(const struct member_cluster *m, const char *option)
{
    // NOLINTNEXTLINE(clang-analyzer-core.NonNullParamChecker): `id` is an array, so it is never NULL
    size_t n = strlen(m->id);
    return strncmp(option, m->id, n) == 0 && option[n] == '=' ? option + n + 1 : NULL;
}

static int check_address_options(const struct member_cluster *all, size_t count,
                                 const struct option_list *options, struct error *err)
{
    for (size_t k = 0; k < options->count; k++) {
        const char *address = NULL;
        for (size_t i = 0; !address && i < count; i++)
            address = address_for(&all[i], options->items[k]);
        if (!address || !strchr(address, ':') || strchr(address, '/'))
            return error_set(err, E_INVALID,
                             "--address %s: write ID=HOST:PORT, with the ID of one of the clusters",
                             options->items[k]);
    }
    return 0;
}

static int check_clusters(struct member_cluster *all, const struct str *wanted_ids, size_t count,
                          struct error *err)
{
    int rc = 0;
    for (size_t i = 0; !rc && i < count; i++) {
        if (!all[i].id[0]) rc = check_no_other_implementation(&all[i], err);
        if (!rc) rc = choose_id(&all[i], wanted_ids[i], err);
    }
    for (size_t i = 0; i < count; i++)
        for (size_t k = 0; !rc && k < count; k++)
            if (i != k) rc = check_pair(&all[i], &all[k], err);
    return rc;
}

/* --- the objects --- */

static bool is_local_address(struct str address)
{
    return str_starts(address, "127.") || str_starts(address, "localhost:") ||
           str_starts(address, "[::1]:");
}

/* With the addresses of the member's other sites, its peers still reach it after a promotion. */
static void add_other_sites(struct mp sites, struct record_list *out)
{
    enum { ADDRESSES_MAX = 16 }; /* The CRD of ClusterSetMember allows no more. */
    mp_each(it, mp_get(sites, "masters"))
        if (out->count < ADDRESSES_MAX &&
            !str_eq(mp_str(mp_get(it.value, "site")), mp_str(mp_get(sites, "self"))))
            record_list_add(out, FIELD_TEXT(NULL, mp_get(it.value, "apiAddress")));
}

/* The default is the kubeconfig's server, which may be a load balancer, followed by the masters' own addresses. A
 * server on loopback is a tunnel or a proxy, unless the masters are there too. */
static void add_member_addresses(const struct member_cluster *m, const struct option_list *options,
                                 struct record_list *out)
{
    struct mp masters = member_cluster_field(m, "addresses");
    const struct server_url url = *session_url(m->session);
    for (size_t k = 0; k < options->count; k++)
        record_list_add(out, OMIT_EMPTY(FIELD_TEXT(NULL, address_for(m, options->items[k]))));
    if (out->count) return;
    bool uses_server = url.secure && !is_local_address(str_of(url.address));
    if (uses_server) record_list_add(out, FIELD_TEXT(NULL, (const char *)url.address));
    mp_each(it, masters)
        if (!uses_server || !(mp_is(it.value, url.address) || is_local_address(mp_str(it.value))))
            record_list_add(out, FIELD_TEXT(NULL, it.value));
    add_other_sites(mp_read_buf(&m->sites.packed), out);
}

#define FIELD_HEAD(version, kind, name)                                                            \
    FIELD_GROUP(FIELD_TEXT("apiVersion", version), FIELD_TEXT("kind", kind),                       \
                FIELD_MAP("metadata", FIELD_TEXT("name", name)))

static int join_itself(struct member_cluster *m, struct error *err)
{
    const char *id = m->id;
    int rc = clusterset_install_definitions(m, err);
    if (!rc)
        rc = member_cluster_apply(
            m, PROPERTIES_PATH, CLUSTERSET_ID_PROPERTY,
            RECORD(FIELD_HEAD("about.k8s.io/v1alpha1", "ClusterProperty", CLUSTERSET_ID_PROPERTY),
                   FIELD_MAP("spec", FIELD_TEXT("value", id))),
            err);
    if (rc) return rc;
    return member_cluster_apply(
        m, MEMBERS_PATH, id,
        RECORD(FIELD_HEAD("logship.io/v1alpha1", "ClusterSetMember", id),
               FIELD_MAP("spec", FIELD_VALUE("podRanges", member_cluster_field(m, "podRanges")))),
        err);
}

/* Gives `reader` a new token for the exports of `other`, and writes the digest that `other` must accept. */
static int issue_token(struct member_cluster *reader, const struct member_cluster *other,
                       char digest_text[DIGEST_HEX], struct error *err)
{
    unsigned char random[32];
    char token[2 * sizeof random + 1];
    randombytes_buf(random, sizeof random);
    sodium_bin2hex(token, sizeof token, random, sizeof random);
    struct digest digest = digest_of(token, strlen(token));
    digest_hex(&digest, digest_text);
    mem_auto char *name = mem_printf(CLUSTERSET_SECRET_PREFIX "%s", other->id);
    return member_cluster_apply(
        reader, TOKENS_PATH, name,
        RECORD(FIELD_HEAD("v1", "Secret", name),
               FIELD_MAP("data", FIELD_BYTES("token", token, strlen(token)))),
        err);
}

static int add_member(struct member_cluster *to, const struct member_cluster *other,
                      const char *digest, const struct option_list *options, struct error *err)
{
    record_list_auto struct record_list addresses = {0};
    const char *id = other->id;
    add_member_addresses(other, options, &addresses);
    struct record_field spec =
        FIELD_MAP("spec", FIELD_LIST("addresses", &addresses),
                  FIELD_VALUE("caBundle", member_cluster_field(other, "caBundle")),
                  FIELD_VALUE("podRanges", member_cluster_field(other, "podRanges")),
                  FIELD_TEXT("tokenDigest", digest));
    return member_cluster_apply(
        to, MEMBERS_PATH, id,
        RECORD(FIELD_HEAD("logship.io/v1alpha1", "ClusterSetMember", id), spec), err);
}

static int join_pair(struct member_cluster *a, struct member_cluster *b,
                     const struct option_list *addresses, struct error *err)
{
    char digest_of_a[DIGEST_HEX], digest_of_b[DIGEST_HEX];
    int rc = issue_token(a, b, digest_of_a, err);
    if (!rc) rc = issue_token(b, a, digest_of_b, err);
    if (!rc) rc = add_member(a, b, digest_of_b, addresses, err);
    return rc ? rc : add_member(b, a, digest_of_a, addresses, err);
}

/* Clusters do not pass on each other's exports, so a member that the user has not named learns nothing. */
static int warn_about_unnamed_members(struct member_cluster *m, const struct member_cluster *all,
                                      size_t count, struct error *err)
{
    session_answer_auto struct session_answer answer = {0};
    int rc = member_cluster_call(m, "GET", &answer, err, MEMBERS_PATH);
    struct mp members = mp_get(mp_read_buf(&answer.packed), "items");
    for (struct mp_iter it = mp_items(members); !rc && mp_iter_next(&it);) {
        struct str name = mp_str(mp_path(it.value, "metadata.name"));
        bool is_named = false;
        for (size_t i = 0; i < count; i++) is_named |= str_is(name, all[i].id);
        if (!is_named)
            print_line(stderr,
                       "Warning: %s also has the member %.*s, which this command does not connect "
                       "to the others because you did not name it.",
                       m->id, STR_ARGS(name));
    }
    return rc;
}

int clusterset_join(struct member_cluster *all, const struct str *wanted_ids, size_t count,
                    const struct option_list *addresses, struct error *err)
{
    int rc = check_clusters(all, wanted_ids, count, err);
    if (!rc) rc = check_address_options(all, count, addresses, err);
    if (rc) return rc;
    for (size_t i = 0; !rc && i < count; i++) rc = join_itself(&all[i], err);
    for (size_t i = 0; i < count; i++)
        for (size_t k = 0; !rc && k < i; k++) rc = join_pair(&all[k], &all[i], addresses, err);
    for (size_t i = 0; !rc && i < count; i++)
        rc = warn_about_unnamed_members(&all[i], all, count, err);
    return rc ? error_wrap(err, rc, "interrupted; run this command again to continue") : 0;
}

/* --- leaving --- */

/* Removes members and their tokens. The controller then removes what it has imported from them. */

/* The Secret goes first, so that a repeated command still finds the member and finishes the work. */
static int remove_member(struct member_cluster *m, struct str id, bool *existed, struct error *err)
{
    session_answer_auto struct session_answer answer = {0};
    int rc = member_cluster_call(m, "DELETE", &answer, err,
                                 TOKENS_PATH "/" CLUSTERSET_SECRET_PREFIX "%.*s", STR_ARGS(id));
    if (!rc)
        rc = member_cluster_call(m, "DELETE", &answer, err, MEMBERS_PATH "/%.*s", STR_ARGS(id));
    *existed = answer.status != 404;
    return rc;
}

static int remove_all_members(struct member_cluster *m, struct error *err)
{
    session_answer_auto struct session_answer answer = {0};
    bool existed;
    int rc = member_cluster_call(m, "GET", &answer, err, MEMBERS_PATH);
    struct mp members = mp_get(mp_read_buf(&answer.packed), "items");
    for (struct mp_iter it = mp_items(members); !rc && mp_iter_next(&it);) {
        struct str name = mp_str(mp_path(it.value, "metadata.name"));
        if (!str_is(name, m->id)) rc = remove_member(m, name, &existed, err);
    }
    if (!rc) rc = remove_member(m, str_of(m->id), &existed, err);
    if (!rc)
        print_line(
            stdout,
            "%s has left the cluster set. Its imports are removed, and its ServiceExports remain.",
            m->id);
    return rc;
}

int clusterset_leave(struct member_cluster *m, const char *id, struct error *err)
{
    bool existed = false;
    if (name_check_dns_label(str_of(id)))
        return error_set(
            err, E_INVALID,
            "'%s' is not the ID of a cluster; 'logship clusterset status' lists the IDs", id);
    if (strcmp(m->id, id) == 0) return remove_all_members(m, err);
    int rc = m->id[0] ? remove_member(m, str_of(id), &existed, err) : 0;
    if (!rc && existed)
        print_line(stdout, "%s no longer exchanges Services with %s.", m->id, id);
    else if (!rc)
        print_line(stdout, "%s has no member %s, so nothing was changed there.", m->place, id);
    return rc;
}

/* --- status --- */

/* Reads the state of the members as each cluster sees it. */

/* Adds a record for each member of the cluster, and counts those that are not ready. */
static int add_member_records(struct member_cluster *m, struct record_list *out, size_t *unready,
                              struct error *err)
{
    session_answer_auto struct session_answer answer = {0};
    if (!m->id[0])
        return error_set(err, E_NOTFOUND,
                         "%s is not a member of a cluster set; see 'logship clusterset --help'",
                         m->place);
    int rc = member_cluster_call(m, "GET", &answer, err, MEMBERS_PATH);
    struct mp members = mp_get(mp_read_buf(&answer.packed), "items");
    for (struct mp_iter it = mp_items(members); !rc && mp_iter_next(&it);) {
        struct mp conditions = mp_path(it.value, "status.conditions");
        struct mp ready = condition_find(conditions, STR("Ready"));
        bool is_current = mp_same(mp_path(it.value, "status.observedGeneration"),
                                  mp_path(it.value, "metadata.generation"));
        bool is_ready = is_current && condition_is_true(conditions, STR("Ready"));
        record_list_add(
            out, RECORD(FIELD_TEXT("cluster", str_of(m->id)),
                        FIELD_TEXT("member", mp_path(it.value, "metadata.name")),
                        FIELD_TEXT("podRange", mp_at(mp_path(it.value, "spec.podRanges"), 0)),
                        FIELD_TEXT("state",
                                   is_current ? mp_str(mp_get(ready, "reason")) : STR("Pending")),
                        FIELD_TEXT("message", is_current ? mp_str(mp_get(ready, "message"))
                                                         : STR("no response yet")),
                        FIELD_BOOL("ready", is_ready)));
        *unready += !is_ready;
    }
    return rc;
}

int clusterset_list_members(struct member_cluster *all, size_t count, uint64_t wait_ms,
                            struct record_list *out, struct error *err)
{
    enum { PAUSE_MS = 200 };
    size_t unready = 1;
    int rc = 0;
    for (struct polling p = polling_start(wait_ms, PAUSE_MS); !rc && unready && polling_next(&p);) {
        unready = 0;
        record_list_free(out);
        *out = (struct record_list){0};
        for (size_t i = 0; !rc && i < count; i++)
            rc = add_member_records(&all[i], out, &unready, err);
    }
    return rc;
}
