/* Wraps simdjson's DOM parser in a C function. No exception can escape, because simdjson is compiled without exceptions
 * and this file uses no containers from the C++ library. */
#define SIMDJSON_EXCEPTIONS 0
#include <simdjson.h>

extern "C" {
#include "base/map.h"
#include "base/mem.h"
#include "proto/codec/json.h"
#include "proto/codec/json_forget.h"
#include "proto/codec/text_fault.h"
}

using namespace simdjson;

/* simdjson counts the elements of an array or object in 24 bits. A text of at most this size cannot overflow that
 * count. */
static constexpr size_t JSON_TEXT_MAX = 32 * 1024 * 1024, JSON_RESPONSE_MAX = 1024 * 1024 * 1024;
/* Up to this number of keys, comparing every pair of keys is cheaper than hashing them. */
static constexpr size_t JSON_FEW_KEYS = 24;

static thread_local dom::parser json_parser;
/* Whether the most recently converted text had duplicate keys. */
static thread_local bool json_has_repeated;

static bool json_put_value(dom::element value, int depth, struct buf *out);

static struct str json_str(std::string_view s)
{
    return {s.data(), s.size()};
}

/* Each key sets a bit that depends on its length and its first byte, which is the terminator if it is empty. Only a key
 * whose bit is already set is compared with the earlier ones. */
static bool json_few_keys_repeat(dom::object object)
{
    uint64_t seen = 0;
    for (auto it = object.begin(), end = object.end(); it != end; ++it) {
        uint64_t bit = uint64_t{1} << (it.key_length() * 11 + (unsigned char)*it.key_c_str()) % 64;
        if (seen & bit)
            for (auto earlier = object.begin(); earlier != it; ++earlier)
                if (earlier.key() == it.key()) return true;
        seen |= bit;
    }
    return false;
}

static bool json_keys_repeat(dom::object object, size_t count)
{
    if (count <= JSON_FEW_KEYS) return count > 1 && json_few_keys_repeat(object);
    struct map seen = {};
    bool repeat = false;
    for (dom::key_value_pair pair : object) {
        repeat = map_put(&seen, pair.key.data(), pair.key.size(), &seen) != nullptr;
        if (repeat) break;
    }
    map_free(&seen);
    return repeat;
}

struct json_pair {
    std::string_view key;
    dom::element value;
};

/* Writes an object that has duplicate keys. Each key keeps the position of its first occurrence and gets the value of
 * its last one. */
static bool json_put_unique_keys(dom::object object, size_t count, int depth, struct buf *out)
{
    json_has_repeated = true;
    auto *pairs = static_cast<struct json_pair *>(mem_alloc(count * sizeof(struct json_pair)));
    struct map first = {};
    uint32_t kept = 0;
    for (dom::key_value_pair pair : object) {
        void *known = map_get(&first, pair.key.data(), pair.key.size());
        if (known) {
            static_cast<struct json_pair *>(known)->value = pair.value;
            continue;
        }
        new (&pairs[kept]) json_pair{pair.key, pair.value};
        map_put(&first, pair.key.data(), pair.key.size(), &pairs[kept++]);
    }
    map_free(&first);
    mp_put_map(out, kept);
    bool good = true;
    for (uint32_t i = 0; i < kept && good; i++) {
        mp_put_str(out, json_str(pairs[i].key));
        good = json_put_value(pairs[i].value, depth, out);
    }
    mem_free(pairs);
    return good;
}

static bool json_put_object(dom::object object, int depth, struct buf *out)
{
    size_t count = object.size();
    if (json_keys_repeat(object, count)) return json_put_unique_keys(object, count, depth, out);
    mp_put_map(out, (uint32_t)count);
    for (dom::key_value_pair pair : object) {
        mp_put_str(out, json_str(pair.key));
        if (pair.value.is_string() &&
            depth <= MP_DEPTH_MAX) /* The most common value needs no recursion. */
            mp_put_str(out, json_str(pair.value.get_string().value_unsafe()));
        else if (!json_put_value(pair.value, depth, out))
            return false;
    }
    return true;
}

static bool json_put_array(dom::array array, int depth, struct buf *out)
{
    mp_put_array(out, (uint32_t)array.size());
    for (dom::element item : array)
        if (!json_put_value(item, depth, out)) return false;
    return true;
}

/* Returns false if `depth` exceeds MP_DEPTH_MAX anywhere in the value. A negative start allows more levels. */
static bool json_put_value(dom::element value, int depth, struct buf *out)
{
    if (depth > MP_DEPTH_MAX) return false;
    switch (value.type()) {
    case dom::element_type::OBJECT:
        return json_put_object(value.get_object().value_unsafe(), depth + 1, out);
    case dom::element_type::ARRAY:
        return json_put_array(value.get_array().value_unsafe(), depth + 1, out);
    case dom::element_type::STRING:
        mp_put_str(out, json_str(value.get_string().value_unsafe()));
        return true;
    case dom::element_type::INT64:
        mp_put_int(out, value.get_int64().value_unsafe());
        return true;
    case dom::element_type::UINT64:
        mp_put_uint(out, value.get_uint64().value_unsafe());
        return true;
    case dom::element_type::DOUBLE:
        mp_put_double(out, value.get_double().value_unsafe());
        return true;
    case dom::element_type::BOOL:
        mp_put_bool(out, value.get_bool().value_unsafe());
        return true;
    default:
        mp_put_nil(out);
        return true;
    }
}

/* Collects the paths of duplicate keys. Few texts have any, so the search is a separate second pass. */
struct json_repeated {
    struct buf path;
    struct buf *out;
    unsigned count;
};

static void json_note_repeated(struct json_repeated *r)
{
    static constexpr size_t SHOWN_MAX = 200;
    struct str path = {r->path.data, r->path.len < SHOWN_MAX ? r->path.len : SHOWN_MAX};
    while (path.n < r->path.len && path.n && (path.p[path.n] & 0xc0) == 0x80) path.n--;
    mp_put_str(r->out, path);
    r->count++;
}

static void json_find_repeated(dom::element value, struct json_repeated *r)
{
    size_t outer = r->path.len, index = 0;
    if (value.is_array()) {
        dom::array array = value.get_array().value_unsafe();
        for (dom::element item : array) {
            buf_printf(&r->path, "[%zu]", index++);
            json_find_repeated(item, r);
            r->path.len = outer;
        }
        return;
    }
    if (!value.is_object()) return;
    dom::object object = value.get_object().value_unsafe();
    struct map seen = {};
    for (dom::key_value_pair pair : object) {
        if (r->count == JSON_REPEATED_MAX) break;
        if (outer) buf_putc(&r->path, '.');
        buf_append(&r->path, pair.key.data(), pair.key.size());
        if (map_put(&seen, pair.key.data(), pair.key.size(), &seen)) json_note_repeated(r);
        json_find_repeated(pair.value, r);
        r->path.len = outer;
    }
    map_free(&seen);
}

/* Walks over a value and returns -1 as soon as parsing fails. This locates a syntax error, whose position the on-demand
 * parser reports and the DOM parser does not. It runs only on texts that are known to have an error. */
static int json_find_error(ondemand::value value, int depth)
{
    if (depth > MP_DEPTH_MAX) return 0;
    ondemand::json_type type;
    if (value.type().get(type)) return -1;
    if (type == ondemand::json_type::object) {
        ondemand::object object;
        if (value.get_object().get(object)) return -1;
        for (auto field : object) {
            ondemand::value inner;
            std::string_view key;
            if (field.error() || field.unescaped_key().get(key) || field.value().get(inner))
                return -1;
            if (json_find_error(inner, depth + 1)) return -1;
        }
        return 0;
    }
    if (type == ondemand::json_type::array) {
        ondemand::array array;
        if (value.get_array().get(array)) return -1;
        for (auto item : array) {
            ondemand::value inner;
            if (item.get(inner) || json_find_error(inner, depth + 1)) return -1;
        }
        return 0;
    }
    std::string_view string;
    bool boolean;
    double number;
    if (type == ondemand::json_type::string) return value.get_string().get(string) ? -1 : 0;
    if (type == ondemand::json_type::boolean) return value.get_bool().get(boolean) ? -1 : 0;
    if (type == ondemand::json_type::number) return value.get_double().get(number) ? -1 : 0;
    bool null = false;
    return value.is_null().get(null) || !null ? -1 : 0;
}

static long json_error_offset(const char *text, size_t n)
{
    ondemand::parser parser;
    ondemand::document document;
    ondemand::value root;
    padded_string copy(text, n);
    if (parser.iterate(copy).get(document)) return -1;
    if (!document.get_value().get(root)) json_find_error(root, 0);
    const char *location = nullptr;
    if (document.current_location().get(location)) return -1;
    return location >= copy.data() && location < copy.data() + n ? location - copy.data() : -1;
}

static int json_fail(error_code code, const char *text, size_t n, int depth_max, struct error *err)
{
    long at = -1;
    switch (code) {
    case EMPTY:
    case UNCLOSED_STRING:
        return error_set(err, E_INVALID, "unexpected end of JSON input");
    case UTF8_ERROR:
        if (text_fault_encoding({text, n}, 0, err)) return E_INVALID;
        return error_set(err, E_INVALID, "invalid UTF-8 in JSON");
    case CAPACITY:
        return error_set(err, E_TOOBIG, "JSON text of %zu bytes is too large", n);
    case UNESCAPED_CHARS:
        return error_set(err, E_INVALID, "invalid control character in a JSON string");
    case DEPTH_ERROR:
        return error_set(err, E_INVALID, "JSON nests deeper than %d levels", depth_max);
    default:
        if (err) at = json_error_offset(text, n);
    }
    if (at < 0) return error_set(err, E_INVALID, "invalid JSON: %s", error_message(code));
    if (text_special_space({text + at, n - (size_t)at}))
        return error_set(err, E_INVALID, "byte %ld begins a special space: use plain spaces", at);
    return error_set(err, E_INVALID, "invalid character at byte %ld: %s", at, error_message(code));
}

static bool json_number_char(char c)
{
    return (c >= '0' && c <= '9') || c == '+' || c == '-' || c == '.' || c == 'e' || c == 'E';
}

static bool json_is_wide(struct str number)
{
    bool negative = number.p[0] == '-';
    struct str digits = {number.p + negative, number.n - negative};
    for (size_t i = 0; i < digits.n; i++)
        if (digits.p[i] < '0' || digits.p[i] > '9') return false;
    uint64_t magnitude;
    if (!str_to_u64(digits, &magnitude)) return digits.n > 0;
    return negative && magnitude > (uint64_t)INT64_MAX + 1;
}

/* Copies the text and appends "e0" to each integer that does not fit in 64 bits. simdjson rejects such integers, but
 * reads them as doubles if they have an exponent. */
static void json_widen_integers(const char *text, size_t n, struct buf *out)
{
    for (size_t i = 0; i < n;) {
        size_t start = i;
        bool wide = false;
        if (text[i] == '"') {
            for (i++; i < n && text[i] != '"'; i++)
                if (text[i] == '\\' && i + 1 < n) i++;
            if (i < n) i++;
        } else if (json_number_char(text[i])) {
            while (i < n && json_number_char(text[i])) i++;
            wide = json_is_wide({text + start, i - start});
        } else {
            i++;
        }
        buf_append(out, text + start, i - start);
        if (wide) buf_puts(out, "e0");
    }
}

static error_code json_convert(const char *text, size_t n, int depth_max, struct buf *out,
                               struct buf *repeated)
{
    size_t before = out->len;
    dom::element root;
    json_has_repeated = false;
    error_code code = json_parser.parse(reinterpret_cast<const uint8_t *>(text), n, true).get(root);
    if (!code && !json_put_value(root, MP_DEPTH_MAX - depth_max, out)) {
        out->len = before;
        code = DEPTH_ERROR;
    }
    if (!code && repeated && json_has_repeated) {
        struct json_repeated found = {BUF_INIT, repeated, 0};
        json_find_repeated(root, &found);
        buf_free(&found.path);
    }
    return code;
}

extern "C" void json_forget(void)
{
    json_parser = dom::parser();
}

static int json_parse_within(const char *text, size_t n, int depth_max, struct buf *out,
                             struct buf *repeated, struct error *err)
{
    if (n > (depth_max > MP_DEPTH_MAX ? JSON_RESPONSE_MAX : JSON_TEXT_MAX))
        return json_fail(CAPACITY, text, n, depth_max, err);
    error_code code = json_convert(text, n, depth_max, out, repeated);
    /* The error for an integer beyond 64 bits depends on the version of simdjson. */
    if (code && code != DEPTH_ERROR) {
        struct buf widened = {};
        json_widen_integers(text, n, &widened);
        if (widened.len != n)
            code = json_convert(widened.data, widened.len, depth_max, out, repeated);
        buf_free(&widened);
    }
    /* The parser is reset after a large text, because each thread would otherwise keep that much memory. */
    if (json_parser.capacity() > 2 * (size_t)JSON_BODY_MAX) json_parser = dom::parser();
    return code ? json_fail(code, text, n, depth_max, err) : 0;
}

extern "C" int json_parse(const char *text, size_t n, struct buf *out, struct error *err)
{
    return json_parse_within(text, n, MP_DEPTH_MAX, out, nullptr, err);
}

extern "C" int json_parse_noting(const char *text, size_t n, struct buf *out, struct buf *repeated,
                                 struct error *err)
{
    return json_parse_within(text, n, MP_DEPTH_MAX, out, repeated, err);
}

extern "C" int json_parse_response(struct str text, struct buf *out, struct error *err)
{
    return json_parse_within(str_not_null(text.p), text.n, 2 * MP_DEPTH_MAX, out, nullptr, err);
}
