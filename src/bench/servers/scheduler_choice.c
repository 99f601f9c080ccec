#include "bench/servers/scheduler_choice.h"

#include "base/intern.h"
#include "base/mem.h"
#include "base/text_file.h"
#include "bench/servers/children.h"
#include "proto/codec/json.h"
#include "proto/codec/yaml.h"

#include <sodium.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

#define KUBE_SCHEDULER_NAME "kube-scheduler"
enum { CONFIG_MAX = 1 << 20, COMMAND_TITLE_MAX = 32 };

static struct str path_base(struct str path)
{
    const char *slash = path.n ? memrchr(path.p, '/', path.n) : NULL;
    return slash ? (struct str){slash + 1, (size_t)(path.p + path.n - slash - 1)} : path;
}

/* Returns the text without the directories of its paths, and shortened at a word if it is long. */
static const char *command_title(const char *text)
{
    buf_auto struct buf title = BUF_INIT;
    for (struct str rest = str_of(text), word; str_split(&rest, ' ', &word);) {
        word = path_base(word);
        if (title.len && title.len + word.n >= COMMAND_TITLE_MAX) break;
        if (word.n) buf_printf(&title, "%s%.*s", title.len ? " " : "", STR_ARGS(word));
    }
    return istr_of(title.len ? title.data : text);
}

/* Pods name the first profile, unless one is the default scheduler. */
static const char *config_scheduler_name(struct mp config)
{
    const struct mp profiles = mp_get(config, "profiles");
    mp_each(it, profiles) {
        const struct str name = mp_str(mp_get(it.value, "schedulerName"));
        if (!name.n || str_is(name, "default-scheduler")) return NULL;
    }
    return profiles.count ? istr_get(mp_str(mp_get(mp_at(profiles, 0), "schedulerName"))) : NULL;
}

static int config_read(struct scheduler_choice *s, struct buf *packed, struct error *err)
{
    buf_auto struct buf text = BUF_INIT;
    int rc = text_file_read_bytes(s->file, CONFIG_MAX, &text, err);
    if (rc) return rc;
    text_decode(&text);
    if ((rc = yaml_parse(text.data, text.len, packed, err)))
        return error_wrap(err, rc, "%s", s->file);
    if (mp_is(mp_get(mp_read_buf(packed), "kind"), "KubeSchedulerConfiguration")) return 0;
    return error_set(err, E_INVALID, "%s needs 'kind: KubeSchedulerConfiguration'", s->file);
}

/* `detail` is a strategy, a file, or NULL for the default configuration. */
static int choice_parse_kubernetes(struct scheduler_choice *s, struct str program,
                                   const char *detail, unsigned gpu_weight, struct error *err)
{
    buf_auto struct buf packed = BUF_INIT, json = BUF_INIT;
    const bool is_strategy = detail && kubernetes_has_strategy(detail);
    s->type = SCHEDULER_KUBERNETES;
    s->program = istr_get(program);
    s->file = is_strategy ? NULL : detail;
    if (s->file) s->title = istr_get(path_base(str_of(s->file)));
    if (!s->file)
        kubernetes_put_scheduler_config((struct kubernetes_scoring){detail, gpu_weight}, &packed);
    int rc = s->file ? config_read(s, &packed, err) : 0;
    if (rc) return rc;
    json_write(mp_read_buf(&packed), &json);
    s->config = istr_of(json.data);
    s->name = config_scheduler_name(mp_read_buf(&packed));
    if (strchr(s->program, '/') ? !access(s->program, X_OK) : child_is_on_path(s->program))
        return 0;
    return error_set(err, E_NOTFOUND,
                     "there is no program %s; put it on PATH, or write its path before a colon, as "
                     "in ./kube-scheduler:FILE",
                     s->program);
}

static bool is_config_file(const char *path)
{
    const struct str text = {path, strlen(path)};
    const bool has_suffix =
        str_ends(text, ".yaml") || str_ends(text, ".yml") || str_ends(text, ".json");
    return has_suffix && (!strchr(path, ' ') || !access(path, F_OK));
}

int scheduler_choice_parse(const char *text, unsigned gpu_weight, struct scheduler_choice *out,
                           struct error *err)
{
    struct str detail = {text, strlen(text)}, head;
    int rc = 0;
    *out = (struct scheduler_choice){
        .text = text, .type = SCHEDULER_COMMAND, .title = command_title(text)};
    if (!text_trim(detail).n)
        return error_set(
            err, E_INVALID,
            "--scheduler needs logship, kube-scheduler, a configuration file or a command");
    str_split(&detail, ':', &head);
    if (str_is(head, "logship")) {
        out->type = SCHEDULER_BUILT_IN;
        out->strategy = detail.p;
        if (detail.p && !str_is(detail, "LeastAllocated") && !str_is(detail, "MostAllocated"))
            rc = error_set(err, E_INVALID,
                           "write logship, logship:LeastAllocated or logship:MostAllocated");
    } else if (str_is(path_base(head), KUBE_SCHEDULER_NAME) && !memchr(head.p, ' ', head.n)) {
        rc = choice_parse_kubernetes(out, head, detail.p, gpu_weight, err);
    } else if (is_config_file(text)) {
        rc = choice_parse_kubernetes(out, STR(KUBE_SCHEDULER_NAME), text, gpu_weight, err);
    }
    return rc ? error_wrap(err, rc, "--scheduler %s", text) : 0;
}

void bench_add_file_hash(struct record_list *files, const char *path)
{
    crypto_hash_sha256_state state;
    unsigned char bytes[1 << 16];
    char hex[2 * crypto_hash_sha256_BYTES + 1] = "";
    struct stat st;
    FILE *f = !stat(path, &st) && S_ISREG(st.st_mode) ? fopen(path, "rbe") : NULL;
    crypto_hash_sha256_init(&state);
    while (f && !feof(f) && !ferror(f))
        crypto_hash_sha256_update(&state, bytes, fread(bytes, 1, sizeof bytes, f));
    crypto_hash_sha256_final(&state, bytes);
    if (f && !ferror(f)) sodium_bin2hex(hex, sizeof hex, bytes, crypto_hash_sha256_BYTES);
    if (f) fclose(f);
    record_list_add(files, RECORD(FIELD_TEXT("file", path), OMIT_EMPTY(FIELD_TEXT("sha256", hex))));
}

/* An arbitrary command has no version, so the files that it names stand for one. */
void scheduler_choice_describe(const struct scheduler_choice *s, const char *logship,
                               struct buf *out)
{
    record_list_auto struct record_list files = {0};
    buf_auto struct buf version = BUF_INIT, config = BUF_INIT;
    const bool has_config = s->config && !json_parse(s->config, strlen(s->config), &config, NULL);
    struct stat st;
    if (s->file) bench_add_file_hash(&files, s->file);
    if (s->type != SCHEDULER_COMMAND)
        child_put_version(s->program ? s->program : logship, &version);
    for (struct str rest = str_of(s->text), word;
         s->type == SCHEDULER_COMMAND && str_split(&rest, ' ', &word);) {
        mem_auto char *path = mem_strndup(word.p, word.n);
        if (!stat(path, &st) && S_ISREG(st.st_mode)) bench_add_file_hash(&files, path);
    }
    record_write(out, RECORD(OMIT_EMPTY(FIELD_TEXT("scheduler", s->text)),
                             OMIT_EMPTY(FIELD_TEXT("version", &version)),
                             OMIT_EMPTY(FIELD_TEXT("scheduler_name", s->name)),
                             OMIT_EMPTY(FIELD_LIST("files", &files)),
                             FIELD_IF(has_config, FIELD_VALUE("configuration", &config))));
}
