/* Input: one line with the value of a proxy variable, and then a node's file of options. Setting the
 * variable leaves the options as they are, and adds one line that holds exactly this value. */
#include "base/mem.h"
#include "setup/machine/options_file.h"

#include <assert.h>

#define ASSIGNMENT "HTTPS_PROXY="

/* Reads a value in double quotes as systemd does. The closing quote must end the line. */
static void check_value(struct str quoted, const char *value)
{
    assert(quoted.n >= 2 && quoted.p[0] == '"' && quoted.p[quoted.n - 1] == '"');
    for (size_t i = 1; i < quoted.n - 1; i++, value++) {
        assert(quoted.p[i] != '"');
        if (quoted.p[i] == '\\' && strchr("\"\\$`", quoted.p[i + 1])) i++;
        assert(i < quoted.n - 1 && *value && quoted.p[i] == *value);
    }
    assert(!*value);
}

static unsigned check_assignments(struct str text, const char *value)
{
    unsigned count = 0;
    const size_t n = strlen(ASSIGNMENT);
    for (struct str line; text.n && str_split(&text, '\n', &line);) {
        while (line.n && (*line.p == ' ' || *line.p == '\t')) line.p++, line.n--;
        if (!str_starts(line, ASSIGNMENT)) continue;
        check_value((struct str){line.p + n, line.n - n}, value);
        count++;
    }
    return count;
}

static void check_options(const struct options_file *f)
{
    struct options_file again = {.variable = f->variable};
    buf_auto struct buf written = BUF_INIT;
    if (options_file_put(f, &written, NULL)) return;
    int rc = options_file_parse(&again, buf_str(&written), NULL);
    assert(!rc && again.words.count >= f->words.count);
    assert(str_eq(buf_str(&again.before), buf_str(&f->before)));
    assert(str_eq(buf_str(&again.after), buf_str(&f->after)));
    options_file_free(&again);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);
int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct str text = {(const char *)data, size}, first;
    struct options_file f = {.variable = "NODE_OPTIONS"};
    if (!size || !str_split(&text, '\n', &first)) return 0;
    mem_auto char *value = mem_strndup(first.p, first.n);
    if (!options_file_parse(&f, text, NULL)) {
        bool refused = options_file_set_variable(&f, "HTTPS_PROXY", value, NULL);
        assert(refused == (strchr(value, '\r') != NULL));
        if (!refused) {
            assert(check_assignments(buf_str(&f.before), value) == 1);
            assert(check_assignments(buf_str(&f.after), value) == 0);
            check_options(&f);
        }
    }
    options_file_free(&f);
    return 0;
}
