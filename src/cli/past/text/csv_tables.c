#include "cli/past/text/csv_tables.h"

#include "cli/past/text/changes_text.h"
#include "kube/manifest/secret_values.h"

static struct mp unless_secret(const struct csv_row *row, struct mp value)
{
    bool of_secret = secret_values_are_in_resource(mp_str(mp_get(row->item, "resource")),
                                                   mp_str(mp_get(row->item, "name")));
    return field_shown_value(value, mp_str(mp_get(row->part, "path")), of_secret, row->scratch);
}

static struct mp evidence_of_step(const struct csv_row *row, struct mp step)
{
    mp_each(it, mp_get(row->document, "steps"))
        if (mp_same(mp_get(it.value, "step"), step)) return mp_get(it.value, "evidence");
    return (struct mp){0};
}

static struct mp text_of_first(const struct csv_row *row, struct mp list)
{
    (void)row;
    return mp_get(mp_at(list, 0), "text");
}

/* clang-format off */
#define AUTHOR_COLUMNS {.title = "revision"}, {.title = "time", .is_generated = true}, {.title = "who"}, \
    {.title = "authenticatedAs", .path = "caller.user"}
#define OBJECT_COLUMNS {.title = "resource"}, {.title = "namespace"}, {.title = "name"}
#define CLIENT_COLUMNS {.title = "address", .path = "caller.address"}, {.title = "agent", .path = "caller.agent"}, \
    {.title = "credential", .path = "caller.credential"}
#define REPEAT_COLUMNS {.title = "count"}, {.title = "firstTimestamp", .is_generated = true}, \
    {.title = "lastTimestamp", .is_generated = true}
/* clang-format on */

static const struct csv_table_column changes_columns[] = {
    AUTHOR_COLUMNS,
    OBJECT_COLUMNS,
    {.title = "change"},
    {.title = "field", .path = "path"},
    {.title = "old", .convert = unless_secret},
    {.title = "new", .convert = unless_secret},
    {.title = "cause"},
    {.title = "release", .path = "release.text"},
    {.title = "uid", .is_generated = true},
    CLIENT_COLUMNS,
    {.title = "auditID", .is_generated = true},
    {.title = "changedBy", .path = "caller.changedBy"},
    {.title = "attribution", .path = "caller.attribution", .is_for_recordings = true},
    {.title = "observed", .path = "caller.observed", .is_for_recordings = true},
    {0},
};

static const struct csv_table_column access_columns[] = {
    AUTHOR_COLUMNS,
    OBJECT_COLUMNS,
    {.title = "reason"},
    {.title = "verb"},
    {.title = "workload"},
    {.title = "container"},
    {.title = "detail"},
    {.title = "text"},
    REPEAT_COLUMNS,
    CLIENT_COLUMNS,
    {0},
};

static const struct csv_table_column trail_columns[] = {
    AUTHOR_COLUMNS,
    OBJECT_COLUMNS,
    {.title = "text"},
    {.title = "step"},
    {.title = "certain"},
    {.title = "evidence", .path = "step", .convert = evidence_of_step},
    REPEAT_COLUMNS,
    CLIENT_COLUMNS,
    {.title = "auditID", .is_generated = true},
    {0},
};

static const struct csv_table_column who_can_columns[] = {
    {.title = "kind", .path = "subject.kind"},
    {.title = "subject", .path = "subject.name"},
    {.title = "namespace"},
    {.title = "bindingKind", .path = "binding.kind"},
    {.title = "binding", .path = "binding.name"},
    {.title = "roleKind", .path = "role.kind"},
    {.title = "role", .path = "role.name"},
    {.title = "from", .path = "from.time", .is_generated = true},
    {.title = "fromRevision", .path = "from.revision"},
    {.title = "orEarlier", .path = "from.orEarlier"},
    {.title = "grantedBy", .path = "granted.who"},
    {.title = "grantImpersonator", .path = "granted.caller.user"},
    {.title = "howGranted", .path = "granted.text"},
    {.title = "to", .path = "to.time", .is_generated = true},
    {.title = "toRevision", .path = "to.revision"},
    {.title = "revokedBy", .path = "revoked.who"},
    {.title = "revokeImpersonator", .path = "revoked.caller.user"},
    {.title = "howRevoked", .path = "revoked.text"},
    {0},
};

static const struct csv_table_column devices_columns[] = {
    {.title = "node"},
    {.title = "resource"},
    {.title = "device"},
    {.title = "count"},
    {.title = "namespace"},
    {.title = "pod"},
    {.title = "owner"},
    {.title = "claim"},
    {.title = "adminAccess"},
    {.title = "from", .path = "from.time", .is_generated = true},
    {.title = "fromRevision", .path = "from.revision"},
    {.title = "orEarlier", .path = "from.orEarlier"},
    {.title = "to", .path = "to.time", .is_generated = true},
    {.title = "toRevision", .path = "to.revision"},
    {0},
};

static const struct csv_table_column outages_columns[] = {
    {.title = "namespace"},
    {.title = "name"},
    {.title = "from", .path = "from.time", .is_generated = true},
    {.title = "to", .path = "to.time", .is_generated = true},
    {.title = "seconds"},
    {.title = "ready"},
    {.title = "wanted"},
    {.title = "text"},
    {.title = "verdict"},
    {.title = "likelyCause", .path = "likely", .convert = text_of_first},
    {0},
};

static const struct csv_table_column search_columns[] = {
    OBJECT_COLUMNS,
    {.title = "field"},
    {.title = "base64"},
    {.title = "who"},
    {.title = "versions"},
    {.title = "from", .path = "from.time", .is_generated = true},
    {.title = "fromRevision", .path = "from.revision"},
    {.title = "until", .path = "until.time", .is_generated = true},
    {.title = "untilRevision", .path = "until.revision"},
    {.title = "continuesAfter", .path = "goesOn.revision"},
    {.title = "present"},
    {0},
};

static const struct csv_table_column diff_columns[] = {
    OBJECT_COLUMNS,
    {.title = "change"},
    {.title = "recreated"},
    {.title = "temporary"},
    {.title = "who", .path = "actors"},
    {.title = "field", .path = "path"},
    {.title = "old", .convert = unless_secret},
    {.title = "new", .convert = unless_secret},
    {0},
};

static const struct csv_table_column drift_columns[] = {
    OBJECT_COLUMNS,
    {.title = "change"},
    {.title = "field", .path = "path"},
    {.title = "file", .path = "old", .convert = unless_secret},
    {.title = "live", .path = "new", .convert = unless_secret},
    AUTHOR_COLUMNS,
    {0},
};

static const struct csv_table_column why_columns[] = {
    AUTHOR_COLUMNS,
    OBJECT_COLUMNS,
    {.title = "text"},
    {0},
};

static const struct {
    const char *command;
    struct csv_table table;
} csv_tables[] = {
    {.command = "past changes", .table = {.columns = changes_columns, .parts = "fields"}},
    {.command = "past audit", .table = {.columns = changes_columns, .parts = "fields"}},
    {.command = "past access", .table = {.columns = access_columns}},
    {.command = "past trail", .table = {.columns = trail_columns}},
    {.command = "past who-can", .table = {.columns = who_can_columns}},
    {.command = "past devices", .table = {.columns = devices_columns}},
    {.command = "past outages", .table = {.columns = outages_columns}},
    {.command = "past search", .table = {.columns = search_columns}},
    {.command = "past diff", .table = {.columns = diff_columns, .parts = "fields"}},
    {.command = "past drift", .table = {.columns = drift_columns, .parts = "fields"}},
    {.command = "past why", .table = {.columns = why_columns, .list = "chain"}},
};

const struct csv_table *csv_table_of(const char *command)
{
    for (size_t i = 0; i < COUNT_OF(csv_tables); i++)
        if (strcmp(command, csv_tables[i].command) == 0) return &csv_tables[i].table;
    return NULL;
}
