#include "setup/machine/machine_config.h"

#include "base/digest.h"
#include "base/files.h"
#include "base/mem.h"
#include "setup/machine/option_changes.h"
#include "setup/master/master_args.h"
#include "setup/node/node_args.h"
#include "terminal/print.h"

#define DIGEST_VARIABLE "LOGSHIP_CONFIG_DIGEST"

static bool is_master(const struct service *s)
{
    return strcmp(s->verb, "master") == 0;
}

static struct config_section section_of(const struct service *s)
{
    return (struct config_section){s->config, s->verb, is_master(s) ? master_rows : node_rows};
}

static bool has_new_config(const struct machine *m)
{
    return m->new_config && m->new_config->path;
}

/* These options change when a machine joins again or moves, and a file that kept the old values would break that. */
static int refuse_managed_options(const struct service *s, struct error *err)
{
    static const char of_master[] = "dir id name cluster peer join node-port-of api-of api node "
                                    "advertise-address manage-keys",
                      of_node[] =
                          "name address master token token-file certificate masters-file ca";
    for (struct str rest = str_of(is_master(s) ? of_master : of_node), word;
         str_split(&rest, ' ', &word);) {
        istr key = istr_get(word);
        if (!config_has(s->config, s->verb, key)) continue;
        error_set(err, E_INVALID,
                  "'logship init' and 'join' set the %s's option %s themselves. Remove it, and use "
                  "their options instead, such as name, address, api-port and data-dir",
                  s->verb, key);
        return config_blame(s->config, s->verb, key, err);
    }
    return 0;
}

static void digest_words(const struct option_list *configured, char hex[DIGEST_HEX])
{
    buf_auto struct buf words = BUF_INIT;
    for (size_t i = 0; i < configured->count; i++)
        buf_append(&words, configured->items[i], strlen(configured->items[i]) + 1);
    const struct digest digest = digest_of(str_not_null(words.data), words.len);
    digest_hex(&digest, hex);
}

static bool has_digest(const struct options_file *options, const char *hex)
{
    return options->before.len &&
           memmem(options->before.data, options->before.len, hex, strlen(hex));
}

/* Returns whether the service was last given the section that this file has for it, whose words go into `out`. */
static bool read_if_applied(const struct service *s, const char *path, struct option_list *out)
{
    struct config_file file = {0};
    struct config_section section = section_of(s);
    struct option_list words = {0};
    struct error why = {0};
    char hex[DIGEST_HEX];
    section.file = &file;
    bool is_read =
        !config_file_read(path, &file, &why) && !config_section_put_words(&section, &words, &why);
    yaml_file_free(&file.yaml);
    digest_words(&words, hex);
    const bool is_applied = is_read && has_digest(&s->present, hex);
    if (is_applied && out)
        *out = words;
    else
        mem_free((void *)words.items);
    return is_applied;
}

bool machine_config_is_applied(const struct machine *m, const char *path)
{
    return (!m->master.exists || read_if_applied(&m->master, path, NULL)) &&
           (!m->node.exists || read_if_applied(&m->node, path, NULL));
}

/* The machine's own file may have been edited since the service got its options. */
static void service_recall_present(const struct machine *m, struct service *s)
{
    options_file_merge(&s->present, &s->options.words);
    buf_append(&s->present.before, s->options.before.data, s->options.before.len);
    if (!read_if_applied(s, machine_file(m, CONFIG_FILE_NAME), &s->present.configured))
        read_if_applied(s, machine_file(m, MACHINE_WORKING_CONFIG), &s->present.configured);
}

static int service_open_config(const struct machine *m, struct service *s, struct error *err)
{
    struct config_file *own = &s->own_config;
    const char *path = options_file_get(&s->options, "--config");
    int rc = 0;
    s->config = has_new_config(m) ? m->new_config : own;
    if (s->exists) service_recall_present(m, s);
    if (has_new_config(m))
        rc = refuse_managed_options(s, err);
    else if (path && config_file_read(istr_of(path), own, err))
        rc = error_wrap(err, E_INVALID, "--config of the %s", s->verb);
    const struct config_section section = section_of(s);
    return rc ? rc : config_section_put_words(&section, &s->options.configured, err);
}

int machine_config_open(struct machine *m, struct error *err)
{
    int rc = service_open_config(m, &m->master, err);
    int node_rc = service_open_config(m, &m->node, rc ? &(struct error){0} : err);
    return rc ? rc : node_rc;
}

/* With a digest of its section in the options file, a service restarts for exactly the changes that concern it, also
 * if the copy was edited in place. */
static void note_digest(struct options_file *options)
{
    char hex[DIGEST_HEX];
    digest_words(&options->configured, hex);
    if (!has_digest(options, hex)) options_file_set_variable(options, DIGEST_VARIABLE, hex, NULL);
}

static bool file_lacks_option(const void *service, const char *name)
{
    const struct service *s = service;
    return !config_has(s->config, s->verb, name + strlen("--"));
}

void machine_config_merge(const struct machine *m, const struct service *s,
                          struct options_file *options, const struct option_list *given)
{
    options->configured = s->options.configured;
    if (has_new_config(m)) {
        const struct mp keys = mp_get(mp_read_buf(&s->config->yaml.packed), s->verb);
        options_file_take_back(options, file_lacks_option, s);
        mp_each(it, keys) options_file_set_aside(options, istr_printf("--%.*s", STR_ARGS(it.key)));
        options_file_set(options, "--config", machine_file(m, CONFIG_FILE_NAME));
        note_digest(options);
    }
    options_file_merge(options, given);
}

void machine_config_put_node_options(const struct machine *m, struct options_file *out)
{
    options_file_merge(out, &m->node.options.words);
    for (size_t i = 0; i < m->node.options.replaced.count; i++)
        option_list_add(&out->replaced, mem_strdup(m->node.options.replaced.items[i]));
    machine_config_merge(m, &m->node, out, &m->node_words);
}

int machine_config_save(const struct machine *m, struct error *err)
{
    /* What an interrupted `logship configure` has saved is outdated once another command changes the options. */
    int rc = m->trial ? 0 : files_remove(machine_file(m, MACHINE_ON_TRIAL), err);
    if (rc || !has_new_config(m)) return rc;
    const struct str text = buf_str(&m->new_config->yaml.text);
    rc = files_update(machine_file(m, CONFIG_FILE_NAME), text, 0600, err);
    return rc || m->trial ? rc
                          : files_update(machine_file(m, MACHINE_WORKING_CONFIG), text, 0600, err);
}

void machine_config_warn_unused(const struct machine *m, bool has_master, bool has_node)
{
    const char *unused = !has_master ? "master" : !has_node ? "node" : NULL;
    if (unused && has_new_config(m) && config_has(m->new_config, unused, NULL))
        print_line(stderr, "warning: this machine runs no %s, so that section of %s has no effect",
                   unused, m->new_config->path);
}

static bool parse_words(const struct service *s, const struct option_list *words)
{
    buf_auto struct buf flat = BUF_INIT;
    struct config_section section = section_of(s);
    const char *path;
    const struct option_row config = {.name = "config", OPTION_IN(path), .help = "FILE  "};
    options_append(section.rows, &flat);
    options_append((struct option_rows){&config, 1}, &flat);
    const struct option_rows all = options_of(&flat);
    mem_auto bool *given = mem_zalloc(all.count);
    section.rows = (struct option_rows){all.items, all.count - 1};
    return options_read_all(s->verb, all, (int)words->count, (char **)words->items, given) &&
           config_section_apply(&section, s->verb, given) && options_finish(s->verb, all, given);
}

int machine_config_check(const struct service *s, const struct options_file *options,
                         struct error *err)
{
    struct option_list words = {0};
    buf_auto struct buf text = BUF_INIT;
    int rc = options_file_put(options, &text, err);
    if (rc) return rc;
    option_list_add(&words, s->verb);
    for (size_t i = 0; i < options->words.count; i++)
        option_list_add(&words, istr_of(options->words.items[i]));
    bool is_valid = parse_words(s, &words) && (is_master(s) ? master_args_complete(s->config)
                                                            : !!node_args_complete(s->config));
    mem_free((void *)words.items);
    if (is_valid) return 0;
    return error_set(err, E_INVALID, "the %s would not start with these options", s->verb);
}

int machine_config_check_node(const struct machine *m, struct error *err)
{
    struct options_file trial = {.variable = m->node.options.variable};
    if (m->no_node) return 0;
    machine_config_put_node_options(m, &trial);
    options_file_set(&trial, "--name", m->name);
    options_file_set(&trial, "--ca", machine_file(m, "node-ca.crt"));
    options_file_set(&trial, "--certificate", machine_node_certificate(m));
    if (!options_file_get(&trial, "--dir"))
        options_file_set(&trial, "--dir", istr_printf("%s/node", m->data_dir));
    int rc = machine_config_check(&m->node, &trial, err);
    if (!rc && m->node.exists) rc = option_changes_check(&m->node, &trial, err);
    options_file_free(&trial);
    return rc;
}
