#include "client/mcp/backend.h"

#include "api/server/coverage.h"
#include "base/mem.h"
#include "client/past/past_cli.h"
#include "history/query/question.h"
#include "proto/record/record.h"
#include "terminal/print.h"

struct cluster_backend {
    struct mcp_backend backend;
    struct past_cli past;
    struct catalog types;
    char *types_prefix; /* The point in time of `types`, as for catalog_load, or NULL. */
};

/* An assistant does not see stderr, so objects and errors also get what history queries report as "notRecorded". */
static int cluster_put_result(int rc, struct str warnings, struct mp result, struct buf *packed,
                              struct error *err)
{
    record_list_auto struct record_list missing = {0};
    buf_auto struct buf message = BUF_INIT;
    if (rc) buf_puts(&message, err->text);
    for (struct str line; warnings.n && str_split(&warnings, '\n', &line);) {
        if (str_starts(line, COVERAGE_WARNING)) {
            record_list_add(&missing, FIELD_TEXT(NULL, line));
            buf_printf(&message, "; %.*s", STR_ARGS(line));
        } else {
            print_line(stderr, "Warning: %.*s", STR_ARGS(line));
        }
    }
    if (rc) return missing.count ? error_set(err, rc, "%s", message.data) : rc;
    if (missing.count && mp_get(result, "notRecorded").type == MP_END)
        record_write(packed, RECORD(FIELD_MAP("notRecorded", FIELD_LIST("warnings", &missing)),
                                    FIELD_OTHERS(result)));
    else
        record_write(packed, FIELD_VALUE(NULL, result));
    return 0;
}

static int cluster_get(struct mcp_backend *b, const char *path, struct buf *packed,
                       struct error *err)
{
    struct cluster_backend *c = container_of(b, struct cluster_backend, backend);
    session_answer_auto struct session_answer answer = {0};
    buf_auto struct buf warnings = BUF_INIT;
    c->past.warnings = &warnings;
    int rc = past_cli_ask(&c->past, path, &answer, err);
    /* This process may outlive the CA file that it read at its start. */
    if (rc && !answer.status && !session_renew_credentials(c->past.session, NULL))
        rc = past_cli_ask(&c->past, path, &answer, err);
    c->past.warnings = NULL;
    return cluster_put_result(rc, buf_str(&warnings), mp_read_buf(&answer.packed), packed, err);
}

static int cluster_find_type(struct mcp_backend *b, const char *prefix, const char *word,
                             const struct api_type **out, struct error *err)
{
    struct cluster_backend *c = container_of(b, struct cluster_backend, backend);
    bool is_loaded = c->types_prefix && strcmp(c->types_prefix, prefix) == 0;
    *out = is_loaded ? catalog_find_by_name(&c->types, word) : NULL;
    if (*out) return 0;
    /* The first request reports a wrong time or a missing permission. */
    buf_auto struct buf versions = BUF_INIT;
    mem_auto char *path = mem_printf("%s/api", prefix);
    int rc = cluster_get(b, path, &versions, err);
    if (rc) return rc;
    catalog_free(&c->types);
    mem_free(c->types_prefix);
    c->types_prefix = mem_strdup(prefix);
    rc = catalog_load(&c->types, c->past.session, prefix, err);
    *out = catalog_find_by_name(&c->types, word);
    /* An aggregated API that is down must not hide the types that were found before it. */
    return *out ? 0 : rc;
}

struct mcp_backend *mcp_backend_new(struct session *session)
{
    session_add_header(session, HIDE_SECRETS_HEADER, STR("true"));
    struct cluster_backend *c = mem_new(struct cluster_backend);
    c->past.session = session;
    c->backend = (struct mcp_backend){
        .get = cluster_get, .find_type = cluster_find_type, .ns = session_namespace(session)};
    return &c->backend;
}

void mcp_backend_free(struct mcp_backend *b)
{
    struct cluster_backend *c = container_of(b, struct cluster_backend, backend);
    catalog_free(&c->types);
    mem_free(c->types_prefix);
    mem_free(c);
}
