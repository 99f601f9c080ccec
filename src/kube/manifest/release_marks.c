#include "kube/manifest/release_marks.h"

#include "proto/codec/mp_search.h"

#include <ctype.h>

struct str release_label(struct mp body, const char *key)
{
    return mp_str(mp_get(mp_path(body, "metadata.labels"), key));
}

struct str release_annotation(struct mp body, const char *key)
{
    return mp_str(mp_get(mp_path(body, "metadata.annotations"), key));
}

struct str release_instance(struct mp body)
{
    return release_label(body, "app.kubernetes.io/instance");
}

struct str release_helm_hook(struct mp body)
{
    return release_annotation(body, "helm.sh/hook");
}

bool release_is_hook(struct mp body)
{
    return release_helm_hook(body).n || release_annotation(body, "argocd.argoproj.io/hook").n;
}

bool release_list_has(struct str list, const char *items)
{
    for (struct str item; list.n && str_split(&list, ',', &item);) {
        buf_auto struct buf plain = BUF_INIT;
        for (size_t i = 0; i < item.n; i++)
            if (!isspace((unsigned char)item.p[i]))
                buf_putc(&plain, (char)tolower((unsigned char)item.p[i]));
        if (str_is_one_of(buf_str(&plain), items)) return true;
    }
    return false;
}

bool release_is_in_crds(struct str path)
{
    for (struct str chart, directory;
         path.n && str_split(&path, '/', &chart) && str_split(&path, '/', &directory);)
        if (!str_is(directory, "charts")) return str_is(directory, "crds");
    return false;
}

/* The field manager is named after the program's file, which need not be "helm". */
struct mp release_helm_fields(struct mp body)
{
    struct mp found = {0};
    mp_path_each(it, body, "metadata.managedFields")
        if (mp_is(mp_get(it.value, "manager"), "helm") ||
            (!found.type && mp_has_member(it.value, "f:meta.helm.sh/release-name", NULL)))
            found = it.value;
    return found;
}

/* Returns the offset after the last of these characters in the text, or 0 if it has none of them. */
static size_t after_last_of(struct str text, const char *characters)
{
    while (text.n && !(text.p[text.n - 1] && strchr(characters, text.p[text.n - 1]))) text.n--;
    return text.n;
}

static struct str text_from(struct str text, size_t at)
{
    return at ? (struct str){text.p + at, text.n - at} : text;
}

bool release_parse_helm_record(struct str record, struct str *name, uint64_t *version)
{
    static const char prefix[] = HELM_RECORD_PREFIX "v1.";
    if (!str_starts(record, prefix)) return false;
    struct str rest = text_from(record, sizeof prefix - 1);
    size_t at = after_last_of(rest, ".");
    if (at < 2 || !str_starts(text_from(rest, at), "v")) return false;
    *name = (struct str){rest.p, at - 1};
    return str_to_u64(text_from(rest, at + 1), version);
}

struct str release_of_helm_record(struct str record)
{
    struct str name;
    uint64_t version;
    return release_parse_helm_record(record, &name, &version) ? name : (struct str){0};
}

static struct release_owner owner_if_complete(struct str ns, struct str name)
{
    return ns.n ? (struct release_owner){ns, name} : (struct release_owner){0};
}

struct release_owner release_helm_owner(struct mp body)
{
    return owner_if_complete(release_annotation(body, "meta.helm.sh/release-namespace"),
                             release_annotation(body, "meta.helm.sh/release-name"));
}

static struct str argo_mark(struct mp body)
{
    struct str id = release_annotation(body, "argocd.argoproj.io/tracking-id"), name = {0};
    if (id.n) str_split(&id, ':', &name);
    return name.n ? name : release_label(body, "argocd.argoproj.io/instance");
}

bool release_has_argo_mark(struct mp body)
{
    return argo_mark(body).n;
}

struct release_owner release_argo_owner(struct mp body)
{
    struct str name = argo_mark(body);
    if (!name.n) name = release_instance(body);
    /* An Application outside Argo CD's namespace is written as "NAMESPACE_NAME". */
    size_t at = after_last_of(name, "_");
    return (struct release_owner){{name.p, at ? at - 1 : 0}, text_from(name, at)};
}

bool release_is_ignored_by_flux(struct mp body)
{
    static const char key[] = "kustomize.toolkit.fluxcd.io/reconcile";
    return str_is(release_annotation(body, key), "disabled") ||
           str_is(release_label(body, key), "disabled");
}

struct release_owner release_kustomization_owner(struct mp body)
{
    return owner_if_complete(release_label(body, "kustomize.toolkit.fluxcd.io/namespace"),
                             release_label(body, "kustomize.toolkit.fluxcd.io/name"));
}

struct release_owner release_helm_release_owner(struct mp body)
{
    return owner_if_complete(release_label(body, "helm.toolkit.fluxcd.io/namespace"),
                             release_label(body, "helm.toolkit.fluxcd.io/name"));
}

struct str release_parse_commit(struct str revision)
{
    enum { SHA1_DIGITS = 40, SHA256_DIGITS = 64 };
    struct str hash = text_from(revision, after_last_of(revision, ":/"));
    for (size_t i = 0; i < hash.n; i++)
        if (!isxdigit((unsigned char)hash.p[i])) return (struct str){0};
    /* "sha256:HASH" is the digest of an OCI artifact or a bucket. */
    bool is_commit = hash.n == SHA1_DIGITS || (hash.n == SHA256_DIGITS && hash.n == revision.n);
    return is_commit ? hash : (struct str){0};
}

void release_put_repository(struct str url, struct buf *out)
{
    size_t scheme = 0, end = 0;
    while (scheme < url.n && (isalnum((unsigned char)url.p[scheme]) || url.p[scheme] == '+'))
        scheme++;
    scheme = str_starts(text_from(url, scheme), "://") ? scheme + strlen("://") : 0;
    while (end < url.n && url.p[end] != '?' && url.p[end] != '#') end++;
    /* A password may contain an unescaped slash, so the user part extends to the last "@" of the whole URL. */
    size_t host = after_last_of(url, "@");
    if (host < scheme) host = scheme;
    if (host >= end) return;
    buf_append(out, url.p, scheme);
    buf_append(out, url.p + host, end - host);
}
