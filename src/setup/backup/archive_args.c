#include "setup/backup/archive_args.h"

#include "base/files.h"
#include "base/mem.h"
#include "base/text_file.h"
#include "net/http_client/http_proxy.h"
#include "setup/backup/aws_profile.h"
#include "setup/backup/download_display.h"

#include <unistd.h>

enum { PASSPHRASE_FILE_MAX = 64 << 10 };

static bool args_name_s3(const struct archive_args *a)
{
    return a->endpoint || a->region || a->ca_file || a->credentials_file || a->addressing ||
           a->proxy;
}

bool archive_args_are_given(const struct archive_args *a)
{
    return a->passphrase_file || args_name_s3(a);
}

void passphrase_normalize(struct str file, struct buf *out)
{
    buf_auto struct buf text = BUF_INIT;
    buf_append(&text, file.p, file.n);
    text_decode(&text);
    struct str rest = buf_str(&text), line;
    if (!str_is_utf8(rest) || (rest.n && memchr(rest.p, '\0', rest.n))) {
        buf_append(out, file.p, file.n);
        return;
    }
    while (text_line(&rest, &line))
        if (line.n) buf_printf(out, "%s%.*s", out->len ? "\n" : "", STR_ARGS(line));
}

int passphrase_read(const char *file, struct buf *out, struct error *err)
{
    buf_auto struct buf bytes = BUF_INIT;
    if (!file)
        return error_set(err, E_INVALID,
                         "scheduled backups are encrypted, so --passphrase-file is required");
    int rc = text_file_read_bytes(strcmp(file, "-") == 0 ? "/dev/stdin" : file, PASSPHRASE_FILE_MAX,
                                  &bytes, err);
    if (rc) return error_wrap(err, rc, "--passphrase-file");
    passphrase_normalize(buf_str(&bytes), out);
    return out->len ? 0 : error_set(err, E_INVALID, "--passphrase-file %s is empty", file);
}

/* Returns `given`, or else the first of two environment variables that is set and not empty, or else NULL. */
static const char *args_or_variable(const char *given, const char *first, const char *second)
{
    const char *const values[] = {given, getenv(first), second ? getenv(second) : NULL};
    for (size_t i = 0; i < COUNT_OF(values); i++)
        if (values[i] && (*values[i] || !i)) return values[i];
    return NULL;
}

static int args_find_credentials(struct archive_access *access, const char *file, struct error *err)
{
    struct s3_settings *s3 = &access->location.s3;
    const char *profile = args_or_variable(NULL, "AWS_PROFILE", NULL);
    if (!file && args_or_variable(NULL, "AWS_ACCESS_KEY_ID", NULL)) {
        s3->access_key = text_trim(str_of(getenv("AWS_ACCESS_KEY_ID")));
        s3->secret_key = text_trim(str_of(getenv("AWS_SECRET_ACCESS_KEY")));
        s3->session_token = text_trim(str_of(getenv("AWS_SESSION_TOKEN")));
        if (s3->secret_key.n) return 0;
        return error_set(err, E_INVALID,
                         "AWS_ACCESS_KEY_ID is set, but AWS_SECRET_ACCESS_KEY is not");
    }
    mem_auto char *usual = mem_printf("%s/.aws/credentials", str_not_null(getenv("HOME")));
    file = args_or_variable(file, "AWS_SHARED_CREDENTIALS_FILE", NULL);
    if (!file && !files_exists(usual))
        return error_set(
            err, E_INVALID,
            "S3 needs credentials: set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or "
            "pass --s3-credentials FILE");
    if (!file) file = usual;
    int rc = text_file_read(file, &access->credentials, err);
    if (rc) return rc;
    rc = aws_profile_read(buf_str(&access->credentials), profile ? profile : "default", s3, err);
    return rc ? error_wrap(err, rc, "%s", file) : 0;
}

/* `aws configure` writes the region to another file than the credentials. Like the AWS command line, this function
 * ignores that file if it is absent or belongs to another user. */
static int args_find_region(struct archive_access *access, struct error *err)
{
    mem_auto char *usual = mem_printf("%s/.aws/config", str_not_null(getenv("HOME")));
    const char *file = args_or_variable(NULL, "AWS_CONFIG_FILE", NULL),
               *profile = args_or_variable(NULL, "AWS_PROFILE", NULL);
    if (!file) file = usual;
    int rc = files_exists(file) ? text_file_read(file, &access->config, err) : 0;
    if (!rc)
        access->location.s3.region =
            aws_profile_region(buf_str(&access->config), profile ? profile : "default");
    return rc == E_DENIED ? 0 : rc;
}

static const char *args_find_proxy(const char *given, const char *endpoint)
{
    struct server_url url;
    if (given) return strcmp(given, "none") == 0 ? NULL : given;
    return server_url_parse(endpoint, &url, NULL) || !url.secure
               ? NULL
               : http_proxy_from_environment(url.address);
}

static int args_find_s3(struct archive_access *access, const struct archive_args *a,
                        struct error *err)
{
    struct s3_settings *s3 = &access->location.s3;
    const char *endpoint = args_or_variable(a->endpoint, "AWS_ENDPOINT_URL_S3", "AWS_ENDPOINT_URL"),
               *region = args_or_variable(a->region, "AWS_REGION", "AWS_DEFAULT_REGION"),
               *ca_file = args_or_variable(a->ca_file, "AWS_CA_BUNDLE", NULL);
    const char *bucket = access->url.data + strlen(LOCATION_S3);
    int rc = args_find_credentials(access, a->credentials_file, err);
    if (!rc && !region && !s3->region.n) rc = args_find_region(access, err);
    if (!rc && ca_file) rc = text_file_read(ca_file, &access->ca, err);
    if (rc) return rc;
    if (region || !s3->region.n) s3->region = str_of(region ? region : "us-east-1");
    if (endpoint)
        buf_puts(&access->endpoint, endpoint);
    else
        buf_printf(&access->endpoint, "https://s3.%.*s.amazonaws.com%s", STR_ARGS(s3->region),
                   str_starts(s3->region, "cn-") ? ".cn" : "");
    s3->endpoint = buf_str(&access->endpoint);
    s3->ca = buf_str(&access->ca);
    s3->proxy = str_of(args_find_proxy(a->proxy, access->endpoint.data));
    /* Amazon's wildcard certificate does not cover a bucket name with dots. */
    s3->virtual_host = a->addressing ? strcmp(a->addressing, "virtual") == 0
                                     : !endpoint && bucket[strcspn(bucket, "./")] != '.';
    if (!a->addressing || s3->virtual_host || strcmp(a->addressing, "path") == 0) return 0;
    return error_set(err, E_INVALID, "--s3-addressing must be path or virtual, not %s",
                     a->addressing);
}

int archive_access_find(struct archive_access *out, const char *location,
                        const struct archive_args *a, struct error *err)
{
    bool is_s3 = str_starts(str_of(location), LOCATION_S3);
    *out = (struct archive_access){0};
    if (!is_s3 && (!*location || strstr(location, "://") || args_name_s3(a)))
        return error_set(
            err, E_INVALID,
            "'%s' is not of the form s3://BUCKET/PREFIX; a directory takes no --s3 options",
            location);
    if (!is_s3 && *location != '/') {
        mem_auto char *here = getcwd(NULL, 0);
        buf_printf(&out->url, "%s/", str_not_null(here));
    }
    buf_puts(&out->url, location);
    out->location.url = buf_str(&out->url);
    int rc = passphrase_read(a->passphrase_file, &out->passphrase, err);
    return rc || !is_s3 ? rc : args_find_s3(out, a, err);
}

int archive_access_open(struct archive_access *out, const char *location,
                        const struct archive_args *a, struct error *err)
{
    int rc = archive_access_find(out, location, a, err);
    out->archive.passphrase = buf_str(&out->passphrase);
    if (!rc) rc = location_open(&out->archive.location, &out->location, err);
    if (!rc) download_display_attach(&out->archive);
    return rc;
}

void archive_access_free(struct archive_access *access)
{
    struct buf *const buffers[] = {&access->passphrase,  &access->url,    &access->endpoint,
                                   &access->credentials, &access->config, &access->ca};
    location_close(access->archive.location);
    for (size_t i = 0; i < COUNT_OF(buffers); i++) buf_free(buffers[i]);
}
