#include "setup/backup/aws_profile.h"

#include "base/mem.h"
#include "base/text_file.h"

#include <strings.h>

static struct str profile_without_prefix(struct str text, const char *prefix)
{
    size_t n = str_starts(text, prefix) ? strlen(prefix) : 0;
    return text_trim((struct str){text.p + n, text.n - n});
}

static struct str profile_unquote(struct str value)
{
    bool is_quoted =
        value.n >= 2 && (*value.p == '"' || *value.p == '\'') && value.p[value.n - 1] == *value.p;
    return is_quoted ? (struct str){value.p + 1, value.n - 2} : value;
}

static void profile_take_line(struct str line, struct s3_settings *out)
{
    const struct {
        const char *name;
        struct str *value;
    } settings[] = {{.name = "aws_access_key_id", .value = &out->access_key},
                    {.name = "aws_secret_access_key", .value = &out->secret_key},
                    {.name = "aws_session_token", .value = &out->session_token},
                    {.name = "aws_region", .value = &out->region},
                    {.name = "region", .value = &out->region}};
    struct str name;
    if (!str_split(&line, '=', &name) || !line.p) return;
    name = profile_without_prefix(name, "export ");
    for (size_t i = 0; i < COUNT_OF(settings); i++)
        if (name.n == strlen(settings[i].name) &&
            strncasecmp(name.p, settings[i].name, name.n) == 0)
            *settings[i].value = profile_unquote(text_trim(line));
}

static void profile_read(struct str text, const char *profile, struct s3_settings *out)
{
    bool applies = true;
    for (struct str line; text_line(&text, &line);) {
        const char *end = str_starts(line, "[") ? memchr(line.p, ']', line.n) : NULL;
        if (end) {
            const struct str section =
                text_trim((struct str){line.p + 1, (size_t)(end - line.p - 1)});
            applies = str_is(profile_unquote(profile_without_prefix(section, "profile ")), profile);
        } else if (applies && line.n) {
            profile_take_line(line, out);
        }
    }
}

struct str aws_profile_region(struct str text, const char *profile)
{
    struct s3_settings settings = {0};
    profile_read(text, profile, &settings);
    return settings.region;
}

int aws_profile_read(struct str text, const char *profile, struct s3_settings *out,
                     struct error *err)
{
    profile_read(text, profile, out);
    if (out->access_key.n && out->secret_key.n) return 0;
    return error_set(err, E_NOTFOUND,
                     "it has no aws_access_key_id and aws_secret_access_key in [%s]", profile);
}
