# Unit tests, fuzzers and the simulation. ctest -L unit, ctest -L sim; tests/README.md says how to run a single one.
pkg_check_modules(CMOCKA REQUIRED IMPORTED_TARGET cmocka)
# Hundreds of programs are linked: mold takes a tenth of the time of the usual linker.
find_program(MOLD mold)
if(MOLD)
  add_link_options(-fuse-ld=mold)
endif()

add_library(time_zones OBJECT time_zones.c)
target_link_libraries(time_zones PUBLIC module_proto)
link_libraries(time_zones)

# With arguments of their own, or with functions in place of others': these cannot be a part of another program.
set(tests_apart crash rewrite stale_disk unreadable csi_drivers csi_faults csi_volumes volume_claim volume_reclaim
    volume_token)

# One executable for each test_*.c below tests/<module>, linked with its module; run_one.c lets it run a single test.
add_custom_target(unit_tests)
function(add_unit_tests module)
  file(GLOB_RECURSE tests CONFIGURE_DEPENDS ${module}/test_*.c)
  foreach(source ${tests})
    get_filename_component(name ${source} NAME_WE)
    string(REPLACE "test_" "" short ${name})
    if(LOGSHIP_JOINED_TESTS AND NOT short IN_LIST tests_apart)
      list(APPEND joined ${source})
      continue()
    endif()
    set(target ${module}_${short})
    add_executable(${target} ${source} $<TARGET_OBJECTS:run_one>)
    target_include_directories(${target} PRIVATE ${CMAKE_CURRENT_SOURCE_DIR})
    target_link_options(${target} PRIVATE -Wl,--wrap=_cmocka_run_group_tests)
    target_link_libraries(${target} PRIVATE module_${module} PkgConfig::CMOCKA)
    set_target_properties(${target} PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/tests)
    if(LOGSHIP_GROUP_SOURCES AND short IN_LIST tests_apart) # a group brings the functions that the test replaces
      target_link_options(${target} PRIVATE -Wl,--allow-multiple-definition)
    endif()
    if(LOGSHIP_SANITIZE) # compiling the tests takes longer than running them
      target_compile_options(${target} PRIVATE -O0)
    endif()
    add_dependencies(unit_tests ${target})
    add_test(NAME ${module}/${short} COMMAND ${target})
    set_tests_properties(${module}/${short} PROPERTIES LABELS unit TIMEOUT 300)
  endforeach()
  if(joined)
    add_joined_tests(${module} ${joined})
  endif()
endfunction()

# One program for these tests of a module, `MODULE_tests TOPIC`: linking hundreds of programs with sanitizers takes
# minutes. Each main function gets a name of its own.
option(LOGSHIP_JOINED_TESTS "one test program for each module, to build all of them faster" OFF)
function(add_joined_tests module)
  set(target ${module}_tests)
  set(declarations "")
  set(rows "")
  foreach(source ${ARGN})
    get_filename_component(name ${source} NAME_WE)
    string(REPLACE "test_" "" short ${name})
    set_source_files_properties(${source} PROPERTIES COMPILE_DEFINITIONS main=${name}_main)
    string(APPEND declarations "int ${name}_main(void);\n")
    string(APPEND rows "    {\"${short}\", ${name}_main},\n")
    add_test(NAME ${module}/${short} COMMAND ${target} ${short})
    set_tests_properties(${module}/${short} PROPERTIES LABELS unit TIMEOUT 300)
  endforeach()
  set(table ${CMAKE_BINARY_DIR}/gen/${target}.c)
  file(GENERATE OUTPUT ${table} CONTENT "#include \"run_joined.h\"
${declarations}
const struct joined_test joined_tests[] = {
${rows}    {0},
};
")
  add_executable(${target} ${ARGN} ${table} run_joined.c)
  target_include_directories(${target} PRIVATE ${CMAKE_CURRENT_SOURCE_DIR})
  target_link_libraries(${target} PRIVATE module_${module} PkgConfig::CMOCKA)
  target_compile_options(${target} PRIVATE -O0)
  set_target_properties(${target} PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/tests)
  add_dependencies(unit_tests ${target})
endfunction()
add_library(run_one OBJECT run_one.c)
target_link_libraries(run_one PRIVATE PkgConfig::CMOCKA)
foreach(module base proto store raft net actors api node master cli)
  add_unit_tests(${module})
endforeach()

# A storage driver, which tests of the agent and end-to-end tests start.
file(GLOB csi_driver_sources CONFIGURE_DEPENDS csi_driver/*.c)
add_executable(csi-test-driver ${csi_driver_sources})
target_include_directories(csi-test-driver PRIVATE ${CMAKE_CURRENT_SOURCE_DIR})
target_link_libraries(csi-test-driver PRIVATE module_node)
set_target_properties(csi-test-driver PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR})
add_dependencies(node_csi_drivers csi-test-driver)
add_dependencies(node_csi_faults csi-test-driver)
add_dependencies(node_csi_volumes csi-test-driver)

# It waits for containers for minutes, so it begins first.
set_tests_properties(node/node PROPERTIES COST 1000)

# Which files and functions use which, once everything is compiled.
add_test(NAME layers COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/layers.py ${CMAKE_BINARY_DIR})
set_tests_properties(layers PROPERTIES LABELS unit)

# Tables of cases for CEL; the program also takes those of others.
add_executable(cel_table proto/cel/table.c proto/cel/table_schema.c proto/cel/table_specification.c proto/cel/table_value.c)
target_link_libraries(cel_table PRIVATE module_proto)
set_target_properties(cel_table PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/tests)
add_dependencies(unit_tests cel_table)
add_test(NAME proto/cel_table COMMAND cel_table ${CMAKE_CURRENT_SOURCE_DIR}/proto/cel/cases.tsv)
set_tests_properties(proto/cel_table PROPERTIES LABELS unit)

# One executable per tests/fuzz/fuzz_*.c: libFuzzer under LOGSHIP_FUZZ, else a driver that runs the
# corpus once, as a test.
add_custom_target(fuzzers)
file(GLOB fuzzers CONFIGURE_DEPENDS fuzz/fuzz_*.c)
foreach(source ${fuzzers})
  get_filename_component(name ${source} NAME_WE)
  add_executable(${name} ${source})
  target_link_libraries(${name} PRIVATE module_cli)
  set_target_properties(${name} PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/tests)
  add_dependencies(fuzzers ${name})
  string(REPLACE "fuzz_" "" short ${name})
  if(LOGSHIP_FUZZ)
    target_link_options(${name} PRIVATE -fsanitize=fuzzer)
  else()
    target_sources(${name} PRIVATE fuzz/corpus_driver.c)
    add_test(NAME fuzz/${short}
             COMMAND ${name} ${CMAKE_CURRENT_SOURCE_DIR}/fuzz/corpus/${short})
    set_tests_properties(fuzz/${short} PROPERTIES LABELS unit TIMEOUT 300)
  endif()
endforeach()

# The whole cluster in a simulation. What the code takes from the machine is wrapped by the linker.
file(GLOB_RECURSE sim_sources CONFIGURE_DEPENDS sim/*.c)
add_executable(logship-sim ${sim_sources})
target_include_directories(logship-sim PRIVATE sim)
target_link_libraries(logship-sim PRIVATE module_master)
target_link_options(logship-sim PRIVATE -rdynamic -Wl,--wrap=clock_gettime -Wl,--wrap=randombytes_buf
                    -Wl,--wrap=trace_line -Wl,--wrap=trace_fatal
                    -Wl,--wrap=randombytes_uniform -Wl,--wrap=time -Wl,--wrap=shutdown
                    -Wl,--wrap=open_files_allow_connection -Wl,--wrap=pthread_create)
foreach(call accept check_init check_start close fileno hrtime idle_init idle_start idle_stop is_active is_closing
        listen now prepare_init prepare_start read_start read_stop tcp_bind tcp_close_reset
        tcp_connect tcp_getpeername tcp_getsockname tcp_init tcp_init_ex tcp_keepalive tcp_nodelay
        timer_get_due_in timer_init timer_start try_write unref update_time write)
  target_link_options(logship-sim PRIVATE -Wl,--wrap=uv_${call})
endforeach()
set_target_properties(logship-sim PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR})
# Some 100 seeds over all profiles: less than two minutes of processor time. Changes to raft, store or actors deserve more
# (tests/README.md).
# The seeds of harass lie around 1195, which found that pre-votes could deadlock (guard L1).
set(sim_swarm 9 16)
set(sim_harass 1185 1204)
set(sim_mixed 1 25)
set(sim_disk 1 16)
set(sim_replace 1 10)
set(sim_keyframes 1005 1019)
set(sim_workloads 1 8)
set(sim_members 1 15)
set(sim_retention 1 8)
set(sim_profiles swarm harass mixed disk replace keyframes workloads members retention)
if(LOGSHIP_SANITIZE) # one seed each: the other build plays the same seeds and more
  set(sim_profiles mixed workloads)
endif()
foreach(profile ${sim_profiles})
  list(GET sim_${profile} 0 first)
  list(GET sim_${profile} 1 last)
  if(LOGSHIP_SANITIZE)
    set(last ${first})
  endif()
  add_test(NAME sim/${profile}
           COMMAND logship-sim --profile ${profile} --seeds ${first}..${last} --jobs 2)
endforeach()
set(sim_scripts replay guards regressions checkers marks)
if(LOGSHIP_SANITIZE)
  set(sim_scripts) # minutes, and the other build's verdict is the same
endif()
foreach(script ${sim_scripts})
  add_test(NAME sim/${script} COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/sim/${script} $<TARGET_FILE:logship-sim>)
  set_tests_properties(sim/${script} PROPERTIES LABELS "unit;sim" TIMEOUT 1800)
endforeach()
list(TRANSFORM sim_profiles PREPEND sim/)
set_tests_properties(${sim_profiles} PROPERTIES LABELS "unit;sim" TIMEOUT 1800 PROCESSORS 2)
if(NOT LOGSHIP_SANITIZE)
  set_tests_properties(sim/checkers PROPERTIES PROCESSORS 2)
endif()
