# A CMake toolchain file for building against a sysroot. scripts/release uses it for the machine's own architecture too,
# and sets its two variables:
#   LOGSHIP_PROCESSOR   aarch64 or x86_64
#   CMAKE_SYSROOT       the directory with the libraries of that architecture
list(APPEND CMAKE_TRY_COMPILE_PLATFORM_VARIABLES LOGSHIP_PROCESSOR)
set(CMAKE_SYSTEM_NAME Linux)
set(CMAKE_SYSTEM_PROCESSOR ${LOGSHIP_PROCESSOR})
set(triplet ${LOGSHIP_PROCESSOR}-linux-gnu)
set(CMAKE_LIBRARY_ARCHITECTURE ${triplet})
# The linker must also find the libraries that other libraries need.
set(CMAKE_EXE_LINKER_FLAGS_INIT "-Wl,-rpath-link,${CMAKE_SYSROOT}/lib/${triplet}:${CMAKE_SYSROOT}/usr/lib/${triplet}")
if(LOGSHIP_PROCESSOR STREQUAL CMAKE_HOST_SYSTEM_PROCESSOR)
  set(CMAKE_C_COMPILER gcc)
  set(CMAKE_CXX_COMPILER g++)
  # The build runs the program to make its manual page. Of the program's libraries, the machine may lack only llhttp.
  set(CMAKE_CROSSCOMPILING_EMULATOR env LD_PRELOAD=${CMAKE_SYSROOT}/usr/lib/${triplet}/libllhttp.so)
  # The compiler would otherwise prefer the machine's start files and libraries to those of the sysroot.
  string(APPEND CMAKE_EXE_LINKER_FLAGS_INIT " -B${CMAKE_SYSROOT}/usr/lib/${triplet}")
else()
  # Debian's cross compilers are too old, so clang uses only their linker and runtime libraries.
  set(CMAKE_C_COMPILER clang-22)
  set(CMAKE_CXX_COMPILER clang++-22)
  set(CMAKE_C_COMPILER_TARGET ${triplet})
  set(CMAKE_CXX_COMPILER_TARGET ${triplet})
  set(CMAKE_CROSSCOMPILING_EMULATOR qemu-${LOGSHIP_PROCESSOR}-static -L ${CMAKE_SYSROOT})
endif()

# Programs such as Python come from the build machine, and everything else from the sysroot.
set(CMAKE_FIND_ROOT_PATH_MODE_PROGRAM NEVER)
set(CMAKE_FIND_ROOT_PATH_MODE_LIBRARY ONLY)
set(CMAKE_FIND_ROOT_PATH_MODE_INCLUDE ONLY)
set(CMAKE_FIND_ROOT_PATH_MODE_PACKAGE ONLY)
set(ENV{PKG_CONFIG_SYSROOT_DIR} ${CMAKE_SYSROOT})
set(ENV{PKG_CONFIG_LIBDIR} ${CMAKE_SYSROOT}/usr/lib/${triplet}/pkgconfig:${CMAKE_SYSROOT}/usr/share/pkgconfig)
set(ENV{PKG_CONFIG_PATH} "")
