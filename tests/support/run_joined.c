#include "run_joined.h"

#include <stdio.h>
#include <string.h>

int main(int argc, char **argv)
{
    for (const struct joined_test *t = joined_tests; t->topic; t++)
        if (argc == 2 && strcmp(argv[1], t->topic) == 0) return t->main();
    fprintf(stderr, "usage: %s TOPIC, one of:\n", argv[0]);
    for (const struct joined_test *t = joined_tests; t->topic; t++)
        fprintf(stderr, "  %s\n", t->topic);
    return 2;
}
